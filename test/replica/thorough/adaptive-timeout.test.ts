/** With the default limits, timeouts grow when things are slow, and shrink when they are calm. */
import { describe, expect, test } from 'vitest';
import type { ReplicaId } from '../../../src/paxos/ballot.ts';
import { leaderTimeoutTicksOf } from '../../../src/paxos/leadership/timeouts.ts';
import { DEFAULT_REPLICA_LIMITS } from '../../../src/replica/limits.ts';
import { CalmWorld, put } from '../calm-world.ts';

const { core, logMargins, maxTimeoutFactor, tickMs } = DEFAULT_REPLICA_LIMITS;
const MIN_MS = core.leaderTimeoutTicks * tickMs;
const CALM_MS = 3_000;
const REQUEST_MS = 5_000;
const IDS = [1, 2, 3];

/** No client would notice these stalls in a rest. `rest.test.ts` has those that one does. */
function calmWorld(limits = {}): CalmWorld {
  const world = new CalmWorld(3, { restMs: 0, ...limits }).start();
  world.runMs(CALM_MS);
  return world;
}

function timeoutsOf(world: CalmWorld, ids = IDS): number[] {
  return ids.map((id) => {
    const replica = world.host(id).replica;
    return replica === undefined ? 0 : leaderTimeoutTicksOf(replica.core) * tickMs;
  });
}

/** How long it takes until one of `others` leads. */
function failoverMs(world: CalmWorld, others: readonly ReplicaId[]): number {
  const sinceMs = world.time.nowMs();
  const isLed = (): boolean => others.some((id) => world.host(id).status().role === 'leader');
  world.until(isLed, 'another leader', 20_000);
  return world.time.nowMs() - sinceMs;
}

function electionsDuring(world: CalmWorld, run: () => void): number {
  const { campaigns } = world.ghost;
  run();
  return world.ghost.campaigns - campaigns;
}

function stallRepeatedly(world: CalmWorld, stallsMs: readonly number[]): void {
  for (const stallMs of stallsMs) {
    world.replica(world.leader).pause(stallMs);
    world.runMs(stallMs + 500);
  }
}

function expectService(world: CalmWorld, ids: readonly ReplicaId[]): void {
  for (const id of ids) {
    expect(world.answered(world.write(id, put('a'), REQUEST_MS))[0]?.type).toBe('applied');
    expect(world.answered(world.read(id, { deadlineMs: REQUEST_MS }))[0]?.type).toBe('granted');
  }
}

describe('a slow machine', () => {
  const GROWING_MS = [200, 400, 800, 1_500, 2_500];

  test('late heartbeats extend the election timeout of followers', () => {
    const world = calmWorld();
    expect(electionsDuring(world, () => stallRepeatedly(world, GROWING_MS))).toBe(0);
    expect(timeoutsOf(world)).toEqual(IDS.map(() => maxTimeoutFactor * MIN_MS));
    world.runMs(CALM_MS);
    expect(timeoutsOf(world)).toEqual(IDS.map(() => MIN_MS));
  });

  test('a factor of 1 keeps the timeout fixed', () => {
    const world = calmWorld({ maxTimeoutFactor: 1 });
    expect(electionsDuring(world, () => stallRepeatedly(world, GROWING_MS))).toBeGreaterThan(2);
  });

  test('deposing a live leader extends the timeout further if other delays were seen', () => {
    const world = calmWorld();
    stallRepeatedly(world, [250]);
    expect(electionsDuring(world, () => stallRepeatedly(world, [1_000]))).toBeGreaterThan(0);
    expect(electionsDuring(world, () => stallRepeatedly(world, [800, 800]))).toBe(0);
  });

  test('followers that stall wait for a leader that stalls longer, without any warning', () => {
    const world = calmWorld();
    const { followers, leader } = world;
    const elections = electionsDuring(world, () => {
      world.replica(leader).pause(1_000);
      for (const id of followers) world.replica(id).pause(500);
      world.runMs(CALM_MS);
    });
    expect(elections).toBe(0);
  });

  test('a leader waits for followers that have answered late', () => {
    const world = calmWorld();
    const elections = electionsDuring(world, () => {
      for (const stallMs of GROWING_MS) {
        for (const id of world.followers) world.replica(id).pause(stallMs);
        world.runMs(stallMs + 500);
      }
    });
    expect(elections).toBe(0);
  });

  test('a frozen leader is replaced within the bound, though every tick is late', () => {
    const world = calmWorld();
    const { followers, leader } = world;
    stallRepeatedly(world, GROWING_MS);
    world.replica(leader).pause(60_000);
    const starve = (): void => {
      for (const id of followers) world.replica(id).pause(80);
      world.time.after(81, starve);
    };
    starve();
    expect(failoverMs(world, followers)).toBeLessThan(1.5 * maxTimeoutFactor * MIN_MS);
  });

  test('a killed leader is not waited for', () => {
    const world = calmWorld();
    stallRepeatedly(world, GROWING_MS);
    const { followers, leader } = world;
    for (const id of followers) world.host(id).replica?.onLinkClosed(leader);
    world.replica(leader).retire();
    expect(failoverMs(world, followers)).toBeLessThan(100);
  });
});

