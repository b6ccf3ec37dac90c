#!/bin/sh
# Installs a folder from `synod init` on this machine, and starts its replica under systemd. Run it
# again to install new certificates, a new secret or a changed configuration.
#
#   sudo sh FOLDER/install.sh [--restore] [PACKED_FILE]
#
# Given a file of `npm run package`, with or without its own Node, it also installs Synod: it unpacks
# the file beside the running version, checks the configuration with it, and then switches the link
# /opt/synod/current. It restarts a running replica for a new version, setting, admin token or unit;
# certificates and the secret only need a reload.
# With --restore, it replaces the replica's data by what `synod init --restore` put in the folder.
set -eu
# Make installed files readable by the service, and restore directories that sudo may drop from PATH.
umask 022
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/sbin

fail() {
  echo "install.sh: $1" >&2
  exit "${2:-1}"
}

# Unpacks the file $1 into the folder $unpacked, so that it has bin/synod and config.
unpack() {
  names=$(tar -tzf "$1") ||
    fail "$1 is truncated or is not a packed file, so nothing was changed: copy it again"
  top=$(printf '%s\n' "$names" | sed -n '1s|/.*||p')
  case $top in
    synod-*-linux-*) unpack_standalone "$1" "${top##*-}" ;;
    package) unpack_npm "$1" ;;
  esac
  [ -e "$unpacked/bin/synod" ] ||
    fail "$1 does not contain Synod, so nothing was changed: give a file of \"npm run package\""
}

unpack_standalone() {
  arch=$(uname -m | sed 's/x86_64/x64/; s/aarch64/arm64/; s/armv.*/arm/; s/ppc64le/ppc64/')
  [ "$2" = "$arch" ] ||
    fail "$1 is for $2, but this machine is $arch, so nothing was changed: give the file for linux-$arch, or the npm file"
  tar -xzf "$1" -C "$unpacked" --strip-components=1 --no-same-owner ||
    fail "$1 could not be unpacked, so nothing was changed: check the free space in $releases"
  problem=$("$unpacked/libexec/node" --version 2>&1) || case $problem in
    *libatomic*) fail "the Node in $1 needs libatomic, so nothing was changed: run \"apt-get install libatomic1\" or \"dnf install libatomic\"" ;;
    *denied*) fail "programs in $releases may not run, so nothing was changed: mount it without noexec" ;;
    *) fail "the Node in $1 does not run here ($problem), so nothing was changed: install this system's Node, and give the npm file" ;;
  esac
}

unpack_npm() {
  command -v npm > /dev/null ||
    fail 'Node and npm are missing, so nothing was changed: give synod-VERSION-linux-ARCH.tar.gz, which has its own Node, or install them for all users'
  npm install --global --prefix "$unpacked" --no-audit --no-fund "$1" ||
    fail "npm could not install $1, so nothing was changed: see its message above"
  ln -s lib/node_modules/synod/config "$unpacked/config"
}

# Checks the folder's configuration, with the variables that systemd gives an installed replica.
check_configuration() {
  "$node" -e '
    const [, synod, config] = process.argv;
    const file = "/etc/synod/replica.env";
    const isUsed = fs.existsSync(file) && fs.existsSync("/etc/synod/config.json");
    const assignment = /^[ \t]*(SYNOD_\w+)[ \t]*=[ \t]*(?:\x27([^\x27]*)\x27|"((?:\\[^]|[^"\\])*)"|((?:\\[^]|.)*))/gm;
    const unescaped = (text, escape) => text?.replace(escape, (_, next) => next.replace("\n", ""));
    const lines = isUsed ? fs.readFileSync(file, "utf8").matchAll(assignment) : [];
    for (const [, name, single, double, bare] of lines)
      process.env[name] = single ?? unescaped(double, /\\(["\\\x60$\n])/g) ?? unescaped(bare.trim(), /\\([^])/g);
    const args = ["serve", "--config", config, "--check"];
    process.exit(child_process.spawnSync(synod, args, { stdio: "inherit" }).status ?? 1);
  ' "$synod" "$here/config.json"
}

# Makes $2 a link to $1, in one step.
switch_link() {
  ln -sfn "$1" "$2.new"
  mv -T "$2.new" "$2"
}

# Waits up to $2 seconds for a 200 from /$1 of the replica, unless its unit fails. Probes need no TLS.
probe() {
  "$node" -e '
    const [, name, seconds] = process.argv;
    const settings = JSON.parse(fs.readFileSync("/etc/synod/config.json", "utf8").trim());
    const { host: bound = "127.0.0.1", port = 7600 } = settings.listen?.client ?? {};
    const host = ["::", "0.0.0.0"].includes(bound) ? "127.0.0.1" : bound;
    const again = () => setTimeout(ask, 100);
    const judge = (response) => (response.resume().statusCode === 200 ? process.exit(0) : again());
    const ask = () => http.get({ host, port, path: "/" + name }, judge).on("error", again);
    setTimeout(() => process.exit(1), seconds * 1000);
    const hasFailed = () => child_process.spawnSync("systemctl", ["is-failed", "--quiet", "synod"]).status === 0;
    setInterval(() => hasFailed() && process.exit(1), 1000);
    ask();' "$1" "$2"
}

here=$(dirname "$0")
releases=/opt/synod
restore=no
for word; do
  shift
  case $word in
    --restore) restore=yes ;;
    --help | -h) sed -n '2,/^set/s/^# \{0,1\}//p' "$0" && exit ;;
    *) set -- "$@" "$word" ;;
  esac
