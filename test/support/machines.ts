/**
 * Runs the commands of the guides on five machines, with the packed files at hand. Each machine is a
 * namespace of Linux with an address and system folders of its own, so the commands
 * run as they are written, and nothing of them stays. `sudo`, `ssh`, `scp` and `systemctl` are
 * replaced by small scripts, because there is no systemd in a namespace.
 */
import { spawnSync } from 'node:child_process';
import { chmodSync, cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { NPM_FILE, packedFolder, STANDALONE, whyNoStandalone } from './packed-release.ts';

const NAMESPACES = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
const TRIAL = `
  set -e
  ip link add bridge type bridge
  mount -t tmpfs none /mnt
  mkdir /mnt/new /mnt/work
  mount -t overlay overlay /srv -o lowerdir=/srv,upperdir=/mnt/new,workdir=/mnt/work`;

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
      enable) [ "$2" = --now ] || exit 0 ;;
      is-active) exec test -e "$HOME/$3.pid" ;;
      is-failed) ! grep -qs '^State:.[^Z]' "/proc/$(cat "$HOME/$3.pid")/status"; exit ;;
      reload)
        reload=$(sed -n 's/^ExecReload=//p' "/etc/systemd/system/$2.service")
        exec env MAINPID="$(cat "$HOME/$2.pid")" sh -c "$reload" ;;
      is-enabled) exec test -e "/etc/systemd/system/$3.service" ;;
      stop)
        [ -e "$HOME/$2.pid" ] || exit 0
        kill "$(cat "$HOME/$2.pid")" || true
        while grep -qs '^State:.[^Z]' "/proc/$(cat "$HOME/$2.pid")/status"; do sleep 0.1; done
        exec rm "$HOME/$2.pid" ;;
      restart)
        systemctl stop "$2"
        set -- enable --now "$2" ;;
    esac
    [ "$1 $2" = 'enable --now' ]
    unit="/etc/systemd/system/$3.service"
    of() { sed -n "s/^$1=-\\{0,1\\}//p" "$unit"; }
    set -a
    PATH=/usr/local/bin:$PATH
    eval "export PATH $(of Environment)"
    for file in $(of EnvironmentFile); do [ ! -e "$file" ] || . "$file"; done
    install -d -m 700 -o synod "/var/lib/$(of StateDirectory)"
    setpriv --reuid="$(of User)" --regid="$(of Group)" --clear-groups $(eval echo "$(of ExecStart)") \\
      >> "$HOME/$3.log" 2>&1 9>&- &
    echo $! > "$HOME/$3.pid"`,
};

/** Gives a machine this system's files, and the Node of the tests where all users can run it. */
const LIKE_THIS_SYSTEM = `
  npm=$(realpath "$(command -v npm)")
  for part in bin lib; do
    mkdir -p "$disk/node/$part"
    [ ! -d "$NODE_PREFIX/$part" ] || mount --bind "$NODE_PREFIX/$part" "$disk/node/$part"
  done
  for place in etc opt usr var; do overlay "/$place" "/$place"; done
  for bin in /usr/bin /usr/local/bin; do
    ln -sf "$disk/node/bin/node" $bin/node
    [ "$npm" = $bin/npm ] || ln -sf "$npm" $bin/npm
  done`;

/** Gives a machine only the files of another system, and the test's folder. */
const OTHER_SYSTEM = `
  mkdir "$disk/root"
  overlay "$SYSTEM_ROOT" "$disk/root"
  cd "$disk/root"
  mkdir -p ".$FOLDER" old-root
  for place in /dev /proc "$FOLDER"; do mount --bind "$place" ".$place"; done
  pivot_root . old-root
  umount --lazy /old-root`;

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
      overlay() {
        layer=$(mktemp -d -p "$disk")
        mkdir "$layer/new" "$layer/work"
        mount -t overlay overlay "$2" -o "lowerdir=$1,upperdir=$layer/new,workdir=$layer/work"
      }
      if [ -z "$SYSTEM_ROOT" ]; then ${LIKE_THIS_SYSTEM}; else ${OTHER_SYSTEM}; fi
      mount -t tmpfs none /run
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

export function whyNoMachines(): string | undefined {
  const tried = spawnSync('unshare', [...NAMESPACES, 'sh', '-c', TRIAL]);
  return tried.status === 0
    ? undefined
    : 'this user cannot make namespaces with a network and mounts';
}

/**
 * The blocks with one of these labels, as they stand on the page, but for this architecture. If this
 * Node makes no standalone file, the npm file takes its place.
 */
export function blocksOf(page: string, ...labels: readonly string[]): readonly string[] {
  const file = `${STANDALONE}.tar.gz`;
  const text = readFileSync(`docs/guide/${page}.md`, 'utf8')
    .replaceAll('-linux-x64', `-linux-${process.arch}`)
    .replaceAll(file, whyNoStandalone() === undefined ? file : NPM_FILE);
  const blocks = [...text.matchAll(/^( *)```sh ?(.*)\n([^]*?)^ *```$/gm)];
  return blocks.flatMap(([, indent = '', label = '', lines = '']) =>
    labels.includes(label) ? lines.replaceAll(new RegExp(`^${indent}`, 'gm'), '') : [],
  );
}

/**
 * Runs shell commands in `folder`, as the operator. Throws if one fails. `systemRoot` is the root
 * folder of the machines' system, if that is not this one.
 */
export function runOnMachines(
  folder: string,
  commands: readonly string[],
  limitMs: number,
  systemRoot = '',
): { readonly output: string; readonly stdout: string } {
  chmodSync(folder, 0o755);
  cpSync(packedFolder(), folder, { recursive: true });
  mkdirSync(path.join(folder, 'bin'));
  for (const [name, text] of Object.entries(REPLACED)) {
    writeFileSync(path.join(folder, 'bin', name), `#!/bin/sh\nset -eu\n${text}\n`, { mode: 0o755 });
  }
  const script = [MACHINES, 'set -x', ...commands].join('\n');
  const env = {
    PATH: `${folder}/bin:${folder}/global/bin:${process.env['PATH']}`,
    MACHINE_PATH: process.env['PATH'],
    NODE_PREFIX: path.resolve(process.execPath, '..', '..'),
    // conda's Node reads this file from its own folder, which the service may not enter.
    OPENSSL_CONF: '/dev/null',
    SYSTEM_ROOT: systemRoot,
    HOME: folder,
    FOLDER: folder,
    npm_config_prefix: `${folder}/global`,
    npm_config_offline: 'true',
  };
  const ran = spawnSync('unshare', [...NAMESPACES, 'sh', '-euc', script], {
    cwd: folder,
    env,
    encoding: 'utf8',
    timeout: limitMs,
    killSignal: 'SIGKILL',
  });
  const output = ran.stdout + ran.stderr;
  if (ran.status !== 0) throw new Error(`status ${ran.status}: ${output}`);
  return { output, stdout: ran.stdout };
}