describe('a calm machine', () => {
  test.each(['frozen', 'cut off'])('replaces 20 %s leaders in a row within 600 ms', (fault) => {
    const world = calmWorld();
    for (let round = 0; round < 20; round += 1) {
      const { followers, leader } = world;
      const links = followers.flatMap((id) => [[id, leader] as const, [leader, id] as const]);
      if (fault === 'frozen') world.replica(leader).pause(60_000);
      else world.network.cut(links);
      expect(failoverMs(world, followers)).toBeLessThan(600);
      world.runMs(50 * round);
      world.replica(leader).wake();
      world.network.cut([]);
      world.runMs(200);
    }
  });

  test('one distant follower does not slow down the others', () => {
    const world = calmWorld();
    const { leader } = world;
    const [near = 0, far = 0] = world.followers;
    for (const id of [leader, near]) world.network.lengthen([id, far], 400);
    world.runMs(2 * CALM_MS);
    expect(timeoutsOf(world, [leader, near])).toEqual([MIN_MS, MIN_MS]);
  });
});

describe.each([150, 400])('links of %i ms each way', (oneWayMs) => {
  function distantWorld(limits = {}): CalmWorld {
    const world = new CalmWorld(3, limits);
    world.network.calm(IDS);
    world.network.lengthen(IDS, oneWayMs);
    for (const replica of world.replicas) replica.start();
    const isReady = (): boolean => IDS.every((id) => world.host(id).status().ready);
    world.until(isReady, 'cluster', 20_000);
    world.runMs(CALM_MS);
    return world;
  }

  test('a cluster is founded, keeps its leader, and sends no proposal twice', () => {
    const world = distantWorld();
    const sent = world.sent.length;
    const elections = electionsDuring(world, () => {
      expectService(world, IDS);
      world.runMs(30_000);
    });
    expect(elections).toBe(0);
    const accepts = world.sent
      .slice(sent)
      .flatMap(({ message, to }) => (message.type === 'accept' ? [`${message.slot} ${to}`] : []));
    expect(accepts).toEqual([...new Set(accepts)]);
  });

  test.each(['killed', 'frozen'])('a %s leader is replaced, and catches up', (fault) => {
    const world = distantWorld();
    const { followers, leader } = world;
    if (fault === 'killed') world.replica(leader).crash();
    else world.replica(leader).pause(15_000);
    expect(failoverMs(world, followers)).toBeLessThan(700 + 10 * oneWayMs);
    const elections = electionsDuring(world, () => {
      expectService(world, followers);
      if (fault === 'killed') world.replica(leader).start();
      world.runMs(20_000);
      expectService(world, IDS);
    });
    expect(elections).toBe(0);
  });

  test('a follower that has lost its state fetches a snapshot', () => {
    const world = distantWorld({ logMargins: { ...logMargins, slots: 0, chainBytes: 0 } });
    const { leader } = world;
    const [behind = 0] = world.followers;
    expectService(world, IDS);
    world.runMs(CALM_MS);
    const elections = electionsDuring(world, () => {
      world.replica(behind).loseState();
      world.replica(behind).start();
      world.runMs(30_000);
      expectService(world, IDS);
    });
    expect({ elections, leader: world.leader }).toEqual({ elections: 0, leader });
  });

  test('a suspect is readmitted', () => {
    const world = distantWorld();
    const [suspect = 0] = world.followers;
    const copy = world.replica(suspect).copyDisk();
    expectService(world, IDS);
    if (copy !== undefined) world.replica(suspect).rollBackDisk(copy, false);
    world.replica(suspect).start();
    const isBack = (): boolean => {
      const status = world.replica(suspect).host?.status();
      return status?.ready === true && status.epoch > 1;
    };
    world.until(isBack, 'readmission', 60_000);
    expect(world.host(suspect).replica?.suspicion).toBeUndefined();
  });

  test('a cluster stabilizes again after its link latency rises', () => {
    const world = calmWorld();
    world.network.calm(IDS);
    world.network.lengthen(IDS, oneWayMs);
    world.runMs(10_000);
    expect(electionsDuring(world, () => expectService(world, IDS))).toBe(0);
  });
});

