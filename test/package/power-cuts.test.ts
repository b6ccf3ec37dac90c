/**
 * Cuts the power at each step of install.sh. The script is paused after each command that changes
 * something, and the disk is copied as a power cut would leave it. Each copy that differs is booted.
 */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { LAST_RELEASE } from '../released/releases.ts';
import { runOnMachines, whyNoMachines } from '../support/machines.ts';
import { STANDALONE, VERSION, whyNoStandalone } from '../support/packed-release.ts';
import { buildRelease, whyNoRelease } from '../support/released-build.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const LIMIT_MS = 580_000;

const PAUSING = `#!/bin/sh
PATH=\${PATH#*:} "\${0##*/}" "$@"
status=$?
echo "\${0##*/} $*" > /run/paused
read -r _ < /run/resumed
exit $status`;

/** To keep the disk small, the packed files have links to /mnt in place of Node and the bundles. */
const PACK = `
  export DISK_SIZE=3G
  mkdir -p mnt/new mnt/old mnt/pausing thin/${STANDALONE}/libexec
  for name in install ln mkdir mv rm sync systemctl tar touch useradd; do cp pausing mnt/pausing/$name; done
  tar -xzf ${STANDALONE}.tar.gz --strip-components=1 -C mnt/new
  for part in config dist node_modules; do mount --bind -o X-mount.mkdir "$released/$part" mnt/old/$part; done
  cp "$released/package.json" mnt/old
  ln -s /mnt/new/libexec/node thin/${STANDALONE}/libexec
  for age in old new; do
    cp -r mnt/new/bin mnt/$age/config thin/${STANDALONE}
    ln -sfn /mnt/$age/dist thin/${STANDALONE}/dist
    tar -czf $age.tar.gz -C thin ${STANDALONE}
  done`;

const CUTS = `
  disk=machines/10.0.0.1/disk
  install='sh 10.0.0.1/install.sh new.tar.gz'
  request() {
    curl -fsS --retry 20 --retry-delay 1 --retry-connrefused --cacert synod-cluster/operator/ca.crt \\
      -H "Authorization: Bearer $(cat synod-cluster/operator/admin-token)" "$@" https://10.0.0.1:7600/v1/kv/kept
  }
  # What a boot would find on a copy of the disk.
  state_of() {
    mount -o loop,X-mount.mkdir $1 looked-at
    (cd looked-at/changes; cksum etc/passwd 2> /dev/null || true
      find etc/synod etc/systemd/system opt/synod/current usr/local/bin \\
        \\( -name '*.new' -o -name '*pending' -o -name .working -o -name copied-secrets -o -name 'installed-*' -o -name room -o -name old -o -name new \\) -prune \\
        -o -type l -printf '%p %l\\n' -o -type f -exec cksum {} + 2> /dev/null | sort)
    umount looked-at
  }
  copy_at_each_step() {
    scp -rp synod-cluster/10.0.0.1 new.tar.gz 10.0.0.1:
    on 10.0.0.1 mkfifo /run/paused /run/resumed
    run=/proc/$(machine pid 10.0.0.1)/root/run
    on 10.0.0.1 "PATH=/mnt/pausing:\\$PATH $install || echo failed > /run/failed; echo end > /run/paused" &
    mkdir copies
    for count in $(seq -w 999); do
      read -r step < $run/paused
      [ "$step" != end ] || break
      machine commit 10.0.0.1
      cp --sparse=always $disk copy
      state_of copy > state
      cmp -s state last-state || { mv state last-state; mv copy copies/$count; echo "$step" > step-$count; }
      echo > $run/resumed
    done
    [ ! -e $run/failed ]
    machine cut 10.0.0.1
    mv $disk copies/end; echo 'the end' > step-end
  }
  completes() {
    on 10.0.0.1 $install | grep 'runs Synod ${VERSION}'
    for name in config.json secret admin-token ca.crt replica.crt replica.key; do
      echo "cmp 10.0.0.1/$name /etc/synod/$name; [ ! -L /etc/synod/$name ]"
    done | on 10.0.0.1 sh -e
    on 10.0.0.1 'cmp /mnt/new/config/synod.service /etc/systemd/system/synod.service; systemctl is-enabled synod'
  }
  # for_each_copy CHECK
  for_each_copy() {
    for copy in copies/*; do
      echo "power cut after: $(cat step-\${copy#*/})"
      mv $copy $disk
      machine boot 10.0.0.1
      $1
      machine cut 10.0.0.1
    done
  }`;

const INSTALL = `
  mnt/new/bin/synod init 10.0.0.1
  machine boot 10.0.0.1
  copy_at_each_step
  starts_or_is_absent() {
    if [ $copy = copies/end ] || on 10.0.0.1 systemctl is-enabled --quiet synod; then request -X PUT -d early; fi
    completes
    request -X PUT -d value
  }
  for_each_copy starts_or_is_absent`;

/** The version, the unit, a setting, the certificate and its key all change. */
const UPGRADE = `
  old_synod() { mnt/new/libexec/node mnt/old/dist/cli/synod.cjs "$@"; }
  old_synod init 10.0.0.1
  machine boot 10.0.0.1
  scp -rp synod-cluster/10.0.0.1 old.tar.gz 10.0.0.1:
  ssh 10.0.0.1 sudo sh 10.0.0.1/install.sh old.tar.gz
  request -X PUT -d value
  on 10.0.0.1 sync -f /etc
  mnt/new/bin/synod init --renew certificates
  sed -i 's/"info"/"debug"/' synod-cluster/10.0.0.1/config.json
  copy_at_each_step
  starts() {
    [ "$(request)" = value ]
    # Going back by the link leaves the new unit in place.
    [ $copy != copies/end ] || on 10.0.0.1 'old=$(find /opt/synod -lname /mnt/old/dist)
      ln -sfn \${old%/dist} /opt/synod/current; systemctl restart synod; synod version' | grep -Fx ${LAST_RELEASE.version}
    completes
    [ "$(request)" = value ]
  }
  for_each_copy starts`;

test.for([
  { what: 'a first install', script: INSTALL, step: 'mv -T /etc/systemd/system/synod.service.new' },
  { what: 'an upgrade', script: UPGRADE, step: 'mv -T /etc/synod/replica.key.new' },
])(
  'after a power cut at any step of $what, the machine starts and the script completes',
  ({ script, step }, { skip }) => {
    const why = whyNoMachines() ?? whyNoStandalone() ?? whyNoRelease(LAST_RELEASE.commit);
    skip(why !== undefined, why);
    const folder = temporaryFolder();
    writeFileSync(path.join(folder, 'pausing'), PAUSING, { mode: 0o755 });
    const released = `released='${buildRelease(LAST_RELEASE.commit).folder}'`;
    const options = { count: 0, limitMs: LIMIT_MS, hasNode: false };
    const { stdout } = runOnMachines(folder, [released, PACK, CUTS, script], options);
    expect(stdout).toContain(`power cut after: ${step}`);
  },
);
