/** A change of the members needs quorums that can vote now, whoever began it. */
import { describe, expect, test } from 'vitest';
import { DEFAULT_CORE_LIMITS } from '../../../src/paxos/core-limits.ts';
import type { MembershipOutcome } from '../../../src/transport/membership-request.ts';
import type { SimulatedReplica } from '../../harness/simulator/replica/simulated-replica.ts';
import { CalmWorld, Pending, put } from '../calm-world.ts';

/** A cluster that needs each of its running voters, and a member without a vote. */
function withReader(voters: number): { world: CalmWorld; reader: number } {
  const world = new CalmWorld(voters, {}, 1).start();
  const reader = voters + 1;
  world.add(reader, 'nonVoting');
  world.untilReady([reader]);
  if (voters > 1) world.replica(world.followers[0] ?? 0).crash();
  world.runMs(2_000);
  return { world, reader };
}

function expectWrites(world: CalmWorld): void {
  expect(world.answered(world.write(world.leader, put('a')))).toMatchObject([{ type: 'applied' }]);
}

describe.each<[string, (replica: SimulatedReplica) => void]>([
  ['has just frozen', (replica) => replica.pause(Infinity)],
  ['has an idle disk that hangs', (replica) => replica.hangDisk(Infinity)],
])('a member that %s', (_, strike) => {
  test.each([1, 3])('does not get a vote beside %i voters, until it is back', (voters) => {
    const { reader, world } = withReader(voters);
    strike(world.replica(reader));
    expect(world.order({ type: 'promote', id: reader }).type).toBe('refused');
    expectWrites(world);
    world.replica(reader).heal();
    world.runMs(5_000);
    expect(world.order({ type: 'promote', id: reader }).type).toBe('changed');
    expectWrites(world);
  });

  test('is refused by a dry run too', () => {
    const { reader, world } = withReader(3);
    strike(world.replica(reader));
    const outcome = new Pending<MembershipOutcome>();
    const order = { type: 'promote', id: reader } as const;
    world.host(world.leader).changeMembership(order, true, (one) => outcome.settle(one));
    expect(world.answered(outcome)).toMatchObject([{ type: 'refused' }]);
  });

  test('is not promoted by the leader itself', () => {
    const { reader, world } = withReader(1);
    strike(world.replica(reader));
    world.changeMembers((id) => (id === reader ? { role: 'joining' } : {}));
    world.runMs(10_000);
    expectWrites(world);
  });
});

test('a full disk stays a warning', () => {
  const { reader, world } = withReader(3);
  world.replica(reader).diskSpace.fill(60_000);
  world.runMs(1_000);
  const outcome = world.order({ type: 'promote', id: reader });
  const codes = outcome.type === 'changed' ? outcome.report.warningCodes : outcome;
  expect(codes).toContainEqual(expect.objectContaining({ code: 'quorum_disks_full' }));
});

function expectRejoin(world: CalmWorld, withinMs: number): void {
  const suspect = world.replica(world.followers[0] ?? 0);
  const putBackOldDisk = suspect.snapshotVolume();
  world.write(world.leader, put('lost'), withinMs);
  world.runMs(withinMs / 10);
  suspect.crash();
  putBackOldDisk();
  suspect.start();
  const isBack = (): boolean => {
    const { epoch, members } = world.replica(suspect.id).host?.status() ?? {};
    return epoch === 3 && members?.every(({ role }) => role === 'voter') === true;
  };
  world.until(isBack, 'rejoin', withinMs);
  expect(isBack()).toBe(true);
}

describe.each([{ openSlots: 1 }, { openBytes: 1 }])('with memory for one slot, %o', (room) => {
  const start = (): CalmWorld =>
    new CalmWorld(3, { core: { ...DEFAULT_CORE_LIMITS, retransmitTicks: 200, ...room } }).start();

  test('no write waits for a retransmission', () => {
    const world = start();
    const sinceMs = world.time.nowMs();
    for (let left = 20; left > 0; left -= 1) expectWrites(world);
    expect(world.time.nowMs() - sinceMs).toBeLessThan(1_000);
  });

  test('a suspect rejoins', () => expectRejoin(start(), 10_000));
});

test('a suspect rejoins over links that are slower than the usual roll call', () => {
  const world = new CalmWorld(3, { core: { ...DEFAULT_CORE_LIMITS, leaderTimeoutTicks: 1_000 } });
  world.network.calm([1, 2, 3]);
  world.network.lengthen([1, 2, 3], 3_000);
  for (const replica of world.replicas) replica.start();
  world.untilReady([1, 2, 3], 120_000);
  expectRejoin(world, 180_000);
});
