import { expect, test } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { READY_LIMIT_MS } from '../harness/processes/replica-cluster.ts';
import { startCluster } from '../support/cluster.ts';
import { eventually } from '../support/until.ts';

test('a writer that fills the history raises a warning, which a compaction does not', async () => {
  const settings = { timing: { historyMs: 86_400_000 }, limits: { historyBytes: 2 ** 20 } };
  const replica = (await startCluster({ replicas: 1, settings })).replica(1);
  const client = connect(replica.clientUrl);
  const metric = async (name: string) =>
    Number(
      new RegExp(`^synod_history_${name} (.*)`, 'm').exec(await client.maintenance.metrics())?.[1],
    );
  const warning = async () =>
    (await client.cluster.status()).warningCodes?.find(({ code }) => code === 'history_limited');
  await client.put('mine', '1');
  await eventually(async () => (await metric('age_seconds')) > 0);
  expect(await metric('cut_short')).toBe(0);
  let revision = 0;
  await eventually(async () => {
    ({ revision } = await client.put('theirs', 'x'.repeat(200_000)));
    return (await warning()) !== undefined;
  });
  expect(await warning()).toMatchObject({ values: { setting: 'limits.historyBytes' } });
  await replica.stop();
  replica.start();
  await replica.becomeReady(READY_LIMIT_MS);
  expect(await metric('cut_short')).toBe(1);
  await client.kv.compact(revision);
  expect([await warning(), await metric('cut_short')]).toEqual([undefined, 0]);
});
