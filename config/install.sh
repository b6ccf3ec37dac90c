#!/bin/sh
# Installs a folder from `synod init` on this machine, and starts its replica under systemd. Run it
# again to install new certificates, a new secret or a changed configuration.
#
#   sudo sh FOLDER/install.sh [--restore] [--force] [PACKED_FILE]
#
# Given a file of `npm run package`, with or without its own Node, it also installs Synod: it unpacks
# the file beside the running version, checks the configuration with it, and then switches the link
# /opt/synod/current. It restarts a running replica for a new version, setting, admin token or unit;
# certificates and the secret only need a reload.
# If the replica then fails to serve as it did before, it puts the former files back, and fails.
# It restarts no replica that the cluster needs for its majority, and overwrites no edit of
# /etc/synod/config.json, unless you add --force.
# If the running cluster is too old for a rolling upgrade, it changes nothing, and names the two ways.
# With --restore, it replaces the replica's data by what `synod init --restore` put in the folder.
# After a power cut at any point, the old or the new version starts: run it again to complete it.
set -eu
script_version=0.10.0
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

# Checks the folder's configuration, with the data in $1 and the variables that systemd gives a replica.
check_configuration() {
  "$node" -e '
    const [, synod, config, data] = process.argv;
    if (data) process.env.SYNOD_DATA_DIR = data;
    const file = "/etc/synod/replica.env";
    const isUsed = fs.existsSync(file) && fs.existsSync("/etc/synod/config.json");
    const assignment = /^[ \t]*(SYNOD_\w+)[ \t]*=[ \t]*(?:\x27([^\x27]*)\x27|"((?:\\[^]|[^"\\])*)"|((?:\\[^]|.)*))/gm;
    const unescaped = (text, escape) => text?.replace(escape, (_, next) => next.replace("\n", ""));
    const lines = isUsed ? fs.readFileSync(file, "utf8").matchAll(assignment) : [];
    for (const [, name, single, double, bare] of lines)
      process.env[name] = single ?? unescaped(double, /\\(["\\\x60$\n])/g) ?? unescaped(bare.trim(), /\\([^])/g);
    const args = ["serve", "--config", config, "--check"];
    process.exit(child_process.spawnSync(synod, args, { stdio: "inherit" }).status ?? 1);
  ' "$synod" "$here/config.json" "$1"
}

# Runs "synod upgrade check" of the new version on the members that the installed configuration names.
check_upgrade() {
  urls=$(grep -oE '"clientUrl" *: *"[^"]*' /etc/synod/config.json | sed 's/.*"//' | paste -sd ,)
  (cd /etc/synod && "$synod" upgrade check --endpoints "$urls" --token-file admin-token \
    --cacert ca.crt --cert replica.crt --key replica.key)
}

refuse_rolling_upgrade() {
  fail "nothing was changed: $1
  With a pause: run \"sudo systemctl stop synod\" on every machine. Then run this script on each, one after the other.
  Without a pause: upgrade by way of each release up to 0.9.0 with its own script, and run \"synod upgrade finish --yes\" after each. Then run this script again."
}

# Makes $2 a link to $1, in one step.
switch_link() {
  ln -sfn "$1" "$2.new"
  mv -T "$2.new" "$2"
  sync "$(dirname "$2")"
}

# put FILE TARGET [secret] replaces TARGET in one step, if it differs.
put() {
  if [ $# = 3 ]; then install -m 600 -o synod "$1" "$2.new"; else install -m 644 "$1" "$2.new"; fi
  if [ "$(stat -c %a:%u "$2" 2> /dev/null)" = "$(stat -c %a:%u "$2.new")" ] && cmp -s "$2" "$2.new"; then
    rm "$2.new"
  else
    sync "$2.new"
    mv -T "$2.new" "$2"
  fi
  sync "$(dirname "$2")"
}

# put_pair FROM TO copies the certificate and its key, one after the other.
put_pair() {
  put "$1/replica.key" "$2/replica.key" secret
  put "$1/replica.crt" "$2/replica.crt"
}

# Replaces the certificate and its key by those in $1, in one step.
# Meanwhile they are links through one more link.
replace_pair() {
  pair=/etc/synod/.replacing
  if [ -s /etc/synod/replica.key ] && [ -s /etc/synod/replica.crt ] && ! cmp -s "$1/replica.key" /etc/synod/replica.key; then
    # An interrupted run may have left them as links.
    put_pair /etc/synod /etc/synod
    rm -rf $pair
    mkdir -p $pair/old $pair/new
    put_pair /etc/synod $pair/old
    put_pair "$1" $pair/new
    switch_link old $pair/current
    for name in replica.key replica.crt; do switch_link $pair/current/$name /etc/synod/$name; done
    switch_link new $pair/current
  fi
  put_pair "$1" /etc/synod
  rm -rf $pair
}

is_installed() {
  cmp -s "$here/$1" "/etc/synod/$1"
}

# Whether the installed configuration has changed since this script wrote it. The scripts before 0.9.0
# kept no record, but an edit in the folder makes the folder's file the newer one.
is_edited_here() {
  if [ -e $written ]; then
    ! cmp -s $written /etc/synod/config.json
  else
    [ -n "$(find /etc/synod/config.json -newer "$here/config.json")" ]
  fi
}

is_older() {
  [ "$1" != "$2" ] && [ "$(printf '%s\n' "$1" "$2" | sort -V | head -n 1)" = "$1" ]
}

# Whether $1 is a unit as some version has shipped it, so that replacing it loses nobody's change.
is_unedited() {
  case $(tr -d '\r' < "$1" | cksum) in
    # synod.service, then synod-backup.service
    3156321308\ * | 3741073492\ * | 1440364454\ * | 3083152423\ * | 1917063361\ * | 2688454490\ *) ;;
    2540445231\ *) ;;
    1934441430\ * | 4060388344\ * | 2584522270\ * | 4274815398\ *) ;;
    *) return 1 ;;
  esac
}

