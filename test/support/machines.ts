/**
 * Runs the commands of the guides, as they are written, on machines with real systemd and sudo
 * (machine.sh). Nothing of them stays. Only `ssh` and `scp` are replaced, by scripts that enter the
 * machine as the user `admin`.
 */
import { spawnSync } from 'node:child_process';
import { chmodSync, cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { minimalDebian } from './minimal-debian.ts';
import { NPM_FILE, packedFolder, STANDALONE, whyNoStandalone } from './packed-release.ts';

const NAMESPACES = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
const OWN_CGROUP = `$(findmnt -nt cgroup2 -o TARGET | head -n 1)$(sed -n 's/^0:://p' /proc/self/cgroup)`;
const TRIAL = `
  debootstrap --version
  ip link add bridge type bridge
  test -w "${OWN_CGROUP}/cgroup.procs"
  mount -t tmpfs none /mnt
  cd /mnt
  truncate -s 8M disk; mkfs.ext4 -qF disk; mkdir mounted; mount -o loop disk mounted
  mkdir mounted/new mounted/work
  mount -t overlay overlay /srv -o xino=on,lowerdir=/srv,upperdir=mounted/new,workdir=mounted/work`;

const PROGRAMS = {
  ssh: `
    host=$1; shift
    command=$(printf '%s\\n' "$*" | base64 -w 0)
    exec machine on "$host" "HOME=\\$PWD exec setpriv --reuid admin --regid admin --init-groups" \\
      "sh -euc \\"\\$(echo $command | base64 -d)\\""`,
  scp: `
    [ "$1" != -rp ] || shift
    for target; do :; done
    while [ $# -gt 1 ]; do
      tar -chC "$(dirname "$1")" "$(basename "$1")" | ssh "\${target%:}" tar -xp
      shift
    done`,
  // As root, and without the noise of sudo in the journal.
  on: 'exec machine on "$@"',
};

/** The operator's machine is on the bridge too. */
const PRELUDE = `
  eventually() {
    for _ in $(seq 100); do
      if "$@"; then return; fi
      sleep 0.2
    done
    return 1
  }
  # logged HOST UNIT PATTERN
  logged() { on $1 journalctl -u $2 -o cat | grep "$3"; }
  # main_pid HOST UNIT
  main_pid() { on $1 systemctl show --value -p MainPID $2; }
  trap '[ $? = 0 ] || for host in $HOSTS; do on $host "journalctl -n 25 -o cat -u synod\\*" | cut -c -400; done' EXIT
  ip link set lo up
  ip link add bridge type bridge
  ip link set bridge up
  ip address add 10.0.0.254/24 dev bridge
  for host in $HOSTS; do machine boot $host; done`;

export interface MachineOptions {
  /** How many are booted, from 10.0.0.1 on. */
  readonly count: number;
  readonly limitMs: number;
  /** Gives them the Node and npm of the tests. Without a standalone file, they always have those. */
  readonly hasNode?: boolean;
}

export function whyNoMachines(): string | undefined {
  const tried = spawnSync('unshare', [...NAMESPACES, 'sh', '-euc', TRIAL]);
  return tried.status === 0
    ? undefined
    : 'machines need debootstrap, and a user who may make namespaces, cgroups and loop devices';
}

/**
 * The blocks with one of these labels, as they stand on the page, but for this architecture. If this
 * Node makes no standalone file, the npm file takes its place.
 */
export function blocksOf(page: string, ...labels: readonly string[]): readonly string[] {
  const file = `${STANDALONE}.tar.gz`;
  const text = readFileSync(`docs/guide/${page}.md`, 'utf8')
    // A loop that stops has failed.
    .replaceAll('|| break', '|| exit 1')
    .replaceAll('-linux-x64', `-linux-${process.arch}`)
    .replaceAll(file, whyNoStandalone() === undefined ? file : NPM_FILE);
  const blocks = [...text.matchAll(/^( *)```sh ?(.*)\n([^]*?)^ *```$/gm)];
  return blocks.flatMap(([, indent = '', label = '', lines = '']) =>
    labels.includes(label) ? lines.replaceAll(new RegExp(`^${indent}`, 'gm'), '') : [],
  );
}

/** Runs shell commands in `folder`, as the operator. Throws if one fails. */
export function runOnMachines(
  folder: string,
  commands: readonly string[],
  { count, hasNode = whyNoStandalone() !== undefined, limitMs }: MachineOptions,
): { readonly output: string; readonly stdout: string } {
  chmodSync(folder, 0o755);
  cpSync(packedFolder(), folder, { recursive: true });
  mkdirSync(path.join(folder, 'bin'));
  for (const [name, text] of Object.entries(PROGRAMS)) {
    writeFileSync(path.join(folder, 'bin', name), `#!/bin/sh\nset -eu\n${text}\n`, { mode: 0o755 });
  }
  cpSync('test/support/machine.sh', path.join(folder, 'bin', 'machine'));
  const cgroup = shell(`echo "${OWN_CGROUP}/${path.basename(folder)}"`);
  const env = {
    PATH: `${folder}/bin:${folder}/global/bin:${process.env['PATH']}`,
    HOSTS: Array.from({ length: count }, (_, at) => `10.0.0.${at + 1}`).join(' '),
    CGROUP: cgroup,
    NODE_PREFIX: hasNode ? path.resolve(process.execPath, '..', '..') : '',
    SYSTEM_ROOT: minimalDebian(),
    HOME: folder,
    FOLDER: folder,
    npm_config_prefix: `${folder}/global`,
    npm_config_offline: 'true',
  };
  const script = [PRELUDE, 'set -x', ...commands].join('\n');
  const ran = spawnSync('unshare', [...NAMESPACES, 'sh', '-euc', script], {
    cwd: folder,
    env,
    encoding: 'utf8',
    maxBuffer: Infinity,
    timeout: limitMs,
    killSignal: 'SIGKILL',
  });
  // After a timeout, the kernel may still be ending the machines' processes.
  shell(
    `for _ in $(seq 50); do [ -d '${cgroup}' ] || break; find '${cgroup}' -depth -type d -delete || sleep 0.2; done`,
  );
  const output = ran.stdout + ran.stderr;
  if (ran.status !== 0) throw new Error(`status ${ran.status}: ${output}`);
  return { output, stdout: ran.stdout };
}

function shell(command: string): string {
  return spawnSync('sh', ['-c', command], { encoding: 'utf8' }).stdout.trim();
}
