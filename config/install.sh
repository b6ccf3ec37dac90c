#!/bin/sh
# Installs a folder of `synod init` on this machine, and starts its replica under systemd. Run it
# again to install new certificates, a new secret or a changed configuration.
#
#   sudo sh FOLDER/install.sh [PACKED_FILE]
#
# With the file of `npm pack`, it installs Synod itself too, and restarts a replica that runs.
set -eu

fail() {
  echo "install.sh: $1" >&2
  exit 1
}

here=$(dirname "$0")
[ $# -le 1 ] || fail 'it takes one argument at most: the file of npm pack'
[ -e "$here/config.json" ] || fail 'run the copy in a folder of "synod init"'
[ "$(id -u)" = 0 ] || fail 'it needs root: run it with sudo'
command -v systemctl > /dev/null ||
  fail "this machine has no systemd; let its service manager run: synod serve --config $here/config.json"
if [ -e /etc/synod/config.json ]; then
  own=$(grep '"replicaId"' /etc/synod/config.json || true)
  cmp -s "$here/ca.crt" /etc/synod/ca.crt && [ "$own" = "$(grep '"replicaId"' "$here/config.json")" ] ||
    fail 'this machine has another replica; stop it, and move /etc/synod and /var/lib/synod away first'
fi
if [ $# = 1 ]; then
  [ -f "$1" ] || fail "$1 is not a file"
  command -v npm > /dev/null || fail 'Node and npm are missing: install them for all users'
  npm install --global --no-audit --no-fund "$(realpath "$1")"
fi
command -v synod > /dev/null || fail 'Synod is not installed: give the file of npm pack as an argument'
synod serve --config "$here/config.json" --check

id synod > /dev/null 2>&1 || useradd --system --home-dir /var/lib/synod --shell /usr/sbin/nologin synod
install -d /etc/synod
install -m 600 -o synod "$here/secret" "$here/admin-token" "$here/replica.key" /etc/synod
install -m 644 "$here/config.json" "$here/ca.crt" "$here/replica.crt" /etc/synod
ln -sfn /var/lib/synod /etc/synod/data
install -m 644 "$here/synod.service" /etc/systemd/system
systemctl daemon-reload
if ! systemctl is-active --quiet synod; then
  systemctl enable --now synod
elif [ $# = 1 ]; then
  systemctl restart synod
else
  systemctl reload synod
fi
node -e '
  const { host, port } = JSON.parse(fs.readFileSync("/etc/synod/config.json")).listen.client;
  const ask = () =>
    net.connect(port, host, () => process.exit(0)).on("error", () => setTimeout(ask, 100));
  setTimeout(() => process.exit(1), 120_000);
  ask();' || fail 'the replica has not opened its port after two minutes: see "journalctl -u synod"'
echo "The replica runs, and \"journalctl -u synod\" shows its log. You can delete $here."
