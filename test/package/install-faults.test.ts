/** install.sh and the service on a bad day. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { blocksOf, runOnMachines, whyNoMachines } from '../support/machines.ts';
import { STANDALONE, whyNoStandalone } from '../support/packed-release.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const LIMIT_MS = 300_000;
const AUDITED = 60_000;
const FILE = `${STANDALONE}.tar.gz`;

const SCRIPT = `
  as_root() { on 10.0.0.1 "$@"; }
  installs() { ssh 10.0.0.1 sudo sh 10.0.0.1/install.sh "$@"; }
  # fails PATTERN ARGUMENT...
  fails() {
    pattern=$1; shift
    if installs "$@" 2> failure; then exit 1; fi
    cat failure
    grep -q "$pattern" failure
  }
  release_of() { as_root readlink /proc/$(main_pid 10.0.0.1 $1)/exe | grep -o 'release-[^/]*'; }
  ${blocksOf('deployment', 'unpack').join('')}
  synod init 10.0.0.1
  scp -rp synod-cluster/10.0.0.1 ${FILE} 10.0.0.1:

  installs ${FILE} &
  eventually as_root test -d /opt/synod
  fails 'another install.sh is running' ${FILE}
  wait $!
  eventually synod health
  ${blocksOf('backup', 'archive')
    .join('')
    .replaceAll(/^.*age-keygen.*\n/gm, '')}
  env root=R self=S a.b=1 synod lock job -- printenv root self a.b

  first=$(release_of synod)
  as_root 'echo SYNOD_LOG_LEVEL=loud > /etc/synod/replica.env'
  fails 'nothing was changed' ${FILE}
  grep SYNOD_LOG_LEVEL failure
  [ "$(release_of synod)" = "$first" ]
  printf '# SYNOD_LOG_LEVEL=loud\\nSYNOD_LOG_LEVEL="debug"\\n' | as_root 'cat > /etc/synod/replica.env'

  # The check cannot know that this unit does not start.
  as_root sed -i s/--config/--wrong/ 10.0.0.1/synod.service
  fails 'the change was undone' ${FILE}
  grep -e --wrong failure
  [ "$(release_of synod)" = "$first" ]
  [ "$(as_root ls /opt/synod | grep -c release-)" = 1 ]
  synod health
  as_root sed -i s/--wrong/--config/ 10.0.0.1/synod.service
  installs ${FILE}
  [ "$(release_of synod)" != "$first" ]
  grep 'was edited' failure
  backup_is_current() { [ "$(release_of synod-backup)" = "$(release_of synod)" ]; }
  eventually backup_is_current`;

/** These go on with the same machine. */
const SERVICE = `
  # Files that an earlier version's script and a power cut have left empty.
  as_root 'systemctl stop synod; cd /etc/synod; truncate -s 0 ca.crt config.json secret admin-token replica.crt replica.key'
  installs
  synod put kept 1
  as_root sed -i s,data/replica,data/other, 10.0.0.1/config.json
  fails 'would start empty'
  as_root sed -i s,data/other,data/replica, 10.0.0.1/config.json

  # The data is missing, as after a boot without its volume.
  as_root 'systemctl stop synod; mv /var/lib/synod/replica /var/lib/unmounted'
  installs 2>&1 | grep 'not ready: the data directory is empty.*/etc/synod/founded/config.id'
  as_root 'systemctl stop synod; rm -r /var/lib/synod/replica; mv /var/lib/unmounted /var/lib/synod/replica'
  installs

  # A newer script has run here.
  as_root 'cp /etc/synod/installed-by .; echo 0.10.0 > /etc/synod/installed-by'
  fails 'that of 0.10.0 has set up this machine' --force
  as_root cp installed-by /etc/synod

  # The replica runs as root once.
  as_root 'systemctl stop synod; synod serve --config /etc/synod/config.json > by-hand.log & echo $! > by-hand.pid'
  eventually synod put by-hand 1
  as_root 'kill $(cat by-hand.pid); tail --pid $(cat by-hand.pid) -f /dev/null'
  as_root find /var/lib/synod -user root | grep .
  as_root systemctl start synod
  synod get by-hand

  # A reload while it starts.
  as_root 'systemctl stop synod; systemctl start --no-block synod; systemctl reload synod'
  synod get kept
  [ "$(as_root systemctl show --value -p NRestarts synod)" = 0 ]

  # More audit lines in a few seconds than journald takes by default.
  ${STANDALONE}/libexec/node writer.cjs
  is_audited() { [ "$(logged 10.0.0.1 synod '"audit":true.*audited/' | wc -l)" = ${AUDITED} ]; }
  eventually is_audited

  as_root 'echo SYNOD_LOG_LEVEL=loud > /etc/synod/replica.env'
  if as_root systemctl restart synod; then exit 1; fi
  as_root journalctl -u synod -p err -o cat | grep '^configuration: .*SYNOD_LOG_LEVEL'
  as_root 'echo SYNOD_LIMITS_DISK_SOFT_BYTES=900000000000 > /etc/synod/replica.env; systemctl restart synod'
  warns() { as_root journalctl -u synod -p warning -o cat > warnings; grep '^{.*the disk is filling up' warnings; }
  eventually warns
  if grep '"level":30' warnings; then exit 1; fi
  as_root systemctl status synod | grep 'Status: .*serving as leader. Warning: the disk is filling up'

  ${blocksOf('deployment', 'uninstall', 'purge')
    .join('')
    .replaceAll(/^sudo /gm, 'ssh 10.0.0.1 sudo ')}
  as_root 'find /etc /opt /usr/local /var/lib -name "*synod*"; grep synod /etc/passwd /etc/group || true' > left
  diff /dev/null left
  as_root 'ls 10.0.0.1' | xargs | grep -x 'ca.crt config.json install.sh replica.crt synod.service'`;

