/** The standalone file: on a Debian without Node, and in place of an installation by npm. */
import { spawnSync } from 'node:child_process';
import { cpSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { inspectNode } from '../../scripts/package/standalone-file.ts';
import { LAST_RELEASE } from '../released/releases.ts';
import { blocksOf, runOnMachines, whyNoMachines } from '../support/machines.ts';
import {
  NPM_FILE,
  NPM_ONLY_RELEASE,
  packedRelease,
  STANDALONE,
  VERSION,
  whyNoStandalone,
} from '../support/packed-release.ts';
import { whyNoRelease } from '../support/released-build.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const LIMIT_MS = 580_000;
const FILE = `${STANDALONE}.tar.gz`;
const OLD_FILE = 'synod-0.6.0.tgz';
/** The last release that upgrades a cluster of 0.6.0 while it serves. */
const BRIDGE = { commit: '587d6594', version: '0.8.0' };

/** Without an archive, the service takes hourly backups. */
const BACKUP_SERVICE = blocksOf('backup', 'archive')
  .join('')
  .replaceAll(/^.*age-keygen.*\n/gm, '');

/** `refused FILE PATTERN`: install.sh on 10.0.0.1 fails with that message, and changes nothing. */
const REFUSED = `
  state() {
    on 10.0.0.1 'ls -l /opt/synod /usr/local/bin || true; cksum /etc/synod/* || true' 2>&1
    on 10.0.0.1 systemctl show -p MainPID synod
  }
  refused() {
    state > before
    scp "$1" 10.0.0.1:
    if ssh 10.0.0.1 sudo sh 10.0.0.1/install.sh "$1" 2> refusal; then exit 1; fi
    cat refusal
    grep -q "$2" refusal
    state | diff before -
  }`;

/** The operator's commands, in a Debian without Node too. */
const ON_DEBIAN = `
  ${REFUSED}
  ${blocksOf('deployment', 'unpack').join('')}
  if command -v node || command -v npm; then exit 1; fi
  ${blocksOf('deployment', '')
    .join('')
    .replace(/^npm .*/, '')}
  ${BACKUP_SERVICE}
  [ "$(synod lock job -- printenv PATH)" = "$PATH" ]
  grep -q '^Node.js is licensed' ${STANDALONE}/libexec/LICENSE

  refused ${NPM_FILE} 'Node and npm are missing.*has its own Node'
  head -c 5000000 ${FILE} > cut.tar.gz
  refused cut.tar.gz 'is truncated.*copy it again'
  tar -czf other.tar.gz web.token
  refused other.tar.gz 'does not contain Synod.*npm run package'
  tar -czf foreign.tar.gz --transform s/${process.arch}/s390x/ ${STANDALONE}/bin
  refused foreign.tar.gz 'is for s390x.*give the file for linux-${process.arch}'
  mkdir -p fake/${STANDALONE}/libexec
  echo 'echo libatomic.so.1: cannot open shared object file >&2; exit 127' > fake/${STANDALONE}/libexec/node
  tar -czf atomic.tar.gz --mode=755 -C fake ${STANDALONE}
  refused atomic.tar.gz 'needs libatomic.*apt-get install libatomic1'
  ssh 10.0.0.1 sed -i s/dataDir/dataDri/ 10.0.0.1/config.json
  refused ${FILE} 'config.json failed, so nothing was changed'
  grep dataDri refusal

  synod init --renew certificates
  scp -rp synod-cluster/10.0.0.1 10.0.0.1:
  ssh 10.0.0.1 sudo sh 10.0.0.1/install.sh
  synod status
  synod get web/greeting`;

test("a minimal Debian without Node runs the guide's cluster, and bad files change nothing", ({
  skip,
}) => {
  const why = whyNoMachines() ?? whyNoStandalone();
  skip(why !== undefined, why);
  const folder = temporaryFolder();
  writeFileSync(path.join(folder, 'operator.sh'), ON_DEBIAN);
  const script = `
    mkdir operator changes work
    mount -t overlay overlay operator -o "xino=on,lowerdir=$SYSTEM_ROOT,upperdir=changes,workdir=work"
    for place in /dev /proc "$FOLDER"; do mount --bind -o X-mount.mkdir $place operator$place; done
    chroot operator sh -euxc 'cd "$FOLDER"; PATH=$FOLDER/bin:/usr/sbin:/usr/bin; . ./operator.sh'
    eventually logged 10.0.0.1 synod-backup verified >&2`;
  const { output, stdout } = runOnMachines(folder, [script], { count: 3, limitMs: LIMIT_MS });
  expect(output).toContain('3 of 3 voters answer');
  expect(stdout).toMatch(/\nhello$/);
});

/** `synod` is the command of 0.6.0, so the folders have its install.sh. */
const OLD_CLUSTER = `
  ${REFUSED}
  # runs ID UNIT VERSION NODE: what the service's process was started from.
  runs() {
    process=/proc/$(main_pid 10.0.0.$1 $2)
    on 10.0.0.$1 readlink $process/exe | grep -q "/$4$" &&
      [ "$(on 10.0.0.$1 $process/exe "$(on 10.0.0.$1 cat $process/cmdline | cut -d '' -f 2)" version)" = $3 ]
  }
  all_run() {
    for id in 1 2 3; do runs $id synod "$@"; done
    eventually runs 1 synod-backup "$@"
    eventually synod health
  }
  synod init 10.0.0.1 10.0.0.2 10.0.0.3
  # Where npm installs depends on the system.
  for place in 10.0.0.1/usr/local 10.0.0.2/usr 10.0.0.3/usr; do
    host=\${place%%/*}
    scp -rp synod-cluster/$host "$released/${OLD_FILE}" $host:
    tar -cC "$released/global" bin lib | on $host tar -xC /\${place#*/}
    ssh $host sudo sh $host/install.sh
  done
  eventually synod health
  ${BACKUP_SERVICE.replace('/opt/synod/current', '/usr/local/lib/node_modules/synod')}
  all_run 0.6.0 bin/node
  synod put before 1
  refused ${FILE} 'with the config/install.sh that is inside it'
  for host in $HOSTS; do
    tar -xzOf ${FILE} ${STANDALONE}/config/install.sh > synod-cluster/$host/install.sh
    scp -rp synod-cluster/$host ${FILE} $host:
  done
  refused ${FILE} 'runs at level 6'
  grep 'With a pause.*systemctl stop synod' refusal
  grep 'Without a pause.*0.9.0.*upgrade finish' refusal`;

const WITH_A_PAUSE = `
  # Without an answer, the level is not taken for granted.
  on 10.0.0.1 'sed -i.kept s/:7600/:7699/ /etc/synod/config.json'
  refused ${FILE} 'may be too old'
  on 10.0.0.1 mv /etc/synod/config.json.kept /etc/synod/config.json
  # It is not enough to stop this machine.
  ssh 10.0.0.1 sudo systemctl stop synod
  refused ${FILE} 'runs at level 6'

  ssh 10.0.0.2 sudo systemctl stop synod
  on 10.0.0.3 sync -f .
  machine cut 10.0.0.3
  timeout 60 ssh 10.0.0.1 sudo sh 10.0.0.1/install.sh ${FILE} 2> warning
  cat warning
  grep 'not ready: .*too old for a rolling upgrade' warning
  ssh 10.0.0.2 sudo sh 10.0.0.2/install.sh ${FILE}
  eventually synod put between 2

  machine boot 10.0.0.3
  ssh 10.0.0.3 sudo sh 10.0.0.3/install.sh ${FILE}
  all_run ${VERSION} libexec/node
  synod put after 3
  for key in before between after; do synod get $key; done`;

const WITHOUT_A_PAUSE = `
  # install_release FOLDER VERSION: that release's standalone file, with the Node of this one.
  install_release() {
    mkdir -p $2
    tar -xzf ${FILE} -C $2 ${STANDALONE}/bin ${STANDALONE}/libexec
    cp -r "$1"/global/lib/node_modules/synod/* $2/${STANDALONE}
    tar -czf $2.tar.gz -C $2 ${STANDALONE}
    for host in $HOSTS; do
      scp $2.tar.gz $host:
      ssh $host sudo sh $host/install.sh $2.tar.gz
    done
    all_run $2 libexec/node
  }
  use_script() {
    for host in $HOSTS; do
      cp "$1" synod-cluster/$host/install.sh
      scp -rp synod-cluster/$host $host:
    done
  }
  cp synod-cluster/10.0.0.1/install.sh new-install.sh
  use_script "$last/global/lib/node_modules/synod/config/install.sh"
  install_release "$bridge" ${BRIDGE.version}
  synod upgrade finish --yes
  install_release "$last" ${LAST_RELEASE.version}
  use_script new-install.sh
  refused ${FILE} 'runs at level 8'
  synod upgrade finish --yes

  ${blocksOf('upgrading', 'install').join('')}
  [ "$(synod version)" = ${VERSION} ]
  all_run ${VERSION} libexec/node
  for host in $HOSTS; do on $host 'grep -qf /etc/synod/founded/config.id /var/lib/synod/replica/genesis.json'; done
  tar -xzf ${FILE} ${STANDALONE}/config
  for unit in synod synod-backup; do
    on 10.0.0.1 cat /etc/systemd/system/$unit.service | cmp - ${STANDALONE}/config/$unit.service
  done
  ssh 10.0.0.2 sudo sh 10.0.0.2/install.sh | grep 'runs Synod ${VERSION}'
  synod put between 2
  scp ${NPM_FILE} 10.0.0.3:
  ssh 10.0.0.3 sudo sh 10.0.0.3/install.sh ${NPM_FILE}
  runs 3 synod ${VERSION} bin/node

  install_release "$last" ${LAST_RELEASE.version}
  [ "$(ssh 10.0.0.3 ls /opt/synod | grep -c release-)" = 2 ]
  synod put after 3
  for key in before between after; do synod get $key; done`;

test.for([
  { way: 'with a pause, though a machine is down', script: WITH_A_PAUSE },
  { way: 'by way of the last releases, and goes back to the last', script: WITHOUT_A_PAUSE },
])('a cluster from the npm file of 0.6.0 is refused, and upgraded $way', ({ script }, { skip }) => {
  const why =
    whyNoMachines() ??
    whyNoStandalone() ??
    whyNoRelease(NPM_ONLY_RELEASE) ??
    whyNoRelease(BRIDGE.commit) ??
    whyNoRelease(LAST_RELEASE.commit);
  skip(why !== undefined, why);
  const start = `released='${packedRelease(NPM_ONLY_RELEASE)}'; cp -a "$released/global" .
    bridge='${packedRelease(BRIDGE.commit)}'
    last='${packedRelease(LAST_RELEASE.commit)}'`;
  const options = { count: 3, limitMs: LIMIT_MS, hasNode: true };
  const { stdout } = runOnMachines(temporaryFolder(), [start, OLD_CLUSTER, script], options);
  expect(stdout).toMatch(/\n123$/);
});

/** A script that claims to be this version of Node, and to be the file `program`. */
function fakeNode(version: string, program: string): string {
  const file = path.join(temporaryFolder(), 'node');
  writeFileSync(file, `#!/bin/sh\necho ${version} x64 ${program}\n`, { mode: 0o755 });
  return file;
}

test('a named Node is refused if it does not run or is too old', () => {
  for (const [node, message] of [
    [temporaryFolder(), 'is not a Node that runs on this machine'],
    [fakeNode('20.9.0', 'node'), 'is Node 20.9.0, but Synod needs'],
  ] as const) {
    const args = ['dist/scripts/package.js', '--node', node];
    expect(spawnSync(process.execPath, args, { encoding: 'utf8' })).toMatchObject({
      status: 2,
      stderr: expect.stringContaining(message),
    });
  }
});

test('a Node is unfit if it needs other libraries, or has no licence', ({ skip }) => {
  skip(process.platform !== 'linux', 'only Linux makes the standalone file');
  const alone = path.join(temporaryFolder(), 'bin', 'node');
  cpSync('/bin/true', alone, { dereference: true });
  expect(['/bin/bash', alone].map((program) => inspectNode(fakeNode('26.0.0', program)))).toEqual([
    { type: 'unfit', why: expect.stringContaining('is not self-contained, as it needs lib') },
    { type: 'unfit', why: expect.stringContaining("lacks Node's LICENSE") },
  ]);
});
