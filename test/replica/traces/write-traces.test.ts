/** Traces of single writes, at any replica, for clients that ask for one. */
import { describe, expect, test } from 'vitest';
import type { WriteTrace } from '../../../src/transport/write-trace.ts';
import type { WriteOutcome } from '../../../src/replica/outcomes.ts';
import { CalmWorld, Pending, put } from '../calm-world.ts';

interface Traced {
  readonly outcome: WriteOutcome;
  readonly trace: WriteTrace | undefined;
}

function traced(world: CalmWorld, at: number, deadlineMs = 2_000): Pending<Traced> {
  const pending = new Pending<Traced>();
  world.host(at).write(put('a'), { deadlineMs, trace: true }, (outcome, trace) => {
    pending.settle({ outcome, trace });
  });
  return pending;
}

/** Writes a key and returns its trace. The network and the disks take about 1 ms each. */
function traceOf(world: CalmWorld, at: number): WriteTrace {
  const [told] = world.answered(traced(world, at));
  if (told?.trace === undefined) throw new Error('the write has no trace');
  return told.trace;
}

const tracing = (world: CalmWorld): number =>
  world.sent.filter(({ message }) => message.type === 'trace' || message.type === 'traced').length;

describe('at the leader', () => {
  test('a trace contains the slot, its votes, and when it was chosen and applied', () => {
    const world = new CalmWorld(3).start();
    const { leader } = world;
    const trace = traceOf(world, leader);
    const entry = world.host(leader).status();
    expect(trace).toMatchObject({ slot: entry.chosenUpTo, epoch: 1, ballot: entry.ballot });
    expect(trace.commands).toBe(1);
    const { accepted, appliedUs = 0, chosenUs = 0, proposedUs, sync } = trace;
    if (sync === undefined) throw new Error('the trace has no time for the leader’s own write');
    expect(sync.startedUs).toBeGreaterThanOrEqual(proposedUs);
    expect(sync.durableUs).toBeGreaterThan(sync.startedUs);
    expect(accepted.length).toBeGreaterThanOrEqual(2);
    expect(accepted.map(({ atUs }) => atUs)).toEqual(
      accepted.map(({ atUs }) => atUs).toSorted((a, b) => a - b),
    );
    // The second vote of three makes the quorum.
    expect(chosenUs).toBe(accepted[1]?.atUs);
    expect(appliedUs).toBeGreaterThanOrEqual(chosenUs);
    expect(trace.forwarded).toBeUndefined();
  });

  test('a trace separates the time at each acceptor from the time on the network', () => {
    const world = new CalmWorld(3).start();
    // This network reorders messages, so the times of some acceptors arrive too late.
    const stories = Array.from({ length: 60 }, () => traceOf(world, world.leader));
    const all = stories.flatMap(({ accepted, proposedUs, sync }) =>
      accepted.map((one) => ({ ...one, proposedUs, ownUs: (sync?.durableUs ?? 0) - proposedUs })),
    );
    const own = all.filter(({ id }) => id === world.leader);
    expect(own.map(({ heldUs }) => heldUs)).toEqual(own.map(({ ownUs }) => ownUs));
    const told = all.flatMap(({ atUs, heldUs, id, proposedUs }) =>
      id === world.leader || heldUs === undefined ? [] : [[heldUs, atUs - proposedUs - heldUs]],
    );
    expect(told.length).toBeGreaterThan(5);
    expect(Math.min(...told.flat())).toBeGreaterThan(0);
  });

  test('a trace contains the number of commands in the slot', () => {
    const world = new CalmWorld(3).start();
    const others = ['b', 'c'].map((key) => world.write(world.leader, put(key)));
    const both = [traced(world, world.leader), traced(world, world.leader)];
    world.answered(...others);
    const [one, other] = world.answered(...both);
    expect(one?.trace?.commands).toBe(4);
    expect(other?.trace?.slot).toBe(one?.trace?.slot);
  });

  test('the trace of a write that timed out shows how far it got', () => {
    const world = new CalmWorld(3).start();
    const { leader, followers } = world;
    world.network.cut(followers.flatMap((id) => [[id, leader] as const, [leader, id] as const]));
    const [told] = world.answered(traced(world, leader, 60));
    expect(told?.outcome).toEqual({ type: 'unknown', reason: 'deadline' });
    expect(told?.trace).toMatchObject({ accepted: [{ id: leader }] });
    expect(told?.trace).not.toHaveProperty('chosenUs');
    expect(told?.trace).not.toHaveProperty('appliedUs');
  });
});

