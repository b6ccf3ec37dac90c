/** Read leases: which acceptors grant them, how long they count, and what ends them. */
import { describe, expect, test } from 'vitest';
import { DEFAULT_CORE_LIMITS } from '../../../src/paxos/core-limits.ts';
import { countedMs } from '../../../src/paxos/reads/clock-drift.ts';
import { holdsLeaderLease } from '../../../src/paxos/leader-lease/holding.ts';
import { Cores, type CoresOptions } from '../cores.ts';

const EPOCH = 1;
const GRANT_MS = 300;
/** 300 ms minus three times 5 %. */
const COUNTED_MS = 255;
const LIMITS = { leaseGrantMs: GRANT_MS, leaseDriftPerMille: 50 };
const FIRST = { round: 1, leader: 1 };
/** A heartbeat that asks for a lease. */
const LATER_HEARTBEAT = {
  type: 'heartbeat',
  epoch: EPOCH,
  ballot: FIRST,
  beat: 9,
  chosenUpTo: 1,
  sentAtMs: 1_000,
} as const;

/** Replica 1 leads, and its first heartbeats have not arrived yet. */
function elected(options: Partial<CoresOptions> = {}): Cores {
  const cores = new Cores({ replicas: 3, ...options, limits: { ...LIMITS, ...options.limits } });
  cores.nowMs = 1_000;
  cores.input(1, { type: 'campaign' });
  cores.deliver(({ message }) => message.type !== 'heartbeat');
  cores.leaderRole(1);
  return cores;
}

function holds(cores: Cores, id = 1, nowMs = cores.nowMs): boolean {
  return holdsLeaderLease(cores.core(id), nowMs);
}

function prepare(cores: Cores, from: number, to: number, round = 5): boolean {
  const ballot = { round, leader: from };
  cores.inject(from, to, { type: 'prepare', epoch: EPOCH, ballot, from: 1 });
  return cores.core(to).acceptor.promised.round === round;
}

function granted(): Cores {
  const cores = elected();
  cores.deliver();
  cores.isolate(1);
  // Many ticks pass in silence, but only the acceptor's clock may end the grant.
  cores.tick(2, 2 * cores.limits.leaderTimeoutTicks);
  return cores;
}

describe('a leader', () => {
  test('neither asks for a lease nor gets one unless leases are on', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.run(20);
    expect(holds(cores)).toBe(false);
    for (const { message } of cores.sentOf('heartbeat'))
      expect(message).not.toHaveProperty('sentAtMs');
    for (const { message } of cores.sentOf('heard')) expect(message).not.toHaveProperty('lease');
  });

  test('counts the lease from when it sent the heartbeat, however late the grant arrives (M56)', () => {
    const cores = elected();
    expect(holds(cores)).toBe(false);
    cores.nowMs += 200;
    cores.deliver();
    const [heard] = cores.sentOf('heard');
    expect(heard?.message.lease).toEqual({ sentAtMs: 1_000, forMs: GRANT_MS });
    expect(holds(cores, 1, 1_000 + COUNTED_MS - 1)).toBe(true);
    expect(holds(cores, 1, 1_000 + COUNTED_MS)).toBe(false);
  });

  test('keeps its lease when an old grant arrives late, and gains nothing from a duplicate', () => {
    const cores = elected();
    cores.deliver(({ message }) => message.type === 'heartbeat');
    const late = cores.take(({ message }) => message.type === 'heard');
    cores.run(10);
    for (const { from, message } of late) cores.inject(from, 1, message);
    expect(holds(cores, 1, 1_000 + COUNTED_MS + 50)).toBe(true);
  });

  test('uses the duration that the acceptor granted if that is shorter', () => {
    const limits = { ...DEFAULT_CORE_LIMITS, ...LIMITS };
    expect(countedMs(limits, GRANT_MS)).toBe(COUNTED_MS);
    expect(countedMs(limits, 100)).toBe(75);
  });

  test('needs grants from a phase 2 quorum of voters', () => {
    const cores = elected({ replicas: 5 });
    cores.deliver(({ from, to }) => from === 2 || to === 2);
    expect(holds(cores)).toBe(false);
    cores.deliver(({ from, to }) => from === 3 || to === 3);
    expect(holds(cores)).toBe(true);
    const flexible = elected({ replicas: 4, quorums: { phase1: 3, phase2: 2 } });
    flexible.deliver(({ from, to }) => from === 2 || to === 2);
    expect(holds(flexible)).toBe(true);
    const others = elected({ replicas: 4, nonVoting: [4] });
    others.deliver(({ from, to }) => from === 4 || to === 4);
    expect(holds(others)).toBe(false);
  });

  test('always holds the lease if it alone is a quorum', () => {
    const cores = new Cores({ replicas: 1, limits: LIMITS });
    cores.run(60);
    expect(holds(cores)).toBe(true);
  });

  test('holds no lease before the `NOOP` of its own ballot is chosen', () => {
    const cores = new Cores({ replicas: 3, limits: LIMITS });
    cores.nowMs = 1_000;
    cores.input(1, { type: 'campaign' });
    cores.deliver(({ message }) => !message.type.startsWith('accept'));
    cores
      .leaderRole(1)
      .leaderLease?.untilMs.forEach((untilMs) => expect(untilMs).toBeGreaterThan(1_000));
    expect(cores.leaderRole(1).leaderLease?.untilMs.size).toBe(2);
    expect(holds(cores)).toBe(false);
    cores.deliver();
    cores.run(1);
    expect(holds(cores)).toBe(true);
  });

  test('loses its lease when it steps down', () => {
    const cores = elected();
    cores.deliver();
    cores.inject(3, 1, {
      type: 'rejected',
      epoch: EPOCH,
      ballot: FIRST,
      promised: { round: 7, leader: 3 },
    });
    expect(holds(cores)).toBe(false);
  });

  test('loses its lease as soon as it proposes a stop', () => {
    const cores = elected();
    cores.deliver();
    expect(holds(cores)).toBe(true);
    cores.stop(1, [1, 2]);
    expect(holds(cores)).toBe(false);
  });

  test('ignores grants that it asked for before the machine paused', () => {
    const cores = elected();
    cores.deliver();
    const asked = cores.sentOf('heard').map(({ from, message }) => ({ from, message }));
    cores.input(1, { type: 'machinePaused' });
    expect(holds(cores)).toBe(false);
    for (const { from, message } of asked) cores.inject(from, 1, message);
    expect(holds(cores)).toBe(false);
    cores.run(10);
    expect(holds(cores)).toBe(true);
  });
});

