import { expect, test, vi } from 'vitest';
import { bytes, servePort } from './served-port.ts';

test('MemberList has the URLs that the members tell; they are changed elsewhere', async () => {
  const { ask } = await servePort();
  const { members } = await ask('MemberList', { linearizable: true });
  expect(members).toMatchObject(
    [1, 2, 3].map((ID) => ({
      ID,
      name: `replica-${ID}`,
      clientURLs: [`http://etcd-${ID}`],
      isLearner: false,
    })),
  );
  await expect(ask('MemberAdd', {})).rejects.toThrow(/^12 .*\/v1\/cluster\/members/);
});

test('MoveLeader works on a follower, and the term grows', async () => {
  const { ask, cluster, id } = await servePort();
  const before = await ask('Status', {});
  expect(before).toMatchObject({ version: '3.5.30', leader: cluster.leader, errors: [] });
  await expect(ask('MoveLeader', { targetID: 9 })).rejects.toThrow(
    '9 etcdserver: bad leader transferee',
  );
  await ask('MoveLeader', { targetID: id });
  const after = await ask('Status', {});
  expect(after.leader).toBe(id);
  expect(after.raftTerm).toBeGreaterThan(before.raftTerm);
});

test.each([
  [{ role: 'suspect' }, 'may have lost votes'],
  [{ chosenUpTo: 99 }, 'needs a snapshot'],
])('MoveLeader refuses a successor with %j, which would not campaign', async (state, reason) => {
  const { ask, cluster, id } = await servePort();
  const { followers, leader } = cluster;
  const targetID = followers.find((other) => other !== id);
  cluster.runMs(1000);
  const status = cluster.host(id).status();
  const members = status.members.map((member) =>
    Object.assign({}, member, { floor: 100, chosenUpTo: 200 }, member.id === targetID && state),
  );
  vi.spyOn(cluster.host(id), 'status').mockReturnValue({ ...status, members });
  await expect(ask('MoveLeader', { targetID })).rejects.toThrow(
    `9 etcdserver: bad leader transferee: replica ${targetID} ${reason}`,
  );
  expect(cluster.leader).toBe(leader);
});

test('the term of a replica without a leader stays that of its last one', async () => {
  const { ask, cluster, isolate } = await servePort();
  const { raftTerm } = await ask('Status', {});
  isolate();
  cluster.runMs(3000);
  expect(await ask('Status', {})).toMatchObject({
    raftTerm,
    leader: 0,
    errors: ['etcdserver: no leader'],
  });
});

test('HashKV depends on the keys at a revision', async () => {
  const { ask, put } = await servePort();
  // HashKV reads locally. A linearizable read waits until this member has applied the put.
  const putAndApply = async (): Promise<void> => {
    await put('a');
    await ask('Range', { key: bytes('a') });
  };
  await putAndApply();
  const first = await ask('HashKV', {});
  await putAndApply();
  expect((await ask('HashKV', {})).hash).not.toBe(first.hash);
  expect(await ask('HashKV', { revision: 2 })).toMatchObject({
    hash: first.hash,
    hash_revision: 2,
  });
});

test('an alarm names the member whose disk is full', async () => {
  const { ask, cluster, id } = await servePort();
  expect((await ask('Alarm', {})).alarms).toEqual([]);
  cluster.replica(id).diskSpace.fill(Infinity);
  expect((await ask('Alarm', {})).alarms).toMatchObject([{ memberID: id, alarm: 1 }]);
});
