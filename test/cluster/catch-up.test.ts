/** What an operator sees while a real replica catches up. */
import { expect, test } from 'vitest';
import { SynodCommand } from '../processes/synod-command.ts';
import { isUnderWay, leftBehind, SMALL, untilStatus } from '../support/outdated-replica.ts';

test('synod status shows the progress of a snapshot, whichever replica it asks', async () => {
  const { cluster, load, victim } = await leftBehind({ ...SMALL, snapshotBytesPerSecond: 1_024 });
  await load.stop();
  victim.start();
  expect(await untilStatus(victim, 'a transfer', isUnderWay)).toMatchObject({ ready: false });
  const sentence = new RegExp(
    `Replica ${victim.id} is fetching a snapshot from replica \\d: [\\d.]+ \\w+ of about [\\d.]+ .B`,
  );
  for (const { clientUrl } of cluster.replicas) {
    const { stderr, stdout } = await new SynodCommand([clientUrl]).run(['status']);
    expect(stdout + stderr).toMatch(sentence);
  }
});