describe('an acceptor', () => {
  test('that granted a lease promises nothing to others until its own clock says that the lease has ended', () => {
    const cores = granted();
    cores.nowMs = 1_000 + GRANT_MS - 1;
    expect(prepare(cores, 3, 2)).toBe(false);
    cores.nowMs += 1;
    expect(prepare(cores, 3, 2)).toBe(true);
  });

  test('that granted a lease neither grants a campaign check nor campaigns meanwhile', () => {
    const cores = granted();
    expect(cores.core(2).role.name).toBe('follower');
    expect(cores.core(2).election.leader).toBeUndefined();
    const ballot = { round: 5, leader: 3 };
    cores.inject(3, 2, { type: 'checkCampaign', epoch: EPOCH, ballot });
    cores.input(2, { type: 'campaign' });
    expect(cores.core(2).role.name).toBe('follower');
    cores.nowMs = 1_000 + GRANT_MS;
    cores.inject(3, 2, { type: 'checkCampaign', epoch: EPOCH, ballot });
    const answers = cores.sentOf('campaignChecked', 2).map(({ message }) => message.granted);
    expect(answers).toEqual([false, true]);
    cores.tick(2);
    expect(cores.core(2).role.name).toBe('checking');
  });

  test('waits for the end of the lease even if its leader closed the connection (M57)', () => {
    const cores = elected();
    cores.deliver();
    cores.input(2, { type: 'linkClosed', peer: 1 });
    expect(prepare(cores, 3, 2)).toBe(false);
    cores.nowMs = 1_000 + GRANT_MS;
    expect(prepare(cores, 3, 2)).toBe(true);
  });

  test('promises nothing after a restart until any earlier lease has ended (M57)', () => {
    const cores = granted();
    cores.nowMs += 100;
    cores.restart(2);
    cores.nowMs += GRANT_MS - 1;
    expect(prepare(cores, 3, 2)).toBe(false);
    cores.tick(2, 2 * cores.limits.leaderTimeoutTicks);
    expect(cores.core(2).role.name).toBe('follower');
    cores.nowMs += 1;
    expect(prepare(cores, 3, 2)).toBe(true);
  });

  test('keeps that wait when it learns after a restart that its epoch has ended', () => {
    const cores = elected();
    cores.deliver();
    cores.stop(1, [1, 2, 3]);
    cores.isolate(2);
    cores.deliver();
    cores.restart(2);
    cores.heal();
    cores.inject(3, 2, { type: 'epochEnded', epoch: EPOCH, slot: 2 });
    expect(cores.core(2).membership.epoch).toBe(2);
    const ballot = { round: 9, leader: 3 };
    const late = { type: 'prepare', epoch: 2, ballot, from: 3 } as const;
    cores.inject(3, 2, late);
    expect(cores.core(2).acceptor.promised).not.toEqual(ballot);
    cores.nowMs += GRANT_MS;
    cores.inject(3, 2, late);
    expect(cores.core(2).acceptor.promised).toEqual(ballot);
  });

  test('lets the leader that holds the lease campaign again', () => {
    const cores = granted();
    expect(prepare(cores, 1, 2)).toBe(true);
  });

  test('is free in the next epoch', () => {
    const cores = elected();
    cores.deliver();
    cores.stop(1, [1, 2, 3]);
    cores.deliver(({ message }) => message.epoch === EPOCH);
    expect(cores.core(2).membership.epoch).toBe(2);
    const ballot = { round: 9, leader: 3 };
    cores.inject(3, 2, { type: 'prepare', epoch: 2, ballot, from: 3 });
    expect(cores.core(2).acceptor.promised).toEqual(ballot);
  });

  test('grants nothing to a leader whose ballot is lower than one that it has heard', () => {
    const cores = granted();
    const accept = {
      slot: 2,
      chosenUpTo: 1,
      command: { type: 'noop', timeMs: 0, ballot: FIRST },
    } as const;
    cores.inject(3, 2, {
      type: 'accept',
      epoch: EPOCH,
      ballot: { round: 5, leader: 3 },
      ...accept,
    });
    cores.inject(1, 2, LATER_HEARTBEAT);
    expect(cores.sentOf('rejected', 2)).toHaveLength(1);
    expect(cores.core(2).grantedLeaderLease.last?.ballot).toEqual(FIRST);
  });

  test('grants nothing while it holds an open stop', () => {
    const cores = elected();
    cores.deliver();
    cores.stop(1, [1, 2]);
    cores.cut('2>1', '3>1');
    cores.deliver();
    const before = cores.sentOf('heard', 2).length;
    cores.inject(1, 2, LATER_HEARTBEAT);
    const [heard] = cores.sentOf('heard', 2).slice(before);
    expect(heard?.message).toBeDefined();
    expect(heard?.message.lease).toBeUndefined();
  });

  test('grants nothing if it may have forgotten votes', () => {
    const cores = elected();
    for (const id of [2, 3]) cores.input(id, { type: 'suspect' });
    cores.deliver();
    expect(cores.sentOf('heard')).toEqual([]);
    expect(holds(cores)).toBe(false);
  });
});