describe('at a follower', () => {
  test('a trace contains the leader’s trace and the time of the round trip', () => {
    const world = new CalmWorld(3).start();
    const [follower = 0] = world.followers;
    const trace = traceOf(world, follower);
    expect(trace.ballot.leader).toBe(world.leader);
    expect(trace.accepted.map(({ id }) => id)).toContain(world.leader);
    expect(trace.forwarded?.by).toBe(follower);
    expect(trace.forwarded?.roundTripUs).toBeGreaterThan(trace.appliedUs ?? Infinity);
  });

  test.each([
    { replicas: 3, delays: 2 },
    { replicas: 5, delays: 3 },
  ])('of $replicas, a trace says when it had counted a quorum', ({ delays, replicas }) => {
    const world = new CalmWorld(replicas).start();
    const ids = world.replicas.map(({ id }) => id);
    world.network.calm(ids);
    world.network.lengthen(ids, 10);
    world.runMs(35_000);
    const [follower = 0] = world.followers;
    const { learned, roundTripUs = 0 } = traceOf(world, follower).forwarded ?? {};
    expect(learned?.from.slice(0, 2)).toEqual([world.leader, follower]);
    expect(new Set(learned?.from).size).toBeGreaterThan(replicas / 2);
    expect([learned?.afterUs ?? 0, roundTripUs].map((us) => Math.round(us / 10_000))).toEqual([
      delays,
      4,
    ]);
  });

  test('a trace claims no count of votes if the leader reported the result', () => {
    const world = new CalmWorld(5).start();
    expect(traceOf(world, world.followers[0] ?? 0).forwarded).not.toHaveProperty('learned');
  });

  test('a refused write has no trace', () => {
    const world = new CalmWorld(3).start();
    const [follower = 0, other = 0] = world.followers;
    world.replica(world.leader).crash();
    world.replica(other).crash();
    world.runMs(500);
    const [told] = world.answered(traced(world, follower, 2_000));
    expect(told).toEqual({
      outcome: { type: 'notApplied', reason: 'noLeader' },
      trace: undefined,
    });
  });

  test('a write that is submitted again has the trace of its last attempt', () => {
    const world = new CalmWorld(3).start();
    const { followers, leader } = world;
    world.replica(leader).pause(60_000);
    const told = world.answered(...followers.map((id) => traced(world, id)));
    const { ballot } = world.host(followers[0] ?? 0).status();
    expect(ballot.leader).not.toBe(leader);
    expect(told).toMatchObject([{ trace: { ballot } }, { trace: { ballot } }]);
  });
});

test('the number of traces at a time is limited, and other writes succeed without one', () => {
  const world = new CalmWorld(3, { tracedWrites: 2 }).start();
  for (let round = 0; round < 3; round += 1) {
    const told = world.answered(...[1, 2, 3].map(() => traced(world, world.leader)));
    expect(told.map(({ outcome }) => outcome.type)).toEqual(['applied', 'applied', 'applied']);
    expect(told.map(({ trace }) => trace === undefined)).toEqual([false, false, true]);
  }
});

test('without a request for a trace, replicas exchange no messages about it', () => {
  const world = new CalmWorld(3).start();
  world.answered(world.write(world.leader, put('a')));
  world.answered(world.write(world.followers[0] ?? 0, put('b')));
  expect(tracing(world)).toBe(0);
  traceOf(world, world.leader);
  expect(tracing(world)).toBeGreaterThanOrEqual(2);
});

test('slots that a leader asks to trace but never proposes are forgotten', () => {
  const world = new CalmWorld(3, { tracedWrites: 4 }).start();
  const [follower = 0] = world.followers;
  const { ballot, chosenUpTo } = world.host(world.leader).status();
  for (let ahead = 1; ahead <= 50; ahead += 1) {
    const ask = { type: 'trace', ballot, slot: chosenUpTo + ahead } as const;
    world.host(follower).peers.onMessage(world.leader, ask, { sequence: 0, witnessed: 0 });
  }
  for (let left = 50; left > 0; left -= 1) world.answered(world.write(world.leader, put('a')));
  world.runMs(500);
  const told = world.sent.filter(({ message }) => message.type === 'traced');
  expect(told.length).toBe(4);
});
