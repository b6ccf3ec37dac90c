/** The read leases that the membership names. Replica 1 leads, and replica 3 is the holder. */
import { describe, expect, test } from 'vitest';
import { knownAsOf } from '../../../src/paxos/reads/freshness.ts';
import { memberLeaseReadIndex } from '../../../src/paxos/member-leases/holding.ts';
import { Cores, type CoresOptions } from '../cores.ts';

const LEASE_MS = 1_000;
const LEASE_TICKS = LEASE_MS / 10;
const GRANT_TICKS = 20;

function leased(options: Partial<CoresOptions> = {}): Cores {
  const cores = new Cores({ replicas: 3, readLeasesMs: { 3: LEASE_MS }, ...options });
  cores.elect(1);
  cores.run(GRANT_TICKS);
  expect(indexAt(cores, 3)).toBe(1);
  return cores;
}

function indexAt(cores: Cores, id: number): number | undefined {
  return memberLeaseReadIndex(cores.core(id), cores.nowMs);
}

function ticksUntil(cores: Cores, isReached: () => boolean): number {
  for (let ticks = 0; ticks < 20 * LEASE_TICKS; ticks += 1) {
    if (isReached()) return ticks;
    cores.run(1);
  }
  throw new Error('the state was not reached');
}

function ticksToWrite(cores: Cores, leader = 1): number {
  const slot = cores.leaderRole(leader).nextSlot;
  cores.propose(leader, 'a');
  cores.deliver();
  return ticksUntil(cores, () => cores.chosen(leader).length >= slot);
}

/** Makes the leader send heartbeats, and returns a function that delivers the holder's one. */
function holdBackGrant(cores: Cores): () => void {
  cores.tick(1, cores.limits.heartbeatTicks);
  const held = cores.take(({ message, to }) => to === 3 && message.type === 'heartbeat');
  expect(held).toMatchObject([{ message: { grant: expect.anything() } }]);
  return () => held.forEach(({ message }) => cores.inject(1, 3, message));
}

describe('a write', () => {
  test.each([[[]], [[3]]])('is repeated for a holder that missed it (no vote: %j)', (nonVoting) => {
    const cores = leased({ nonVoting });
    cores.propose(1, 'a');
    cores.take(({ to }) => to === 3);
    cores.deliver();
    expect(ticksUntil(cores, () => cores.log(1).includes('a'))).toBe(cores.limits.retransmitTicks);
    expect(indexAt(cores, 3)).toBe(2);
  });

  test('waits once for a lost holder, even if its connection has closed', () => {
    const cores = leased();
    cores.isolate(3);
    cores.input(1, { type: 'linkClosed', peer: 3 });
    expect(ticksToWrite(cores) + ticksToWrite(cores)).toBe(LEASE_TICKS);
    expect(indexAt(cores, 3)).toBeUndefined();
    expect(ticksToWrite(cores)).toBe(0);
  });

  test('stays hidden from announcements and read indexes while it waits for a holder', () => {
    const cores = leased();
    cores.isolate(3);
    cores.input(1, { type: 'propose', bytes: Buffer.from('a'), awaitedBy: [2] });
    cores.run(GRANT_TICKS);
    cores.input(2, { type: 'read', nonce: 1 });
    cores.deliver();
    expect(cores.effects(2, 'readIndexed')).toMatchObject([{ readIndex: 2 }]);
    expect([cores.log(1), cores.log(2)]).toEqual([['NOOP'], ['NOOP']]);
  });

  test('that a follower may learn first ages the local reads of a leader that is its own quorum', () => {
    const cores = leased({ quorums: { phase1: 3, phase2: 1 } });
    const beforeMs = cores.nowMs;
    cores.isolate(3);
    cores.input(1, { type: 'propose', bytes: Buffer.from('a'), awaitedBy: [3] });
    cores.run(GRANT_TICKS);
    expect([cores.leaderRole(1).sharedUpTo, cores.log(1)]).toEqual([2, ['NOOP']]);
    expect(knownAsOf(cores.core(1), cores.nowMs)?.atMs).toBeLessThanOrEqual(beforeMs);
  });

  test('is not learned from a vote that was recovered from disk', () => {
    const cores = leased();
    cores.isolate(3);
    cores.hangDisk(1);
    cores.input(1, { type: 'propose', bytes: Buffer.from('a'), awaitedBy: [2] });
    cores.deliver();
    cores.restart(2);
    cores.wakeDisk(1);
    cores.deliver();
    expect(cores.core(2).tally.leaderUpTo).toBe(2);
    expect(cores.log(2)).toEqual(['NOOP']);
  });
});