# setting_in NAME FILE... prints the first number or text with that name in these JSON files.
setting_in() {
  name=$1
  shift
  cat "$@" 2> /dev/null | tr -d '\t\r\n' | grep -oE "\"$name\" *: *(\"[^\"]*|[0-9]+)" | sed -E 's/^[^:]*: *"?//; q'
}

switch_version() {
  switch_link "$unpacked" $releases/current
  mkdir -p /usr/local/bin
  switch_link $releases/current/bin/synod /usr/local/bin/synod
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

# Says why the cluster cannot spare the running replica, and fails. It gives the other voters five
# seconds to become ready, as they may be electing a leader after the restart of another machine.
check_majority() {
  "$node" -e '
    const read = (file) => file && fs.readFileSync(path.resolve("/etc/synod", file), "utf8").trim();
    const settings = JSON.parse(read("config.json"));
    const { clientUrl } = settings.members.find(({ id }) => id === settings.replicaId);
    const { caFile, certFile, keyFile } = settings.tls?.client ?? {};
    const token = read(settings.adminTokenFile);
    const headers = token && { authorization: "Bearer " + token };
    const options = { ca: read(caFile), cert: read(certFile), key: read(keyFile), headers };
    async function ask(route) {
      const { get } = clientUrl.startsWith("https") ? https : http;
      const request = get(new URL(route, clientUrl), { ...options, signal: AbortSignal.timeout(10000) });
      const [response] = await events.once(request, "response");
      if (response.statusCode !== 200) throw new Error("status " + response.statusCode);
      return require("node:stream/consumers").json(response);
    }
    async function obstacle() {
      const { members, quorums, ready, replica, warningCodes = [] } = await ask("/v1/cluster");
      if (!ready) return;
      const oldSecret = warningCodes.find(({ code }) => code === "peer_old_secret");
      if (oldSecret && !settings.previousSecretFile) return oldSecret.text;
      const voters = members.filter(({ role }) => role === "voter" || role === "suspect");
      if (voters.length <= 2 || !voters.some(({ id }) => id === replica)) return;
      const { replicas } = await ask("/v1/cluster/reports");
      const serves = (id) => replicas.some((one) => one.id === id && one.report && !one.report.reasons?.length);
      const down = voters.map(({ id }) => id).filter((id) => id !== replica && !serves(id));
      const needed = Math.max(quorums.phase1, quorums.phase2);
      if (down.length > 0 && voters.length - down.length - 1 < needed)
        return "the majority needs this replica while replica " + down.join(", ") + " is down or not ready";
    }
    async function check() {
      const why = await obstacle().catch((error) => clientUrl + " did not say whether the majority needs it (" + error.message + ")");
      if (why && performance.now() < 5000) return setTimeout(check, 500);
      console.log(why ?? "");
      process.exit(why ? 1 : 0);
    }
    check();'
}

# Saves the files with which the replica runs, unless an interrupted run has saved them since it started.
# The secret is not among them: it takes effect without a restart, and the peers may depend on it.
save_working_files() {
  run=$(systemctl show --value -p InvocationID synod)
  [ "$(cat $working/run 2> /dev/null || echo none)" != "$run" ] || return 0
  rm -rf $working.new
  mkdir -m 700 $working.new
  for file in $settings_files $program_links; do [ ! -e "$file" ] || cp -a "$file" $working.new; done
  put_pair /etc/synod $working.new
  echo "$run" > $working.new/run
  sync -f $working.new
  rm -rf $working
  mv $working.new $working
}

put_back() {
  for file; do
    if [ -e "$working/${file##*/}" ] || [ -L "$working/${file##*/}" ]; then
      rm -f "$file.new"
      cp -a "$working/${file##*/}" "$file.new"
      sync -f "$(dirname "$file")"
      mv -T "$file.new" "$file"
    else
      rm -f "$file"
    fi
  done
}

# Starts the replica anew, and succeeds once it has reached $goal. systemctl itself waits for as long
# as the replica gets closer to serving.
restart() {
  since=$(date +%s.%6N)
  systemctl restart synod && probe $goal 15
}

# Prints the warnings and errors of the last start, and what the replica waits for.
show_reason() {
  journalctl --sync || true
  journalctl --unit synod --since "@$since" --output cat --quiet | "$node" -e '
    const lines = fs.readFileSync(0, "utf8").split("\n").flatMap((line) => {
      try {
        const { level, msg } = JSON.parse(line);
        return level >= 40 ? msg : [];
      } catch {
        return line || [];
      }
    });
    for (const line of [...new Set(lines)].slice(-20)) console.log("  " + line);'
  systemctl show --value -p StatusText synod | sed -n 's/^not ready/  &/p'
}

# Ends the script after a failed start. If the replica ran before, it runs as before.
go_back() {
  echo 'The replica does not serve with the new files:' >&2
  show_reason >&2
  if [ ! -d $working ]; then
    advice='correct what is named above, and run this script again'
    # This unit does not start an older version.
    [ -z "$previous" ] || is_older "$installed" 0.8.0 ||
      advice="$advice. The new version is installed. To go back, run: ln -sfn $previous $releases/current && systemctl restart synod"
    fail "the replica did not start: $advice"
  fi
  systemctl stop synod
  [ $direction != back ] || put_back $program_links
  replace_pair $working
  put_back $settings_files $program_links
  sync -f /etc/synod $units
  systemctl daemon-reload
  if ! restart; then
    echo 'Nor does it serve with the former files:' >&2
    show_reason >&2
    fail 'the former files are back, but the replica does not serve: see "synod health", and change no other machine'
  fi
  rm -rf $pending $working ${unpacked:+"$unpacked"}
  fail 'the change was undone, and the replica runs as before: correct what is named above, and run this script again'
}

here=$(dirname "$0")
releases=/opt/synod
units=/etc/systemd/system
# This marker file records a pending restart, in case the script is interrupted.
pending=/etc/synod/restart-pending
working=/etc/synod/.working
# A copy of the config.json that this script wrote last.
written=/etc/synod/installed-config
settings_files="$written /etc/synod/config.json /etc/synod/admin-token /etc/synod/ca.crt
  /etc/synod/installed-by $units/synod.service $units/synod-backup.service"
program_links="$releases/current /usr/local/bin/synod"
restore=no force=no unpacked=
for word; do
  shift
  case $word in
    --restore) restore=yes ;;
    --force) force=yes ;;
    --help | -h) sed -n '2,/^set/s/^# \{0,1\}//p' "$0" && exit ;;
    *) set -- "$@" "$word" ;;
  esac