const WRITER = `
  const { readFileSync } = require('node:fs');
  const { connect } = require('node:module').createRequire(process.cwd() + '/${STANDALONE}/')('synod/client');
  const read = (name) => readFileSync('synod-cluster/operator/' + name, 'utf8');
  const store = connect('https://10.0.0.1:7600', { ca: read('ca.crt'), token: read('admin-token') });
  let next = 0;
  for (let client = 0; client < 64; client += 1)
    (async () => { while (next < ${AUDITED}) await store.put('audited/' + next++, ''); })();`;

test('a machine survives mistakes and failed starts, keeps its whole log, and is left clean', ({
  skip,
}) => {
  const why = whyNoMachines() ?? whyNoStandalone();
  skip(why !== undefined, why);
  const folder = temporaryFolder();
  writeFileSync(path.join(folder, 'writer.cjs'), WRITER);
  const { stdout } = runOnMachines(folder, [SCRIPT, SERVICE], { count: 1, limitMs: LIMIT_MS });
  expect(stdout).toContain('\nR\nS\n1\n');
});

const CLUSTER = `
  ${blocksOf('deployment', 'unpack').join('')}
  ${blocksOf('deployment', '')
    .join('')
    .replace(/^npm .*/, '')}
  installs() { host=10.0.0.$1; shift; scp -rp synod-cluster/$host $host: && ssh $host sudo sh $host/install.sh "$@"; }
  # fails PATTERN ID
  fails() {
    if installs $2 2> failure; then exit 1; fi
    cat failure
    grep -q "$1" failure
  }
  edit() { sed -i "$1" synod-cluster/10.*/config.json; }
  pids() { for id; do main_pid 10.0.0.$id synod; done; }
  eventually synod health

  # A port is taken. What "init" prints stops at the first machine.
  on 10.0.0.1 systemd-run systemd-socket-activate --listen 127.0.0.1:7700 --accept true
  edit 's/"listen": {/& "probe": { "port": 7700, "host": "127.0.0.1" },/'
  synod init --renew certificates | grep '^  scp' > printed
  on 10.0.0.1 'cksum /etc/synod/*.* /etc/synod/admin-token' > files
  pids 2 3 > others
  if sh printed 2> failure; then exit 1; fi
  cat failure
  grep 7700 failure
  grep 'the change was undone' failure
  on 10.0.0.1 'cksum /etc/synod/*.* /etc/synod/admin-token' | diff files -
  pids 2 3 | diff others -
  eventually synod health
  edit 's/ "probe": .*//'

  # The replica starts, but its peers cannot reach it.
  edit 's/"port": 7601/"port": 7611/'
  fails 'the change was undone' 2
  grep 'not ready' failure
  eventually synod health
  edit 's/"port": 7611/"port": 7601/'

  # With a replica down, certificates are renewed, but only force restarts another one.
  on 10.0.0.3 systemctl stop synod
  pids 1 > first
  installs 1
  edit s/info/debug/
  fails 'the majority needs this replica while replica 3 is down' 1
  pids 1 | diff first -
  on 10.0.0.1 grep info /etc/synod/config.json
  installs 1 --force
  # Without a majority, a restart costs nothing.
  on 10.0.0.1 systemctl stop synod
  eventually sh -c '! curl -fsk https://10.0.0.2:7600/readyz'
  installs 2
  installs 3
  installs 1
  eventually synod health

  # A restart waits until every machine has the new secret.
  synod init --renew secret
  edit s/debug/info/
  fails 'the new secret is in force' 1
  fails 'still use the previous secret' 1
  for id in 2 3; do fails 'the new secret is in force' $id; done
  installs 1
  synod get web/greeting`;

