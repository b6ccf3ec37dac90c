/** A leader that can write keeps its role while no other could be elected. */
import { describe, expect, test } from 'vitest';
import { NEWEST_LEVEL } from '../../../src/paxos/cluster-level.ts';
import { STEADY_MS } from '../../../src/replica/membership/preferred-leader.ts';
import type { TransferOutcome } from '../../../src/replica/outcomes.ts';
import {
  NEW_VERSION,
  type SimulatedReplica,
} from '../../harness/simulator/replica/simulated-replica.ts';
import { RELEASED_VERSION } from '../../harness/simulator/replica/released-shapes.ts';
import { CalmWorld, memberOf, Pending, put } from '../calm-world.ts';

const REFUSED = { type: 'refused', reason: expect.stringContaining('the cluster would stop') };

function start(version?: string) {
  const world = new CalmWorld(5, {}, 0, version, { quorums: { phase1: 4, phase2: 2 } }).start();
  world.runMs(500);
  const [heir = 0, other = 0, ...rest] = world.followers;
  return { world, heir, other, leader: world.leader, two: rest.map((id) => world.replica(id)) };
}

function expectToLead(world: CalmWorld, id: number): void {
  expect(world.answered(world.write(id, put('a')))).toMatchObject([{ type: 'applied' }]);
  expect(world.leader).toBe(id);
}

function transfer(world: CalmWorld, at: number, to: number): TransferOutcome | undefined {
  const outcome = new Pending<TransferOutcome>();
  world.host(at).transferLeadership(to, (one) => outcome.settle(one));
  return world.answered(outcome)[0];
}

describe.each<[string, (replica: SimulatedReplica) => void]>([
  ['are killed', (replica) => replica.crash('kill')],
  ['freeze', (replica) => replica.pause(Infinity)],
  ['have hung disks', (replica) => replica.hangDisk(Infinity)],
])('with quorums 4 2, just after two voters %s', (_, strike) => {
  test('a priority waits until one is back', () => {
    const { heir, leader, two, world } = start();
    world.order({ type: 'priority', id: heir, priority: 1 });
    world.runMs(STEADY_MS - 100);
    two.forEach(strike);
    world.runMs(STEADY_MS);
    expectToLead(world, leader);
    two[0]?.heal();
    world.runMs(STEADY_MS + 4_000);
    expectToLead(world, heir);
  });

  test.each(['leader', 'heir'] as const)('a transfer at the %s is refused', (at) => {
    const { two, world, ...ids } = start();
    two.forEach(strike);
    const reason = expect.stringContaining('an election needs 4');
    expect(transfer(world, ids[at], ids.heir)).toMatchObject({ type: 'refused', reason });
    two[0]?.heal();
    world.runMs(3_000);
    expectToLead(world, ids.leader);
    expect(transfer(world, ids[at], ids.heir)).toMatchObject({ type: 'transferred' });
  });

  test('a change of the members is refused until one is back', () => {
    const { heir, leader, two, world } = start();
    const order = { type: 'priority', id: heir, priority: 1 } as const;
    two.forEach(strike);
    expect(world.order(order)).toMatchObject(REFUSED);
    expectToLead(world, leader);
    two[0]?.heal();
    world.runMs(5_000);
    expect(world.order(order).type).toBe('changed');
  });

  test('a leader with a full disk leads until one is back', () => {
    const { leader, two, world } = start();
    two.forEach(strike);
    world.replica(leader).diskSpace.fill(60_000);
    world.runMs(4_000);
    expectToLead(world, leader);
    two[0]?.heal();
    world.runMs(4_000);
    expect(world.leader).not.toBe(leader);
  });

  test('a leader outlasts a stall of its disk', () => {
    const { leader, two, world } = start();
    two.forEach(strike);
    world.replica(leader).hangDisk(8_000);
    world.write(leader, put('a'));
    world.runMs(8_500);
    expectToLead(world, leader);
  });
});

