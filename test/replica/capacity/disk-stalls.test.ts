/** A leader whose proposals are not chosen tests its disk. */
import { expect, test } from 'vitest';
import type { CoreState, InFlight, Leader } from '../../../src/paxos/core-state.ts';
import { noBeats } from '../../../src/paxos/leadership/state.ts';
import { DiskProbe, DiskSpeed } from '../../../src/replica/capacity/disk-stalls.ts';

const AFTER_MS = 1_000;
const ENTRY: InFlight = {
  command: { type: 'noop', timeMs: 0, ballot: { round: 1, leader: 1 } },
  votes: new Set(),
  chosen: false,
  awaitedBy: [],
  wasRepeated: false,
  ticks: 0,
};

function leader(inFlight: readonly number[]): Leader {
  return {
    name: 'leader',
    ballot: { round: 1, leader: 1 },
    nextSlot: 10,
    inFlight: new Map(inFlight.map((slot) => [slot, ENTRY])),
    firstOwnSlot: 1,
    stop: undefined,
    announcedUpTo: 0,
    sharedUpTo: 0,
    ticksSinceHeard: new Map(),
    unlinked: new Set(),
    beats: noBeats(),
    heartbeatIn: 0,
    reads: { round: undefined, queue: [], quickest: undefined },
    leaderLease: undefined,
    holders: new Map(),
    transfer: undefined,
    recentVotes: new Map(),
  };
}

function scene(role: CoreState['role']) {
  const core = { role, learner: { chosenUpTo: 3 } };
  const probes: number[] = [];
  let nowMs = 0;
  const loop = { core, commit: { probe: () => probes.push(nowMs) } };
  const probe = new DiskProbe({ loop, afterMs: AFTER_MS });
  const tickUntil = (untilMs: number): void => {
    for (; nowMs <= untilMs; nowMs += 100) probe.tick(nowMs);
  };
  return { core, probes, tickUntil };
}

test('it tests the disk repeatedly until a slot is chosen', () => {
  const { core, probes, tickUntil } = scene(leader([4, 5]));
  tickUntil(2_500);
  expect(probes).toEqual([1_000, 2_000]);
  core.learner.chosenUpTo = 4;
  tickUntil(3_500);
  expect(probes).toEqual([1_000, 2_000]);
  tickUntil(3_600);
  expect(probes).toEqual([1_000, 2_000, 3_600]);
});

test('a follower, or a leader without proposals, does not test its disk', () => {
  for (const role of [leader([]), { name: 'follower' } as const]) {
    const { probes, tickUntil } = scene(role);
    tickUntil(5_000);
    expect(probes).toEqual([]);
  }
});

test('the time counts from the first pending proposal', () => {
  const { core, probes, tickUntil } = scene({ name: 'follower' });
  tickUntil(4_900);
  core.role = leader([4]);
  tickUntil(5_700);
  expect(probes).toEqual([]);
  tickUntil(6_000);
  expect(probes).toEqual([5_900]);
});

test('when the slowest write ages out, the next slowest is reported', () => {
  const speed = new DiskSpeed({ diskTimeoutMs: 1_000 });
  speed.tick(1_500, 1_500);
  speed.tick(2_990, 1_490);
  speed.tick(3_510, 10);
  expect(speed.slowMs).toBe(1_490);
  speed.tick(5_000, 10);
  expect(speed.slowMs).toBeUndefined();
});
