/** A change of the members needs quorums that can vote now, whoever began it. */
import { assert, describe, expect, test } from 'vitest';
import { DEFAULT_CORE_LIMITS } from '../../../src/paxos/core-limits.ts';
import type { MembershipOutcome } from '../../../src/transport/membership-request.ts';
import type { SimulatedReplica } from '../../harness/simulator/replica/simulated-replica.ts';
import { CalmWorld, memberOf, Pending, put } from '../calm-world.ts';
import { misreport } from './misreported-members.ts';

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

/** Begins a roll call at the leader that waits until its time is up. */
function callRoll(world: CalmWorld, withinMs = Infinity) {
  const { replica } = world.host(world.leader);
  const role = replica?.core.role;
  assert(replica !== undefined && role?.name === 'leader');
  const { rollCalls } = replica.health;
  const voted = new Pending<ReadonlySet<number> | undefined>();
  const deadlineAtMs = world.replica(world.leader).clock.nowMs() + withinMs;
  rollCalls.start({ role, deadlineAtMs, isEnough: () => false, done: (ids) => voted.settle(ids) });
  const vote = { type: 'accepted', epoch: 1, ballot: role.ballot, slot: role.nextSlot } as const;
  return { rollCalls, vote, voted };
}

describe('a roll call', () => {
  test('counts only votes for what this leader has proposed since it began', () => {
    const world = new CalmWorld(3).start();
    const { leader } = world;
    const [dead = 0, other = 0] = world.followers;
    expectWrites(world);
    world.runMs(100);
    world.replica(dead).crash();
    const { rollCalls, vote, voted } = callRoll(world);
    rollCalls.hear(dead, { ...vote, slot: vote.slot - 1 });
    rollCalls.hear(dead, { ...vote, ballot: { ...vote.ballot, round: vote.ballot.round - 1 } });
    expect(world.answered(voted)).toEqual([new Set([leader, other])]);
  });

  test('does not count a voter whose last vote is for a slot that is still open', () => {
    const world = new CalmWorld(5).start();
    const { leader } = world;
    const [dead = 0, ...others] = world.followers;
    world.network.cut(others.map((id) => [id, leader]));
    const written = world.write(leader, put('a'));
    world.runMs(20);
    world.replica(dead).crash();
    expect(written.answers).toEqual([]);
    const { voted } = callRoll(world);
    world.network.cut([]);
    expect(world.answered(voted)).toEqual([new Set([leader, ...others])]);
  });

  test('needs only one slot, and ends at the deadline of its request', () => {
    const world = new CalmWorld(3).start();
    const { voted } = callRoll(world, 100);
    world.runMs(150);
    expect(voted.answers).toEqual([new Set([1, 2, 3])]);
  });

  test('asks a member again that has missed the first proposal', () => {
    const world = new CalmWorld(3).start();
    world.network.cut([[world.leader, world.followers[0] ?? 0]]);
    const { voted } = callRoll(world, 1_000);
    world.runMs(50);
    world.network.cut([]);
    expect(world.answered(voted)).toEqual([new Set([1, 2, 3])]);
  });

  test('has no result once its leader has been replaced', () => {
    const world = new CalmWorld(3).start();
    const { voted } = callRoll(world);
    world.runMs(50);
    world.host(world.leader).transferLeadership(world.followers[0] ?? 0, () => undefined);
    world.until(() => voted.answers.length > 0, 'result', 1_000);
    expect(voted.answers).toEqual([undefined]);
  });
});

test('a member that accepts proposals does not get a vote while it lacks older slots', () => {
  const { reader, world } = withReader(3);
  misreport(world, reader, () => ({ chosenUpTo: 1 }));
  expect(world.order({ type: 'promote', id: reader }).type).toBe('refused');
});

test('a roll call waits for a new voter, even if the quorums could do without it', () => {
  const world = new CalmWorld(3, {}, 1).start();
  world.add(4, 'nonVoting');
  world.untilReady([4]);
  world.runMs(2_000);
  world.replica(4).hangDisk(150);
  expect(world.order({ type: 'promote', id: 4 })).toMatchObject({ type: 'changed' });
});

test('a voter that moves is excused from the roll call only if the leader cannot reach it', () => {
  const world = new CalmWorld(5, {}, 0, undefined, { quorums: { phase1: 4, phase2: 2 } }).start();
  const [moving = 0, dead = 0] = world.followers;
  world.replica(dead).crash();
  world.runMs(2_000);
  world.replica(moving).hangDisk(Infinity);
  const address = { peerUrl: memberOf(moving).peerUrl, clientUrl: 'http://moved:7600' };
  expect(world.order({ type: 'move', id: moving, address }).type).toBe('refused');
});

test('the report of a change does not count on a voter whose disk is known to hang', () => {
  const world = new CalmWorld(5).start();
  const [hung = 0] = world.followers;
  world.replica(hung).hangDisk(Infinity);
  expectWrites(world);
  world.runMs(6_000);
  const reachable = [1, 2, 3, 4, 5].filter((id) => id !== hung);
  expect(world.order({ type: 'priority', id: world.leader, priority: 1 })).toMatchObject({
    report: { before: { reachable }, after: { reachable } },
  });
});

test('no roll call delays a refusal if the voters for an election do not hear the leader', () => {
  const world = new CalmWorld(5, {}, 0, undefined, { quorums: { phase1: 4, phase2: 2 } }).start();
  const deaf = world.followers.slice(0, 2);
  world.network.cut(deaf.flatMap((to) => world.replicas.map(({ id }) => [id, to] as const)));
  world.runMs(2_000);
  const sinceMs = world.time.nowMs();
  expect(world.order({ type: 'priority', id: world.leader, priority: 1 }).type).toBe('refused');
  expect(world.time.nowMs() - sinceMs).toBeLessThan(100);
});
