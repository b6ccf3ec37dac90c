/**
 * Follows docs/guide/deployment.md from three bare machines to a secured cluster. Each machine is a
 * namespace of Linux with an address and a `/etc`, `/usr` and `/var` of its own, so the commands
 * run as they are written, and nothing of them stays. `sudo`, `scp` and `systemctl` are replaced by
 * small scripts, because there is no systemd in a namespace.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

const NAMESPACES = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
const TRIAL = `
  set -e
  ip link add bridge type bridge
  mount -t tmpfs none /mnt
  mkdir /mnt/new /mnt/work
  mount -t overlay overlay /srv -o lowerdir=/srv,upperdir=/mnt/new,workdir=/mnt/work`;
const LIMIT_MS = 300_000;
const COMMAND = path.resolve('dist/src/cli/main.js');

const REPLACED = {
  sudo: 'exec "$@"',
  npx: `shift; exec '${process.execPath}' '${COMMAND}' "$@"`,
  scp: `
    [ "$1" != -rp ] || shift
    for target; do :; done
    while [ $# -gt 1 ]; do cp -r "$1" "$FOLDER/home/\${target%:}"; shift; done`,
  // Starts a service as its unit says.
  systemctl: `
    [ "$1 $2" = 'enable --now' ]
    unit="/etc/systemd/system/$3.service"
    of() { sed -n "s/^$1=-\\{0,1\\}//p" "$unit"; }
    set -a
    for file in $(of EnvironmentFile); do [ ! -e "$file" ] || . "$file"; done
    install -d -m 700 -o synod "/var/lib/$(of StateDirectory)"
    setpriv --reuid="$(of User)" --regid="$(of Group)" --clear-groups $(of ExecStart) \\
      >> "$HOME/$3.log" 2>&1 &`,
};

/** Defines `on MACHINE SCRIPT`. The machines are connected by a bridge, where this one is too. */
const MACHINES = `
  eventually() {
    for _ in $(seq 100); do
      if "$@"; then return; fi
      sleep 0.2
    done
    return 1
  }
  ip link set lo up
  ip link add bridge type bridge
  ip link set bridge up
  ip address add 10.0.0.254/24 dev bridge
  for machine in 10.0.0.1 10.0.0.2 10.0.0.3; do
    mkdir -p "$FOLDER/home/$machine" "$FOLDER/disk/$machine"
    unshare --net --mount --propagation private sh -euc '
      disk="$FOLDER/disk/$1"
      mount -t tmpfs none "$disk"
      for place in etc usr var; do
        mkdir -p "$disk/$place/new" "$disk/$place/work"
        mount -t overlay overlay "/$place" \\
          -o "lowerdir=/$place,upperdir=$disk/$place/new,workdir=$disk/$place/work"
      done
      touch "$FOLDER/home/$1/is-up"
      exec sleep infinity' - "$machine" &
    pid=$!
    echo "$pid" > "$FOLDER/$machine.pid"
    eventually [ -e "$FOLDER/home/$machine/is-up" ]
    ip link add "to-\${machine##*.}" type veth peer name eth0 netns "$pid"
    ip link set "to-\${machine##*.}" master bridge up
    nsenter --net="/proc/$pid/ns/net" sh -euc "
      ip link set lo up
      ip address add $machine/24 dev eth0
      ip link set eth0 up"
  done
  on() {
    pid=$(cat "$FOLDER/$1.pid")
    nsenter --net="/proc/$pid/ns/net" --mount="/proc/$pid/ns/mnt" \\
      env HOME="$FOLDER/home/$1" sh -euxc "cd; $2"
  }`;

function obstacle(): string | undefined {
  const tried = spawnSync('unshare', [...NAMESPACES, 'sh', '-c', TRIAL]);
  if (tried.status !== 0) return 'this user cannot make namespaces with a network and mounts';
  // The user of the service must be able to run it.
  return process.execPath.startsWith('/usr/') ? undefined : 'Node is not installed in /usr';
}

/** The blocks with this label, as they stand on the page. */
function blocksOf(label: string): string {
  const page = readFileSync('docs/guide/deployment.md', 'utf8');
  const blocks = [...page.matchAll(/^```sh (.*)\n([^]*?)^```$/gm)];
  const found = blocks.filter(([, own]) => own === label).map(([, , text = '']) => text);
  if (found.length === 0) throw new Error(`docs/guide/deployment.md has no block for ${label}`);
  return found.join('\n');
}

/** As one word for the shell. */
function quoted(text: string): string {
  return `'${text.replaceAll("'", String.raw`'\''`)}'`;
}

test('docs/guide/deployment.md leads from three bare machines to a secured cluster', ({ skip }) => {
  const why = obstacle();
  if (why !== undefined)
    console.error(`SKIPPED: docs/guide/deployment.md was not followed: ${why}`);
  skip(why !== undefined, why);
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-machines-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  chmodSync(folder, 0o755);
  execFileSync('npm', ['pack', '--silent', '--ignore-scripts', '--pack-destination', folder]);
  mkdirSync(path.join(folder, 'bin'));
  for (const [name, text] of Object.entries(REPLACED)) {
    writeFileSync(path.join(folder, 'bin', name), `#!/bin/sh\nset -eu\n${text}\n`, { mode: 0o755 });
  }
  const start = blocksOf('start');
  const script = [
    MACHINES,
    'set -x',
    blocksOf('prepare'),
    ...[1, 2, 3].map((id) => `on 10.0.0.${id} ${quoted(blocksOf('machine'))}`),
    ...[1, 2, 3].map((id) => {
      const own = start.replace('SYNOD_REPLICA_ID=1', `SYNOD_REPLICA_ID=${id}`);
      return `on 10.0.0.${id} ${quoted(own)}`;
    }),
    'eventually curl --silent --fail --insecure --output /dev/null https://10.0.0.1:7600/readyz',
    blocksOf('look'),
    // The token of an application may only do what its rules say.
    'status=0; npx synod put other hello --token-file web.token || status=$?; [ $status = 7 ]',
    `on 10.0.0.1 ${quoted(blocksOf('backup'))}`,
    'eventually grep verified home/10.0.0.1/synod-backup.log',
    'tail -n 20 home/*/*.log',
  ].join('\n');
  const env = {
    PATH: `${folder}/bin:${process.env['PATH']}`,
    HOME: folder,
    FOLDER: folder,
    npm_config_prefix: '/usr/local',
    npm_config_offline: 'true',
  };
  const ran = spawnSync('unshare', [...NAMESPACES, 'sh', '-euc', script], {
    cwd: folder,
    env,
    encoding: 'utf8',
    timeout: LIMIT_MS,
  });
  const output = ran.stdout + ran.stderr;
  if (ran.status !== 0) throw new Error(`status ${ran.status}: ${output}`);
  expect(output).toContain('3 of 3 voters answer');
  expect(output).toContain('verified');
});
