/**
 * Follows docs/guide/deployment.md from bare machines to a secured cluster, and then
 * docs/guide/operations.md, with the installed package. Each machine is a
 * namespace of Linux with an address and a `/etc`, `/usr` and `/var` of its own, so the commands
 * run as they are written, and nothing of them stays. `sudo`, `ssh`, `scp` and `systemctl` are replaced by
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

const REPLACED = {
  // As on a hardened machine.
  sudo: 'umask 027; PATH="$FOLDER/bin:/usr/sbin:/usr/bin:/sbin:/bin" exec "$@"',
  ssh: `
    machine=$1; shift
    pid=$(cat "$FOLDER/$machine.pid")
    exec nsenter --net="/proc/$pid/ns/net" --mount="/proc/$pid/ns/mnt" \\
      env HOME="$FOLDER/home/$machine" PATH="$FOLDER/bin:$MACHINE_PATH" npm_config_prefix=/usr/local \\
      sh -euc "cd; $*"`,
  scp: `
    [ "$1" != -rp ] || shift
    for target; do :; done
    while [ $# -gt 1 ]; do cp -r "$1" "$FOLDER/home/\${target%:}"; shift; done`,
  // Starts a service as its unit says.
  systemctl: `
    case "$1" in
      daemon-reload) exit ;;
      is-active) exec test -e "$HOME/$3.pid" ;;
      reload) exec kill -HUP "$(cat "$HOME/$2.pid")" ;;
      restart)
        kill "$(cat "$HOME/$2.pid")"
        while grep -qs '^State:.[^Z]' "/proc/$(cat "$HOME/$2.pid")/status"; do sleep 0.1; done
        set -- enable --now "$2" ;;
    esac
    [ "$1 $2" = 'enable --now' ]
    unit="/etc/systemd/system/$3.service"
    of() { sed -n "s/^$1=-\\{0,1\\}//p" "$unit"; }
    set -a
    PATH=/usr/local/bin:$PATH
    for file in $(of EnvironmentFile); do [ ! -e "$file" ] || . "$file"; done
    install -d -m 700 -o synod "/var/lib/$(of StateDirectory)"
    setpriv --reuid="$(of User)" --regid="$(of Group)" --clear-groups $(of ExecStart) \\
      >> "$HOME/$3.log" 2>&1 &
    echo $! > "$HOME/$3.pid"`,
};

/** The machines are connected by a bridge, where this one is too. */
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
  for machine in $(seq -f 10.0.0.%g 5); do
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
  done`;

function obstacle(): string | undefined {
  const tried = spawnSync('unshare', [...NAMESPACES, 'sh', '-c', TRIAL]);
  if (tried.status !== 0) return 'this user cannot make namespaces with a network and mounts';
  // The user of the service must be able to run it.
  return process.execPath.startsWith('/usr/') ? undefined : 'Node is not installed in /usr';
}

/** The blocks with one of these labels, as they stand on the page. */
function blocksOf(page: string, ...labels: readonly string[]): readonly string[] {
  const text = readFileSync(`docs/guide/${page}.md`, 'utf8');
  const blocks = [...text.matchAll(/^( *)```sh ?(.*)\n([^]*?)^ *```$/gm)];
  return blocks.flatMap(([, indent = '', label = '', lines = '']) =>
    labels.includes(label) ? lines.replaceAll(new RegExp(`^${indent}`, 'gm'), '') : [],
  );
}

test('docs/guide/deployment.md has at most eight commands', () => {
  const lines = blocksOf('deployment', '').flatMap((block) => block.trim().split('\n'));
  expect(lines.filter((line) => !/^(for .*; do|done)$/.test(line)).length).toBeLessThanOrEqual(8);
});

test('the guides lead from bare machines to a secured cluster, and through its routine', ({
  skip,
}) => {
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
  // The rule of the runbook: one change at a time. No machine is 10.0.0.9, so that move is a dry run.
  const settle = `eventually sh -c 'synod context sync && synod health && ! synod members | grep joining'`;
  const routine = blocksOf('operations', '', 'move').map((block) =>
    block.includes('members move')
      ? `${block.trim().replace('10.0.0.9:7601', '10.0.0.2:7601')} --dry-run`
      : block,
  );
  const member = '{"id":1,"peerUrl":"http://127.0.0.1:7601","clientUrl":"http://127.0.0.1:7600"}';
  const [restore = ''] = blocksOf('operations', 'restore')[0]?.split('\n') ?? [];
  const script = [
    MACHINES,
    'set -x',
    ...blocksOf('deployment', ''),
    // The token of an application may only do what its rules say.
    'status=0; synod put other hello --token-file web.token || status=$?; [ $status = 7 ]',
    ...routine.flatMap((block) => [settle, block]),
    `echo '{"replicaId":1,"dataDir":"restored","members":[${member}]}' > new-1.json`,
    restore,
    'eventually grep verified home/10.0.0.1/synod-backup.log',
    'ssh 10.0.0.5 cmp 10.0.0.5/secret /etc/synod/secret',
    // A changed setting is in force when the script ends.
    `ssh 10.0.0.5 "sed -i '0,/.caFile/s//\\"requireCertificate\\": true, &/' 10.0.0.5/config.json"`,
    'ssh 10.0.0.5 sudo sh 10.0.0.5/install.sh',
    'synod put a b --endpoints 10.0.0.5 2>&1 | grep "needs a certificate"',
    // That replica is the only one left to ask for the members.
    'rm -r synod-cluster/10.0.0.[12]',
    'synod init --renew certificates > renewal.log 2>&1; if grep Warning renewal.log; then exit 1; fi',
    // A restart would cut off a replica whose secret is new, so that is left for a second run.
    `ssh 10.0.0.5 'cd 10.0.0.5; echo >> config.json; sed -i s/^/0/ secret'`,
    'ssh 10.0.0.5 sudo sh 10.0.0.5/install.sh 2>&1 | grep "need a restart"',
    // A machine keeps its own replica.
    'if ssh 10.0.0.1 sh ../10.0.0.2/10.0.0.2/install.sh; then exit 1; fi',
    // If another replica than 2 leads in the end, this shows why.
    'grep -h election: home/*/synod.log',
    'synod members',
    'synod get web/greeting',
  ].join('\n');
  const env = {
    PATH: `${folder}/bin:${folder}/global/bin:${process.env['PATH']}`,
    MACHINE_PATH: process.env['PATH'],
    HOME: folder,
    FOLDER: folder,
    npm_config_prefix: `${folder}/global`,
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
  for (const text of [
    '3 of 3 voters answer',
    'verified',
    'restored 1 keys',
    'has another replica',
  ]) {
    expect(output).toContain(text);
  }
  expect(ran.stdout).toMatch(/\n1\t\w+\t.*\n2\tleader\t.*\n5\tfollower\t.*\nhello$/);
});
