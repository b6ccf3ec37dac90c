/** A replica joins, gets a vote, and leaves again, all with the command. */
import { expect, test } from 'vitest';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { layOutCluster } from '../support/cluster.ts';
import { SynodCommand } from '../processes/synod-command.ts';

const LIMIT_MS = 60_000;

test('members adds, promotes and removes a replica, and explains other changes', async () => {
  const cluster = await layOutCluster({ replicas: 4, founders: 2 });
  await cluster.startOnly([1, 2]);
  const added = cluster.replica(3);
  const another = cluster.replica(4);
  added.start();
  another.start();
  const { clientUrl, peerUrl } = added.plan;
  const synod = new SynodCommand([cluster.replica(1).clientUrl]);
  const roleOf = async (id: string): Promise<string | undefined> => {
    const rows = (await synod.output('members')).split('\n').map((row) => row.split('\t'));
    return rows.find(([member]) => member === id)?.[1];
  };

  const add = ['members', 'add', '3', peerUrl, clientUrl, '--non-voting'];
  // It is refused until the new replica listens.
  await waitFor(async () => (await synod.run(add)).status === 0 || undefined, {
    what: 'replica 3 as a member',
    limitMs: LIMIT_MS,
  });
  expect(await roleOf('3')).toBe('non-voting');
  await waitFor(
    async () => (await synod.run(['members', 'promote', '3'])).status === 0 || undefined,
    { what: 'vote for replica 3', limitMs: LIMIT_MS },
  );
  await waitFor(async () => (await roleOf('3')) === 'follower' || undefined, {
    what: 'replica 3 as a voter',
    limitMs: LIMIT_MS,
  });
  for (const change of [
    ['move', '3', peerUrl, clientUrl.replace('127.0.0.1', 'localhost')],
    ['replace', '3', '4', another.plan.peerUrl, another.plan.clientUrl],
  ]) {
    const planned = await synod.run(['members', ...change, '--dry-run']);
    const stdout = expect.stringContaining('Nothing was changed.');
    expect({ change, ...planned }).toEqual({ change, status: 0, stderr: '', stdout });
  }
  expect(await synod.run(['members', 'remove', '3'])).toMatchObject({ status: 2 });
  expect(await synod.run(['members', 'remove', '3', '--yes'])).toMatchObject({
    status: 0,
    stdout: 'replica 3 was removed; voters: 1, 2\n',
  });
  expect(await roleOf('3')).toBeUndefined();
});