test('neither a setting that cannot start nor a restart at a bad time stops a cluster', ({
  skip,
}) => {
  const why = whyNoMachines() ?? whyNoStandalone();
  skip(why !== undefined, why);
  const { stdout } = runOnMachines(temporaryFolder(), [CLUSTER], { count: 3, limitMs: 580_000 });
  expect(stdout).toMatch(/\nhello$/);
});

const EDITED = `
  installs() { scp -rp synod-cluster/10.0.0.1 10.0.0.1: && ssh 10.0.0.1 sudo sh 10.0.0.1/install.sh "$@"; }
  files() { on 10.0.0.1 'find /etc/synod -type f -exec cksum {} +; ls /opt/synod'; }
  refuses() {
    files > before
    if installs "$@" 2> failure; then exit 1; fi
    grep 'was edited on this machine' failure
    files | diff before -
  }
  edit_there() { on 10.0.0.1 "sed -i $1 /etc/synod/config.json; systemctl reload synod"; }
  own=synod-cluster/10.0.0.1/config.json
  ${blocksOf('deployment', 'unpack').join('')}
  synod init 10.0.0.1
  scp ${FILE} 10.0.0.1:
  installs ${FILE}

  edit_there s/info/warn/
  refuses ${FILE}
  grep '"warn"' failure
  sed -i s/info/debug/ $own
  refuses
  on 10.0.0.1 cat /etc/synod/config.json > $own
  installs
  # A change that was undone is no edit.
  sed -i s/warn/error/ $own
  sed -i s/--config/--wrong/ synod-cluster/10.0.0.1/synod.service
  installs 2>&1 | grep 'the change was undone'
  sed -i s/--wrong/--config/ synod-cluster/10.0.0.1/synod.service
  sed -i s/error/info/ $own
  installs

  # The script of 0.8.0 kept no record.
  on 10.0.0.1 rm /etc/synod/installed-config
  edit_there s/info/warn/
  refuses
  installs --force
  on 10.0.0.1 rm /etc/synod/installed-config
  sed -i s/info/debug/ $own
  installs
  on 10.0.0.1 grep -o debug /etc/synod/config.json`;

test('an edit of the installed configuration is not overwritten', ({ skip }) => {
  const why = whyNoMachines() ?? whyNoStandalone();
  skip(why !== undefined, why);
  const { stdout } = runOnMachines(temporaryFolder(), [EDITED], { count: 1, limitMs: LIMIT_MS });
  expect(stdout).toMatch(/\ndebug\n$/);
});