done
[ $# -le 1 ] || fail 'it takes one argument at most, besides --restore: the packed file'
[ -e "$here/config.json" ] || fail 'run the copy in a folder of "synod init"'
[ "$(id -u)" = 0 ] || fail 'it needs root: run it with sudo'
command -v systemctl > /dev/null ||
  fail "this machine has no systemd; let its service manager run: synod serve --config $here/config.json"
# Two installs at once would delete each other's version.
exec 9> /run/synod-install.lock
flock -n 9 || fail 'another install.sh is running, so nothing was changed: wait until it has ended'
# Restored data is installed only once. A second time, the replica would forget its votes.
cluster=$(cat "$here/restored" 2> /dev/null || true)
data=/var/lib/synod/replica
if [ -z "$cluster" ]; then
  [ $restore = no ] || fail 'this folder has no restored data: run "synod init --restore", and copy it again'
elif grep -qs "$cluster" /etc/synod/restored $data/genesis.json; then
  [ $restore = no ] || echo 'This restore is already installed, so the data stays as it is.'
  restore=no
elif [ $restore = no ]; then
  fail "this folder has restored data: add --restore to install it or, if that cluster has run before, delete $here/restored*"
elif [ -L $data ] || mountpoint -q $data 2> /dev/null || grep -qs '^SYNOD_DATA_DIR=' /etc/synod/replica.env; then
  fail "--restore needs the data in a plain folder $data: mount its disk at /var/lib/synod, and do not set SYNOD_DATA_DIR"
fi
if [ -e /etc/synod/config.json ]; then
  own=$(grep '"replicaId"' /etc/synod/config.json || true)
  cmp -s "$here/ca.crt" /etc/synod/ca.crt &&
    { [ $restore = yes ] || [ "$own" = "$(grep '"replicaId"' "$here/config.json")" ]; } ||
    fail 'this machine has another replica; stop it, and move /etc/synod and /var/lib/synod away first'
fi
if [ $# = 1 ]; then
  [ -f "$1" ] || fail "$1 is not a file"
  mkdir -p $releases
  unpacked=$(mktemp -d "$releases/release-$(date -u +%Y%m%dT%H%M%SZ)-XXX")
  trap 'rm -rf "$unpacked"; rmdir $releases 2> /dev/null || true' EXIT
  trap 'exit 1' HUP INT TERM
  chmod 755 "$unpacked"
  unpack "$(realpath "$1")"
  synod=$unpacked/bin/synod
else
  # systemd also prefers /usr/local/bin to a copy that npm has put into /usr/bin.
  synod=$(PATH=/usr/local/bin:$PATH && command -v synod) ||
    fail 'Synod is not installed: give a file of "npm run package" as an argument'
fi
node=$(dirname "$(realpath "$synod")")/../libexec/node
[ -x "$node" ] || node=node
check_configuration ||
  fail "the check of $here/config.json failed, so nothing was changed: correct what it names above, there or in /etc/synod/replica.env" $?

# The units need the group synod, which not every system's useradd creates by default.
if getent group synod > /dev/null; then group=--gid=synod; else group=--user-group; fi
if ! id synod > /dev/null 2>&1; then
  useradd --system $group --home-dir /var/lib/synod --shell /usr/sbin/nologin synod
elif [ $group = --user-group ]; then
  groupadd --system synod
fi
"$node" -e '
  const [, uid, gid] = process.argv.map(Number);
  process.exit(child_process.spawnSync(process.argv[3], ["version"], { uid, gid, cwd: "/" }).status ?? 1);
' "$(id -u synod)" "$(id -g synod)" "$synod" ||
  fail 'the user synod cannot run Synod: make Node and the package readable for all users'
install -d -m 755 /etc/synod
head -c 131072 /dev/zero > /etc/synod/room && room=yes || room=no
rm -f /etc/synod/room
[ $room = yes ] || fail 'there is no room in /etc/synod, so nothing was changed: free some space there'
if [ $restore = no ] && [ -e $data/genesis.json ]; then served=yes; else served=no; fi
if [ $restore = yes ]; then
  install -d -m 700 -o synod -g synod /var/lib/synod
  rm -rf $data-new
  cp -R "$here/restored-$cluster" $data-new
  chown -R synod:synod $data-new
  sync
  [ ! -e /etc/systemd/system/synod.service ] || systemctl stop synod
  if [ -e $data ]; then
    aside=$data-before-$(date -u +%Y%m%dT%H%M%SZ)
    mv $data "$aside"
    echo "The old data is in $aside. Delete it when you no longer need it."
  fi
  install -m 644 "$here/config.json" /etc/synod
  mv $data-new $data
  echo "$cluster" >> /etc/synod/restored
  # A power cut must not bring the old directory back once the new replica has voted.
  sync
  rm -rf "$here/restored-$cluster" /etc/synod/restart-pending
fi
# This marker file records a pending restart, in case the script is interrupted.
pending=/etc/synod/restart-pending
[ $# = 0 ] && cmp -s "$here/config.json" /etc/synod/config.json &&
  cmp -s "$here/admin-token" /etc/synod/admin-token &&
  cmp -s "$here/synod.service" /etc/systemd/system/synod.service || touch $pending
# The next machine must not restart before this one serves again.
if [ -e $pending ] && systemctl is-active --quiet synod && probe readyz 2; then echo readyz > $pending; fi
if [ -s $pending ]; then goal=readyz; else goal=livez; fi
if cmp -s "$here/secret" /etc/synod/secret; then secret=same; else secret=new; fi
backup_pending=/etc/synod/backup-restart-pending
[ $# = 0 ] && [ $restore = no ] || touch $backup_pending
previous=
if [ $# = 1 ]; then
  previous=$(readlink $releases/current || true)
  # A power cut must not leave a link to files that are not on the disk.
  sync -f "$unpacked"
  trap - EXIT
  switch_link "$unpacked" $releases/current
  mkdir -p /usr/local/bin
  switch_link $releases/current/bin/synod /usr/local/bin/synod
fi
install -m 600 -o synod "$here/secret" "$here/admin-token" "$here/replica.key" /etc/synod
install -m 644 "$here/config.json" "$here/ca.crt" "$here/replica.crt" /etc/synod
ln -sfn /var/lib/synod /etc/synod/data
install -m 644 "$here/synod.service" /etc/systemd/system
systemctl daemon-reload
if ! systemctl is-active --quiet synod; then
  systemctl enable --now synod
elif [ -e $pending ] && [ $secret = new ]; then
  # A restarted replica would forget the old secret, which its peers may still use.
  systemctl reload synod
  fail 'the new secret is in force, but the other changes need a restart: run this script again once every machine has the new secret'
elif [ -e $pending ]; then
  echo 'Restarting the replica to apply the change.'
  systemctl restart synod
else
  systemctl reload synod
fi
probe $goal 120 ||
  fail "the replica has ended, or its /$goal has failed for two minutes: see \"journalctl -u synod\"${previous:+. The new version is installed. To go back, run: ln -sfn $previous $releases/current && systemctl restart synod}"
# This is no failure, because the first replica of a stopped cluster has to wait for the others.
if [ $served = yes ] && [ $goal = livez ] && ! probe readyz 5; then
  echo 'Warning: the replica is not ready. Restart no running replica until "synod health" passes.' >&2
fi
rm -f $pending
# A backup process of the old version cannot read the backups of an upgraded cluster, and one
# that met another cluster may have ended for good.
if [ -e $backup_pending ] && systemctl is-enabled --quiet synod-backup 2> /dev/null; then
  echo 'Restarting the backup service.'
  systemctl restart synod-backup
  [ $restore = no ] || echo 'If it keeps an archive, give it a new path in /etc/synod/client.env, and restart it again.'
fi
rm -f $backup_pending
# The previous version stays, because a command that still runs may load more of its files.
if [ $# = 1 ]; then
  for old in "$releases"/release-*Z-???; do
    [ "$old" = "$unpacked" ] || [ "$old" = "$previous" ] || rm -rf "$old"
  done
fi
echo "The replica runs Synod $("$synod" version), and \"journalctl -u synod\" shows its log. You can delete $here."