describe('a new leader', () => {
  test('waits a whole lease for a holder that it does not hear', () => {
    const cores = leased();
    cores.isolate(3);
    cores.run(2 * LEASE_TICKS);
    cores.elect(1);
    expect(ticksToWrite(cores)).toBe(LEASE_TICKS);
  });

  test('does not wait for a holder that has promised, which has no lease then', () => {
    const cores = leased();
    cores.input(1, { type: 'campaign' });
    cores.deliver(({ message }) => message.type === 'prepare' || message.type === 'promise');
    cores.isolate(3);
    expect(indexAt(cores, 3)).toBeUndefined();
    expect(ticksToWrite(cores)).toBe(0);
  });

  test('grants nothing before its NOOP is delivered', () => {
    const cores = leased({ readLeasesMs: { 2: LEASE_MS, 3: LEASE_MS } });
    cores.isolate(2);
    cores.elect(1);
    expect(ticksUntil(cores, () => indexAt(cores, 3) !== undefined)).toBe(LEASE_TICKS);
  });
});

describe('a lease', () => {
  test('is not renewed by a leader that hears no quorum', () => {
    const cores = leased({ replicas: 5, limits: { leaderTimeoutTicks: 5 * LEASE_TICKS } });
    for (const id of [2, 4, 5]) cores.isolate(id);
    expect(ticksUntil(cores, () => indexAt(cores, 3) === undefined)).toBeLessThanOrEqual(85);
  });

  test('is renewed while slots stay open, and covers them', () => {
    const cores = leased();
    for (const id of [1, 2]) cores.hangDisk(id);
    cores.propose(1, 'a');
    cores.run(2 * LEASE_TICKS);
    expect([cores.log(1), indexAt(cores, 3)]).toEqual([['NOOP'], 2]);
  });

  test('is not renewed for a holder that has missed a stop', () => {
    const cores = leased();
    cores.stop(1, [1, 2]);
    cores.take();
    cores.tick(1, cores.limits.heartbeatTicks);
    expect(cores.take().map(({ message }) => 'grant' in message)).toEqual([false, false]);
  });

  test.each<[string, (cores: Cores) => void]>([
    ['restarts', (cores) => cores.restart(3)],
    ['is suspect', (cores) => cores.input(3, { type: 'suspect' })],
    ['was suspended', (cores) => cores.input(3, { type: 'machinePaused' })],
    ['returns it', (cores) => cores.input(3, { type: 'returnLease' })],
    [
      'needs a snapshot',
      (cores) => {
        cores.input(3, { type: 'fetched', from: 2, proposals: undefined, floor: 9 });
        cores.inject(2, 3, { type: 'epochEnded', epoch: 1, slot: 9 });
        cores.tick(3, 3);
      },
    ],
    [
      'votes for a stop',
      (cores) => {
        cores.stop(1, [1, 2]);
        cores.deliver(({ to }) => to === 3);
      },
    ],
  ])('ends if its holder %s, and a late grant does not bring it back', (_, strike) => {
    const cores = leased();
    const deliverGrant = holdBackGrant(cores);
    strike(cores);
    deliverGrant();
    expect(indexAt(cores, 3)).toBeUndefined();
  });

  test("that is returned stalls no write, and does not end the next process's lease", () => {
    const cores = leased();
    cores.input(3, { type: 'returnLease' });
    cores.deliver();
    cores.isolate(3);
    expect(ticksToWrite(cores)).toBe(0);
    cores.restart(3);
    cores.heal();
    ticksUntil(cores, () => indexAt(cores, 3) !== undefined);
    for (const { message } of cores.sentOf('leaseReturned')) cores.inject(3, 1, message);
    cores.isolate(3);
    expect(ticksToWrite(cores)).toBeGreaterThan(80);
  });

  test('is held by the only member of a cluster', () => {
    const cores = new Cores({ replicas: 1, readLeasesMs: { 1: LEASE_MS } });
    cores.run(2 * LEASE_TICKS);
    expect(indexAt(cores, 1)).toBe(1);
  });

  test('of a leader ends when it steps down', () => {
    const cores = leased({ readLeasesMs: { 1: LEASE_MS, 3: LEASE_MS } });
    expect(indexAt(cores, 1)).toBe(1);
    cores.tick(1, 1, true);
    expect(indexAt(cores, 1)).toBeUndefined();
  });
});

describe('a holder that answers heartbeats but does not vote', () => {
  test('loses its lease, and stalls no later write for as long as that lasts', () => {
    const cores = leased();
    cores.hangDisk(3);
    expect(ticksToWrite(cores) + ticksToWrite(cores)).toBeLessThanOrEqual(LEASE_TICKS);
    for (let write = 0; write < 10; write += 1) {
      cores.run(LEASE_TICKS);
      expect([indexAt(cores, 3), ticksToWrite(cores)]).toEqual([undefined, 0]);
    }
  });

  test('waits twice as long for its next lease each time', () => {
    const cores = leased();
    const pauses = [1, 2, 3].map(() => {
      cores.hangDisk(3);
      cores.propose(1, 'a');
      ticksUntil(cores, () => indexAt(cores, 3) === undefined);
      cores.wakeDisk(3);
      return Math.ceil(ticksUntil(cores, () => indexAt(cores, 3) !== undefined) / LEASE_TICKS);
    });
    expect(pauses).toEqual([2, 4, 8]);
  });
});