test('a priority waits while two voters look well, but their votes are lost', () => {
  const { heir, leader, two, world } = start();
  world.order({ type: 'priority', id: heir, priority: 1 });
  for (const { id } of two)
    world.network.link(id, leader).losesType = (type) => type === 'accepted';
  world.runMs(STEADY_MS + 4_000);
  expect(world.sent.map(({ message }) => message.type)).not.toContain('takeOver');
});

test('a leader with a hung disk steps down if the others can elect', () => {
  const { leader, world } = start();
  world.replica(leader).hangDisk(Infinity);
  world.write(leader, put('a'));
  world.runMs(3_000);
  expect(world.leader).not.toBe(leader);
});

test.each([1, 2])('with %i down, a leader that shuts down hands over only if it can', (down) => {
  const { leader, two, world } = start();
  for (const replica of two.slice(0, down)) replica.crash();
  world.runMs(500);
  world.replica(leader).close(8_000, () => undefined);
  world.until(() => !world.replica(leader).isUp, 'shutdown', 200);
  expect(world.sent.some(({ message }) => message.type === 'takeOver')).toBe(down === 1);
});

test('no epoch ends while voters that are heard do not hear the leader', () => {
  const { heir, leader, two, world } = start();
  world.network.cut(two.flatMap((deaf) => world.replicas.map(({ id }) => [id, deaf.id] as const)));
  world.runMs(2_000);
  expect(world.order({ type: 'priority', id: heir, priority: 1 }).type).toBe('refused');
  expectToLead(world, leader);
});

test('a member with a hung disk is not promoted if writes would need its vote', () => {
  const world = new CalmWorld(1, {}, 1).start();
  world.add(2, 'nonVoting');
  world.untilReady([2]);
  world.replica(2).hangDisk(Infinity);
  world.write(1, put('a'));
  world.runMs(2_000);
  world.changeMembers((id) => (id === 2 ? { role: 'joining' } : {}));
  world.runMs(2_000);
  expectToLead(world, 1);
  world.replica(2).heal();
  world.untilReady([2]);
});

function hang(world: CalmWorld, ids: readonly number[]): void {
  for (const id of ids) world.replica(id).hangDisk(Infinity);
  world.write(world.leader, put('a'));
  world.runMs(6_000);
}

describe('a change is refused if the next epoch needs a hung disk', () => {
  test('although its replica answers at a new address', () => {
    const { heir, leader, other, world } = start();
    hang(world, [heir, other]);
    const address = { peerUrl: memberOf(heir).peerUrl, clientUrl: 'http://moved:7600' };
    expect(world.order({ type: 'move', id: heir, address })).toMatchObject(REFUSED);
    expectToLead(world, leader);
  });

  test('although its replica reports a new version', () => {
    const { world } = start(RELEASED_VERSION);
    for (const replica of world.replicas) {
      replica.crash('kill');
      replica.version = NEW_VERSION;
      replica.start();
    }
    world.untilReady([1, 2, 3, 4, 5]);
    const { followers, leader } = world;
    hang(world, followers.slice(0, 2));
    expect(world.order({ type: 'level', level: NEWEST_LEVEL })).toMatchObject(REFUSED);
    expectToLead(world, leader);
  });

  test('that is idle, so that its replica has not noticed', () => {
    const world = new CalmWorld(3).start();
    const { followers, leader } = world;
    const [hung = 0, healthy = 0] = followers;
    world.replica(hung).hangDisk(Infinity);
    expect(world.order({ type: 'remove', id: healthy })).toMatchObject(REFUSED);
    expectToLead(world, leader);
  });

  test('of the leader itself', () => {
    const { heir, leader, other, world } = start();
    world.replica(other).crash();
    hang(world, [leader]);
    expect(world.order({ type: 'priority', id: heir, priority: 1 })).toMatchObject(REFUSED);
    expect(world.leader).toBe(leader);
  });

  test('for a majority, but its own replica can be removed', () => {
    const world = new CalmWorld(3).start();
    const { followers, leader } = world;
    const [hung = 0, healthy = 0] = followers;
    hang(world, [hung]);
    expect(world.order({ type: 'remove', id: healthy })).toMatchObject(REFUSED);
    expect(world.order({ type: 'remove', id: hung }).type).toBe('changed');
    expectToLead(world, leader);
  });
});
