/** Runs docs/guide/backup.md with the installed package, on a secured cluster and a real S3 server. */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import type { ItemJson } from '../../src/client/routes/kv.ts';
import { blocksOf, runOnMachines, whyNoMachines } from '../support/machines.ts';
import { S3_KEYS, WITHOUT_AGE, WITHOUT_S3 } from '../support/s3-server.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const KEYS = 101_000;
const LIMIT_MS = 580_000;

/** Writes new keys until the file `stop` appears, and prints each one that is acknowledged. */
const WRITER = `
  const { existsSync, readFileSync } = require('node:fs');
  const { connect } = require('synod/client');
  const read = (name) => readFileSync('synod-cluster/operator/' + name, 'utf8');
  const urls = [1, 2, 3].map((id) => 'https://10.0.0.' + id + ':7600');
  const store = connect(urls, { ca: read('ca.crt'), token: read('admin-token'), timeoutMs: 60000 });
  [1, 2, 3, 4].forEach(async (client) => {
    for (let at = 0; !existsSync('stop'); at += 1) {
      const [key, value] = ['load/' + client + '/' + at, String(Math.random())];
      console.log(JSON.stringify({ key, value, revision: (await store.put(key, value)).revision }));
      await new Promise((done) => setTimeout(done, 40));
    }
  });`;

/** The page's commands, with this run's revisions in place of its examples. */
function page(label: string): string {
  const [block = expect.unreachable(label)] = blocksOf('backup', label);
  return block
    .replaceAll('4711', '$deleted')
    .replaceAll('4710', '$((deleted - 1))')
    .replace('10m', '1s');
}

const SCRIPT = `
  export ${Object.entries(S3_KEYS)
    .map((pair) => pair.join('='))
    .join(' ')}
  export AWS_ENDPOINT_URL=http://10.0.0.254:9000
  mkdir -p s3/backups
  rclone serve s3 --addr 10.0.0.254:9000 --auth-key ${Object.values(S3_KEYS).join()} s3 > s3.log 2>&1 &
  on 10.0.0.1 'sed -i "s/^USERGROUPS_ENAB.*/USERGROUPS_ENAB no/" /etc/login.defs'
  ssh 10.0.0.2 sudo groupadd --system synod
  ssh 10.0.0.3 sudo useradd --system --no-user-group synod
  ${blocksOf('deployment', '').join('')}
  ${page('archive')}
  eventually logged 10.0.0.1 synod-backup 'new base'
  ${page('single')}
  scp synod-*.tgz 10.0.0.1:
  ssh 10.0.0.1 sudo sh 10.0.0.1/install.sh synod-*.tgz | grep 'Restarting the backup service'
  synod access add late --read keys:web/ --output late.token

  NODE_PATH=global/lib/node_modules node writer.cjs > acknowledged.ndjson & writer=$!
  synod import many.ndjson
  (while [ ! -e stop ]; do synod leader transfer || true; sleep 1; done) > transfers.log 2>&1 & transfers=$!
  deleted=$(synod del --prefix many/ --yes 2>&1 | sed -n 's/^To undo this:  synod undo //p' | cut -d' ' -f1)
  echo "$deleted" > deleted
  [ "$(synod ls many/ --count)" = 0 ]
  leader=10.0.0.$(synod members | awk '$2 == "leader" { id = $1 } END { print id ? id : 1 }')
  on $leader systemctl kill --signal KILL synod
  { ${page('undo')} } > undo.log
  touch stop; wait $writer $transfers
  synod put web/greeting wrong
  ${page('rollback')}
  ${page('read')}
  synod export --revision $((deleted - 1)) > seen-before.ndjson
  synod export > seen-latest.ndjson
  synod health | grep '^ok.backup'
  ${page('verify')}
  age -d -i backup.key s3/backups/prod/*/bases/* | synod backup verify -

  on 10.0.0.1 systemctl stop synod-backup
  for host in $HOSTS; do on $host 'systemctl stop synod; rm -r /var/lib/synod/replica'; done
  { ${page('restore')} } > restore.log
  grep 'Restarting the backup service' restore.log
  eventually synod health
  synod export > restored-latest.ndjson
  [ "$(synod get web/greeting --token-file late.token)" = hello ]

  if synod init --restore today.backup 10.0.0.1 10.0.0.2 10.0.0.4 2> refused.log; then exit 1; fi
  grep 'ssh 10.0.0.3 sudo systemctl disable' refused.log
  ${page('restore').replace('backup.key', 'backup.key --to $((deleted - 1))')}
  eventually synod health
  synod export > restored-before.ndjson
  synod put after-the-restore 1
  ssh 10.0.0.1 sudo sh 10.0.0.1/install.sh --restore | grep 'already installed'
  on 10.0.0.1 'head -n 1 /etc/synod/founded/config.id | grep -qf - /var/lib/synod/replica/genesis.json'
  on 10.0.0.1 'tail -n +2 /etc/synod/founded/config.id | grep -qf - /var/lib/synod/replica-before-*/genesis.json'
  synod export > seen-moved.ndjson

  for id in 1 2 3; do
    nsenter --net=machines/10.0.0.$id/network sh -c "ip address flush eth0; ip address add 10.0.0.1$id/24 dev eth0"
    ln -s 10.0.0.$id machines/10.0.0.1$id
  done
  on 10.0.0.11 'sed -i.kept "s/10.0.0.[23]/&0/" /etc/synod/config.json; systemctl restart --no-block synod'
  eventually logged 10.0.0.1 synod 'in the configuration is ignored'
  on 10.0.0.11 mv /etc/synod/config.json.kept /etc/synod/config.json
  ${page('moved')}
  eventually synod health
  synod export > restored-moved.ndjson`;

