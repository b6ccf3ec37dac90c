/** install.sh on a bad day, with a cluster of one replica. */
import { expect, test } from 'vitest';
import { blocksOf, runOnMachines, whyNoMachines } from '../support/machines.ts';
import { STANDALONE, whyNoStandalone } from '../support/packed-release.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const LIMIT_MS = 300_000;
const FILE = `${STANDALONE}.tar.gz`;

const SCRIPT = `
  on() { ssh 10.0.0.1 "$@"; }
  installs() { on sudo sh 10.0.0.1/install.sh "$@"; }
  # fails PATTERN ARGUMENT...
  fails() {
    pattern=$1; shift
    if installs "$@" 2> failure; then exit 1; fi
    cat failure
    grep -q "$pattern" failure
  }
  release_of() { readlink /proc/$(cat home/10.0.0.1/$1.pid)/exe | grep -o 'release-[^/]*'; }
  ${blocksOf('deployment', 'unpack').join('')}
  synod init 10.0.0.1
  scp -rp synod-cluster/10.0.0.1 ${FILE} 10.0.0.1:

  installs ${FILE} &
  eventually on test -d /opt/synod
  fails 'another install.sh is running' ${FILE}
  wait $!
  eventually synod health
  ${blocksOf('backup', 'archive')
    .join('')
    .replaceAll(/^.*age-keygen.*\n/gm, '')}
  env root=R self=S a.b=1 synod lock job -- printenv root self a.b

  first=$(release_of synod)
  on 'echo SYNOD_LOG_LEVEL=loud > /etc/synod/replica.env'
  fails 'nothing was changed' ${FILE}
  grep SYNOD_LOG_LEVEL failure
  [ "$(release_of synod)" = "$first" ]
  printf '# SYNOD_LOG_LEVEL=loud\\nSYNOD_LOG_LEVEL="debug"\\n' | on 'cat > /etc/synod/replica.env'

  # The check cannot know that this unit does not start.
  on sed -i s/--config/--wrong/ 10.0.0.1/synod.service
  fails "go back.*$first" ${FILE}
  on sed -i s/--wrong/--config/ 10.0.0.1/synod.service
  installs
  [ "$(release_of synod)" != "$first" ]
  [ "$(eventually release_of synod-backup)" = "$(release_of synod)" ]`;

test('two installs at once, a wrong variable and a failed start leave a working machine', ({
  skip,
}) => {
  const why = whyNoMachines() ?? whyNoStandalone();
  skip(why !== undefined, why);
  expect(runOnMachines(temporaryFolder(), [SCRIPT], LIMIT_MS).stdout).toContain('\nR\nS\n1\n');
});