done
[ $# -le 1 ] || fail 'it takes one argument at most, besides --restore and --force: the packed file'
[ -e "$here/config.json" ] || fail 'run the copy in a folder of "synod init"'
[ "$(id -u)" = 0 ] || fail 'it needs root: run it with sudo'
command -v systemctl > /dev/null ||
  fail "this machine has no systemd; let its service manager run: synod serve --config $here/config.json"
# Two installs at once would delete each other's version.
exec 9> /run/synod-install.lock
flock -n 9 || fail 'another install.sh is running, so nothing was changed: wait until it has ended'
newest=$(cat /etc/synod/installed-by 2> /dev/null || true)
! is_older $script_version "${newest:-0}" ||
  fail "this script is of version $script_version, but that of $newest has set up this machine, so nothing was changed: put config/install.sh of $newest or later into the folder, even to go back to an older Synod"
# Restored data is installed only once. A second time, the replica would forget its votes.
cluster=$(cat "$here/restored" 2> /dev/null || true)
restored=$here/restored-$cluster
# For a loopback address, `init --restore` puts the data where a replica that is started by hand finds it.
if [ -z "$cluster" ] && [ -e "$here/data/replica/genesis.json" ]; then
  restored=$here/data/replica
  cluster=$(setting_in clusterId "$restored/genesis.json")
fi
data=/var/lib/synod/replica
if [ -z "$cluster" ]; then
  [ $restore = no ] || fail 'this folder has no restored data: run "synod init --restore", and copy it again'
elif grep -qs "$cluster" /etc/synod/restored $data/genesis.json; then
  [ $restore = no ] || echo 'This restore is already installed, so the data stays as it is.'
  restore=no
elif [ $restore = no ]; then
  fail "this folder has restored data: add --restore to install it or, if that cluster has run before, delete $here/restored* and $here/data"
elif [ -L $data ] || mountpoint -q $data 2> /dev/null || grep -qs '^SYNOD_DATA_DIR=' /etc/synod/replica.env; then
  fail "--restore needs the data in a plain folder $data: mount its disk at /var/lib/synod, and do not set SYNOD_DATA_DIR"
fi
# Nothing can be told from empty files, and the folder's replace them.
if [ -s /etc/synod/ca.crt ] && ! is_installed ca.crt && ! is_installed secret && ! is_installed admin-token; then
  fail 'this machine has another replica, whose CA, secret and admin token all differ, so nothing was changed: give it the folder of its own cluster'
fi
own=$(setting_in replicaId /etc/synod/config.json $data/identity.json) wanted=$(setting_in replicaId "$here/config.json")
[ $restore = yes ] || [ -z "$own" ] || [ -z "$wanted" ] || [ "$own" = "$wanted" ] ||
  fail "this machine has another replica, $own and not $wanted, so nothing was changed: give it its own folder. If the cluster has removed replica $own, uninstall that first"
grep -qs '^ExecStart=' "$here/synod.service" ||
  fail "$here/synod.service is missing or empty, so nothing was changed: copy the folder again"
# What scp has just written must outlast a power cut, so that this script can be run again.
sync -f "$here"
if [ $# = 1 ]; then
  [ -f "$1" ] || fail "$1 is not a file"
  sync -f "$1"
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
data_dir_of() {
  (cd /etc/synod && realpath -m "$(setting_in dataDir "$1")") 2> /dev/null || true
}
used=$(data_dir_of /etc/synod/config.json) named=$(data_dir_of "$(realpath "$here/config.json")")
if [ $restore = yes ]; then checked=$restored; else checked=$named; fi
check_configuration "$checked" ||
  fail "the check of $here/config.json failed, so nothing was changed: correct what it names above, there or in /etc/synod/replica.env" $?
[ $restore = yes ] || [ ! -e "$used/genesis.json" ] || [ -e "$named/genesis.json" ] ||
  grep -qs '^SYNOD_DATA_DIR=' /etc/synod/replica.env ||
  fail "the data is in $used, so with the new dataDir the replica would start empty. Nothing was changed: set dataDir back. To use another disk, mount it at /var/lib/synod"
version=$("$synod" version)
! is_older "$version" 0.9.0 ||
  fail "this script cannot install version $version, so nothing was changed: use the config/install.sh of that version"
installed=$({ /usr/local/bin/synod version || synod version; } 2> /dev/null || true)
if [ $restore = no ] && [ -s /etc/synod/config.json ]; then
  said=$(check_upgrade 2>&1) || {
    status=$?
    said=$(printf '%s\n' "$said" | sed -n 's/^synod: //p' | tail -n 1)
    [ $status != 8 ] || refuse_rolling_upgrade "$said."
    if is_older "$installed" 0.10.0 && systemctl is-active --quiet synod; then
      refuse_rolling_upgrade "the running replica may be too old for a rolling upgrade, and asking it has failed: $said."
    fi
  }
fi
if [ $force = no ] && [ -s /etc/synod/config.json ] && ! is_installed config.json && is_edited_here; then
  diff /etc/synod/config.json "$here/config.json" >&2 || true
  fail '/etc/synod/config.json was edited on this machine, and the folder would change it as shown above, so nothing was changed. To keep the edit, copy that file into your own copy of the folder, and install it before any other change. To overwrite it, add --force'
fi

# The folder has the unit of the version that wrote it, which may not be this one.
package=$(dirname "$(realpath "$synod")")/..
[ -d "$package/config" ] || package=$package/..
unit=$here/synod.service
if [ ! -e "$package/config/synod.service" ]; then
  package=
elif is_unedited "$unit"; then
  unit=$package/config/synod.service
elif ! cmp -s "$unit" "$package/config/synod.service"; then
  echo "Warning: $unit was edited, so it is installed instead of this version's unit. Copy config/synod.service from the packed file over it, and make your changes with \"systemctl edit synod\"." >&2
fi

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
sync -f /etc/synod
head -c 131072 /dev/zero > /etc/synod/room && room=yes || room=no
rm -f /etc/synod/room
[ $room = yes ] || fail 'there is no room in /etc/synod, so nothing was changed: free some space there'
[ $# = 0 ] && [ ! -e $pending ] && is_installed config.json && is_installed admin-token &&
  cmp -s "$unit" $units/synod.service && needs_restart=no || needs_restart=yes
# The next machine must not restart before this one serves again.
if [ $restore = no ] && [ -s $pending ]; then goal=readyz; else goal=livez; fi
if [ $restore = no ] && [ $needs_restart = yes ] && systemctl is-active --quiet synod; then
  if ! is_installed secret; then
    # A restarted replica would forget the old secret, which its peers may still use.
    put "$here/secret" /etc/synod/secret secret
    systemctl reload synod
    fail 'the new secret is in force, but the other changes need a restart: run this script on the remaining machines, and then on each one again'
  fi
  ! probe readyz 2 || goal=readyz
  [ $goal = livez ] || [ $force = yes ] || why=$(check_majority) ||
    fail "the change needs a restart, but $why. Nothing was changed: run this script again once \"synod health\" passes, or add --force, which may stop the cluster"
  if [ $goal = readyz ] || probe livez 2; then save_working_files; fi
fi
echo $script_version | put /dev/stdin /etc/synod/installed-by
# A purge deletes the files of this list. The operator's own folder is no copy.
[ -e "$here/../operator/ca.key" ] || for name in secret admin-token replica.key; do
  copy=$(realpath "$here")/$name
  grep -qszxF "$copy" /etc/synod/copied-secrets || printf '%s\0' "$copy" >> /etc/synod/copied-secrets
done
record=/etc/synod/founded/config.id
if [ $restore = no ] && { [ -e $data/genesis.json ] || [ -e $record ]; }; then served=yes; else served=no; fi
# Puts the cluster of the data first in the record, above those that it has replaced.
record_cluster() {
  [ -e $data/genesis.json ] || return 0
  mkdir -p /etc/synod/founded
  { setting_in clusterId $data/genesis.json; cat $record 2> /dev/null || true; } |
    awk 'NF && !seen[$0]++' | put /dev/stdin $record
}
if [ $restore = yes ]; then
  install -d -m 700 -o synod -g synod /var/lib/synod
  rm -rf $data-new
  cp -R "$restored" $data-new
  chown -R synod:synod $data-new
  # After a power cut, no replica may start with half of a restore.
  [ ! -e $units/synod.service ] || systemctl disable --quiet --now synod
  sync -f $units $data-new
  record_cluster
  if [ -e $data ]; then
    aside=$data-before-$(date -u +%Y%m%dT%H%M%SZ)
    mv $data "$aside"
    echo "The old data is in $aside. Delete it when you no longer need it."
  fi
  put "$here/config.json" /etc/synod/config.json
  mv $data-new $data
  record_cluster
  echo "$cluster" >> /etc/synod/restored
  # A power cut must not bring the old directory back once the new replica has voted.
  sync -f $data /etc/synod
  rm -rf "$restored" $pending $working
fi
# The replica keeps this record itself, but an edited unit may not let it.
[ -d /etc/synod/founded ] || record_cluster
[ $needs_restart = no ] || touch $pending
[ $goal = livez ] || echo readyz > $pending
backup_pending=/etc/synod/backup-restart-pending
[ $# = 0 ] && [ $restore = no ] || touch $backup_pending
backup_unit=$units/synod-backup.service
if [ -n "$package" ] && [ -e $backup_unit ] && is_unedited $backup_unit; then
  cmp -s "$package/config/synod-backup.service" $backup_unit || touch $backup_pending
  put "$package/config/synod-backup.service" $backup_unit
fi
previous= direction=none
if [ $# = 1 ]; then
  previous=$(readlink $releases/current || true)
  # A power cut must not leave a link to files that are not on the disk.
  sync -f "$unpacked"
  trap - EXIT
  if is_older "$version" "$installed"; then direction=back; else direction=forward; fi
fi
# A version accepts the settings of earlier ones, so the newer of the two runs in between.
[ $direction != forward ] || switch_version
put "$here/ca.crt" /etc/synod/ca.crt
replace_pair "$here"
for name in secret admin-token; do put "$here/$name" /etc/synod/$name secret; done
[ -L /etc/synod/data ] || switch_link /var/lib/synod /etc/synod/data
put "$here/config.json" /etc/synod/config.json
put "$here/config.json" $written
[ $direction != back ] || switch_version
put "$unit" $units/synod.service
systemctl daemon-reload
if ! systemctl is-active --quiet synod; then
  systemctl enable --quiet synod
  sync -f $units
  echo 'Starting the replica. "systemctl status synod" says what it waits for.'
  restart || go_back
elif [ $needs_restart = yes ]; then
  echo 'Restarting the replica to apply the change.'
  restart || go_back
else
  systemctl reload synod
  probe livez 15 || fail 'the replica does not answer: see "journalctl -u synod"'
fi
# This is no failure, because the first replica of a stopped cluster has to wait for the others.
if [ $served = yes ] && [ $goal = livez ] && ! probe readyz 5; then
  echo 'Warning: the replica is not ready. Go on with the machines that are stopped, but restart no running replica until "synod health" passes.' >&2
  systemctl show --value -p StatusText synod >&2
fi
rm -rf $pending $working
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
sync -f /etc/synod
echo "The replica runs Synod $version, and \"journalctl -u synod\" shows its log. You can delete $here."