test('the guide undoes a delete of 101,000 keys, and restores the cluster to two moments and to new addresses', ({
  skip,
}) => {
  const why = whyNoMachines();
  skip(why !== undefined, why);
  skip(...WITHOUT_S3);
  skip(...WITHOUT_AGE);
  const folder = temporaryFolder();
  const read = (name: string): string => readFileSync(path.join(folder, name), 'utf8');
  const itemsOf = (name: string, prefix: string): ItemJson[] =>
    read(`${name}.ndjson`)
      .split('\n')
      .filter((line) => line.startsWith(`{"key":"${prefix}`))
      .map((line) => JSON.parse(line));
  const many = Array.from({ length: KEYS }, (_, at) =>
    JSON.stringify({ key: `many/${at}`, value: `${at}` }),
  );
  writeFileSync(path.join(folder, 'many.ndjson'), many.join('\n'));
  writeFileSync(path.join(folder, 'writer.cjs'), WRITER);
  runOnMachines(folder, [SCRIPT], { count: 3, limitMs: LIMIT_MS, hasNode: true });

  expect(read('undo.log').slice(-200)).toContain('ok\t101,000 restored\t0 deleted');
  expect(read('transfers.log').match(/leads/g)?.length).toBeGreaterThan(1);
  const acknowledged = itemsOf('acknowledged', 'load/');
  const before = acknowledged.filter(({ revision }) => revision < Number(read('deleted')));
  expect(Math.min(before.length, acknowledged.length - before.length)).toBeGreaterThan(10);
  for (const [moment, writes] of Object.entries({ latest: acknowledged, before, moved: before })) {
    const restored = `restored-${moment}`;
    expect([moment, read(`${restored}.ndjson`) === read(`seen-${moment}.ndjson`)]).toEqual([
      moment,
      true,
    ]);
    expect(
      itemsOf(restored, 'many/').filter(({ key, value }) => key === `many/${value}`).length,
    ).toBe(KEYS);
    expect(itemsOf(restored, 'load/').toSorted(byRevision)).toMatchObject(
      writes.toSorted(byRevision),
    );
  }
});

function byRevision(one: ItemJson, other: ItemJson): number {
  return one.revision - other.revision;
}
