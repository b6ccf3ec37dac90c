#!/bin/sh
# Installs a folder from `synod init` on this machine, and starts its replica under systemd. Run it
# again to install new certificates, a new secret or a changed configuration.
#
#   sudo sh FOLDER/install.sh [--restore] [PACKED_FILE]
#
# Given the `npm pack` tarball, it also installs Synod. It restarts a running replica for a new
# version, setting, admin token or unit; certificates and the secret only need a reload.
# With --restore, it replaces the replica's data by what `synod init --restore` put in the folder.
set -eu
# Make installed files readable by the service, and restore directories that sudo may drop from PATH.
umask 022
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/sbin

fail() {
  echo "install.sh: $1" >&2
  exit 1
}

# Waits up to $2 seconds for a 200 from /$1 of the replica. Probes need no TLS.
probe() {
  node -e '
    const [, name, seconds] = process.argv;
    const settings = JSON.parse(fs.readFileSync("/etc/synod/config.json", "utf8").trim());
    const { host: bound = "127.0.0.1", port = 7600 } = settings.listen?.client ?? {};
    const host = ["::", "0.0.0.0"].includes(bound) ? "127.0.0.1" : bound;
    const again = () => setTimeout(ask, 100);
    const judge = (response) => (response.resume().statusCode === 200 ? process.exit(0) : again());
    const ask = () => http.get({ host, port, path: "/" + name }, judge).on("error", again);
    setTimeout(() => process.exit(1), seconds * 1000);
    ask();' "$1" "$2"
}

here=$(dirname "$0")
restore=no
for word; do
  shift
  if [ "$word" = --restore ]; then restore=yes; else set -- "$@" "$word"; fi
done
[ $# -le 1 ] || fail 'it takes one argument at most, besides --restore: the file of npm pack'
[ -e "$here/config.json" ] || fail 'run the copy in a folder of "synod init"'
[ "$(id -u)" = 0 ] || fail 'it needs root: run it with sudo'
command -v systemctl > /dev/null ||
  fail "this machine has no systemd; let its service manager run: synod serve --config $here/config.json"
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
  command -v npm > /dev/null || fail 'Node and npm are missing: install them for all users'
  npm install --global --no-audit --no-fund "$(realpath "$1")"
fi
command -v synod > /dev/null || fail 'Synod is not installed: give the file of npm pack as an argument'
synod serve --config "$here/config.json" --check

# The units need the group synod, which not every system's useradd creates by default.
if getent group synod > /dev/null; then group=--gid=synod; else group=--user-group; fi
if ! id synod > /dev/null 2>&1; then
  useradd --system $group --home-dir /var/lib/synod --shell /usr/sbin/nologin synod
elif [ $group = --user-group ]; then
  groupadd --system synod
fi
node -e '
  const [, uid, gid] = process.argv.map(Number);
  process.exit(child_process.spawnSync("synod", ["version"], { uid, gid, cwd: "/" }).status ?? 1);
' "$(id -u synod)" "$(id -g synod)" ||
  fail 'the user synod cannot run Synod: make Node and the package readable for all users'
install -d -m 755 /etc/synod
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
probe $goal 120 || fail "/$goal of the replica still fails after two minutes: see \"journalctl -u synod\""
rm -f $pending
# A backup process of the old version cannot read the backups of an upgraded cluster, and one
# that met another cluster may have ended for good.
if { [ $# = 1 ] || [ $restore = yes ]; } && systemctl is-enabled --quiet synod-backup 2> /dev/null; then
  echo 'Restarting the backup service.'
  systemctl restart synod-backup
  [ $restore = no ] || echo 'If it keeps an archive, give it a new path in /etc/synod/client.env, and restart it again.'
fi
echo "The replica runs, and \"journalctl -u synod\" shows its log. You can delete $here."