describe('a hand-over', () => {
  test('drops the lease first, so that nobody has to wait for its end (M59)', () => {
    const cores = elected();
    cores.deliver();
    expect(holds(cores)).toBe(true);
    cores.input(1, { type: 'transfer', to: 3 });
    expect(holds(cores)).toBe(false);
    cores.tick(1);
    const [called] = cores.sentOf('takeOver');
    expect(called?.to).toBe(3);
    cores.deliver();
    expect(cores.roles()).toEqual(['follower', 'follower', 'leader']);
    expect(cores.nowMs).toBe(1_000);
    cores.run(2);
    expect(holds(cores, 3)).toBe(true);
  });

  test('that fails leaves the leader without a lease in this ballot, because its successor may still campaign', () => {
    const cores = elected();
    cores.deliver();
    cores.cut('3>1', '3>2');
    cores.input(1, { type: 'transfer', to: 3 });
    cores.run(2 * cores.limits.leaderTimeoutTicks);
    expect(cores.leaderRole(1).transfer).toBeUndefined();
    expect(holds(cores)).toBe(false);
    const [late] = cores.sentOf('prepare', 3);
    expect(late?.message.succeeds).toEqual(FIRST);
    if (late !== undefined) cores.inject(3, 2, late.message);
    expect(cores.core(2).acceptor.promised.leader).toBe(3);
  });

  test('waits if the successor has just restarted', () => {
    const cores = elected();
    cores.deliver();
    cores.restart(3);
    cores.run(5);
    cores.input(1, { type: 'transfer', to: 3 });
    cores.deliver();
    expect(cores.core(3).role.name).toBe('follower');
    cores.run(30);
    expect(cores.core(3).role.name).toBe('leader');
  });
});