function writeFor(world: CalmWorld, ms: number): void {
  for (let left = ms; left > 0; left -= 500) {
    world.write(1, put('a'), 60_000);
    world.runMs(500);
  }
}

function slowDown(world: CalmWorld, ids: readonly ReplicaId[]): void {
  for (const id of ids) {
    world.replica(id).heal();
    world.replica(id).disk.calmMs = 1_500;
  }
}

describe('a slow disk', () => {
  test('a leader stays if all disks are as slow', () => {
    const world = calmWorld();
    slowDown(world, IDS);
    expect(electionsDuring(world, () => writeFor(world, 20_000))).toBe(0);
  });

  test('a leader stays if its only follower is as slow', () => {
    const world = calmWorld();
    const { leader } = world;
    const [gone = 0] = world.followers.filter((id) => id !== 1);
    slowDown(world, IDS);
    world.replica(gone).retire();
    expect(electionsDuring(world, () => writeFor(world, 20_000))).toBe(0);
    expect(world.leader).toBe(leader);
  });

  test('a leader steps down if the other disks are faster', () => {
    const world = calmWorld();
    const { followers, leader } = world;
    slowDown(world, [leader]);
    world.write(leader, put('a'));
    expect(failoverMs(world, followers)).toBeLessThan(2_000);
  });

  test.each([true, false])('a leader whose disk hung does not campaign (heard: %s)', (isHeard) => {
    const world = calmWorld();
    const { followers, leader } = world;
    const own = world.host(leader).replica?.core;
    if (own === undefined) throw new Error('the leader has no state');
    const { promised } = own.acceptor;
    world.replica(leader).hangDisk(5_500);
    world.write(leader, put('a'));
    world.runMs(DEFAULT_REPLICA_LIMITS.diskTimeoutMs - 50);
    if (!isHeard) world.network.cut(followers.map((id) => [leader, id]));
    world.until(() => own.role.name !== 'leader', 'step-down');
    world.runMs(tickMs);
    world.network.cut([]);
    const roles = new Set<string>();
    for (let left = 10_000; left > 0; left -= tickMs) {
      roles.add(own.role.name);
      world.runMs(tickMs);
    }
    expect([...roles]).toEqual(['follower']);
    expect(own.acceptor.promised).toEqual({ round: promised.round + 1, leader: world.leader });
  });

  test('followers with long timeouts replace a leader as soon as it gives up its hung disk', () => {
    const world = calmWorld();
    for (const stallMs of [200, 400, 800, 1_100]) {
      for (const replica of world.replicas) replica.pause(stallMs);
      world.runMs(stallMs + 500);
    }
    const { followers, leader } = world;
    world.replica(leader).hangDisk(Infinity);
    world.write(leader, put('a'));
    world.until(() => world.host(leader).status().role !== 'leader', 'step-down');
    expect(Math.min(...timeoutsOf(world, followers))).toBeGreaterThan(3 * MIN_MS);
    expect(failoverMs(world, followers)).toBeLessThan(MIN_MS / 3);
    expectService(world, followers);
  });

  test('if all disks hang, the leader stays, and no replica is ready', () => {
    const world = calmWorld();
    for (const replica of world.replicas) replica.hangDisk(60_000);
    expect(electionsDuring(world, () => writeFor(world, 7_000))).toBe(0);
    for (const id of IDS) {
      expect(world.host(id).status().reasons).toEqual([expect.stringContaining('disk')]);
    }
  });
});

function unheardFollower(world: CalmWorld): ReplicaId {
  const [follower = 0] = world.followers;
  world.network.cut([[follower, world.leader]]);
  world.runMs(CALM_MS);
  return follower;
}

describe('a follower that hears its leader, but is not heard', () => {
  test('keeps its election timeout', () => {
    const world = calmWorld();
    expect(timeoutsOf(world, [unheardFollower(world)])).toEqual([MIN_MS]);
  });

  test('repeats a lost read request soon', () => {
    const world = calmWorld();
    const read = world.read(unheardFollower(world), { deadlineMs: 500 });
    world.runMs(50);
    world.network.cut([]);
    expect(world.answered(read)[0]?.type).toBe('granted');
  });
});
