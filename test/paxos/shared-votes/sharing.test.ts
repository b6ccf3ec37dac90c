/** A follower that forms a quorum with its leader learns from votes, and confirms its own reads. */
import { describe, expect, test } from 'vitest';
import { readBound } from '../../../src/paxos/reads/read-bound.ts';
import { hasUnannounced } from '../../../src/paxos/leadership/heartbeats.ts';
import { knownAsOf } from '../../../src/paxos/reads/freshness.ts';
import { Cores, type CoresOptions, type Envelope } from '../cores.ts';

const BALLOT = { round: 1, leader: 1 };
const READ = { type: 'readIndex', epoch: 1, nonce: 7, promised: BALLOT } as const;

function elected(options: Partial<CoresOptions> = {}): Cores {
  const cores = new Cores({ replicas: 3, ...options });
  // After its start, an acceptor waits for the end of any lease that it may have granted.
  cores.nowMs += 2 * cores.limits.leaseGrantMs;
  cores.elect(1);
  return cores;
}

function forwardedBy2(cores: Cores, text: string): void {
  cores.input(1, { type: 'propose', bytes: new TextEncoder().encode(text), awaitedBy: [2] });
}

/** Selects every message except the followers' votes, so that the leader learns nothing. */
function exceptVotes({ from, message }: Envelope): boolean {
  return from === 1 || message.type !== 'accepted';
}

function withOpenWrite(options: Partial<CoresOptions> = {}): Cores {
  const cores = elected(options);
  forwardedBy2(cores, 'a');
  cores.deliver(exceptVotes);
  return cores;
}

describe('a forwarded write', () => {
  test('is learned by its follower before the leader, with all slots before it', () => {
    const cores = elected();
    cores.propose(1, 'own');
    forwardedBy2(cores, 'a');
    cores.deliver(exceptVotes);
    expect([1, 2, 3].map((id) => cores.log(id))).toEqual([
      ['NOOP'],
      ['NOOP', 'own', 'a'],
      ['NOOP'],
    ]);
  });

  test.each([1, 2])('is not learned until the vote of replica %i is durable', (id) => {
    const cores = elected();
    cores.hangDisk(id);
    forwardedBy2(cores, 'a');
    cores.deliver(exceptVotes);
    expect(cores.log(2)).toEqual(['NOOP']);
    cores.wakeDisk(id);
    cores.deliver(exceptVotes);
    expect(cores.log(2)).toEqual(['NOOP', 'a']);
  });

  test('is not learned across a gap that a late accept fills before it is durable', () => {
    const cores = elected();
    forwardedBy2(cores, 'a');
    const late = cores.take(({ to }) => to === 2);
    forwardedBy2(cores, 'b');
    cores.deliver(exceptVotes);
    cores.hangDisk(2);
    cores.waiting.push(...late);
    cores.deliver(exceptVotes);
    expect(cores.log(2)).toEqual(['NOOP']);
  });

  test.each([
    ['the votes are of different ballots', { round: 2, leader: 1 }, false],
    ['the follower is suspect', BALLOT, true],
  ])('is not learned if %s', (_, ballot, isSuspect) => {
    const cores = elected();
    cores.propose(1, 'a');
    cores.deliver(exceptVotes);
    if (isSuspect) cores.input(2, { type: 'suspect' });
    expect(cores.inject(1, 2, { type: 'accepted', epoch: 1, ballot, slot: 2 })).toEqual([]);
  });

  test.each<[string, Partial<CoresOptions>, number]>([
    ['with five replicas and a leader lease', { replicas: 5, limits: { leaseGrantMs: 200 } }, 1],
    [
      'at a follower without a vote, with a leader lease',
      { nonVoting: [2], limits: { leaseGrantMs: 200 } },
      1,
    ],
    ['where two of five are a quorum', { replicas: 5, quorums: { phase1: 4, phase2: 2 } }, 2],
  ])('%s, the follower knows as much as reads cover', (_, options, slots) => {
    const cores = withOpenWrite(options);
    expect([cores.log(2).length, readBound(cores.core(1))]).toEqual([slots, slots]);
  });

  test('raises the read bound in the step that shares the vote', () => {
    const cores = elected();
    forwardedBy2(cores, 'a');
    const shared = () => cores.sentOf('accepted', 1).filter(({ to }) => to === 2).length;
    expect([shared(), readBound(cores.core(1))]).toEqual([0, 1]);
    cores.deliver(({ to }) => to === 1);
    expect([shared(), readBound(cores.core(1))]).toEqual([1, 2]);
  });

  test.each([1, 3])('is covered by a later read at replica %i', (id) => {
    const cores = withOpenWrite();
    cores.input(id, { type: 'read', nonce: 7 });
    cores.deliver(exceptVotes);
    expect(cores.effects(id, 'readIndexed')).toMatchObject([{ readIndex: 2 }]);
  });

  test('is learned from an open read index only with a durable vote', () => {
    const cores = elected();
    cores.hangDisk(3);
    forwardedBy2(cores, 'a');
    cores.input(3, { type: 'read', nonce: 7 });
    cores.deliver(exceptVotes);
    expect(cores.log(3)).toEqual(['NOOP']);
    cores.wakeDisk(3);
    cores.deliver(exceptVotes);
    expect(cores.log(3)).toEqual(['NOOP', 'a']);
  });

  test.each<[string, Partial<CoresOptions>]>([
    ['has no vote', { nonVoting: [3] }],
    ['is no quorum with the leader', { quorums: { phase1: 1, phase2: 3 } }],
  ])("is not learned from the leader's vote by a member that %s", (_, options) => {
    const cores = withOpenWrite(options);
    expect(cores.core(3).acceptor.accepted.has(2)).toBe(true);
    cores.inject(1, 3, { type: 'accepted', epoch: 1, ballot: BALLOT, slot: 2 });
    cores.input(3, { type: 'read', nonce: 7 });
    cores.deliver(exceptVotes);
    expect(cores.log(3)).toEqual(['NOOP']);
  });

  test('keeps later heartbeats from proving freshness until the leader knows it', () => {
    const cores = withOpenWrite();
    const asOf = () => [1, 3].map((id) => knownAsOf(cores.core(id), cores.nowMs)?.atMs ?? 0);
    for (let tick = 0; tick < 20; tick += 1) {
      cores.nowMs += 10;
      cores.tick(1);
      cores.deliver(exceptVotes);
    }
    expect(Math.max(...asOf())).toBe(0);
    cores.run(10);
    expect(Math.min(...asOf())).toBeGreaterThan(100);
  });
});

describe("a follower's read", () => {
  test('is answered at once, releases no other read, and is no sign of life', () => {
    const cores = elected();
    cores.input(1, { type: 'read', nonce: 1 });
    cores.tick(1, 3);
    expect(cores.inject(2, 1, READ)).toMatchObject([
      { to: 2, message: { nonce: 7, readIndex: 1 } },
    ]);
    expect(cores.leaderRole(1).ticksSinceHeard.get(2)).toBe(3);
  });

  test.each([
    ['it has promised a higher ballot', {}, { round: 2, leader: 3 }],
    ['two replicas are not a quorum', { replicas: 5 }, BALLOT],
    ['it has no vote', { nonVoting: [2] }, BALLOT],
  ])('needs a round if %s', (_, options, promised) => {
    const cores = elected(options);
    cores.inject(2, 1, { ...READ, promised });
    expect(cores.sentOf('readIndexed')).toEqual([]);
    expect(cores.leaderRole(1).reads.round?.waiters).toEqual([{ from: 2, nonce: 7 }]);
  });

  test("is not answered before the leader's NOOP is chosen, or after a stop", () => {
    const cores = new Cores({ replicas: 3 });
    cores.input(1, { type: 'campaign' });
    cores.deliver(exceptVotes);
    expect(cores.inject(2, 1, READ)).toEqual([]);
    cores.deliver();
    cores.stop(1, [1, 2]);
    expect(cores.inject(2, 1, READ)).toEqual([]);
  });

  test.each<[string, (cores: Cores) => unknown]>([
    ['is suspect', (cores) => cores.input(2, { type: 'suspect' })],
    ['has an open stop', (cores) => cores.stop(1, [1, 2])],
  ])('confirms nothing if it %s', (_, prepare) => {
    const cores = elected();
    prepare(cores);
    cores.deliver(exceptVotes);
    cores.input(2, { type: 'read', nonce: 7 });
    expect(cores.sentOf('readIndex')[0]?.message).toEqual({ ...READ, promised: undefined });
  });
});

test('chosen slots are announced once, and not if an accept has carried them', () => {
  const cores = elected();
  cores.propose(1, 'a');
  cores.deliver();
  cores.propose(1, 'b');
  expect(hasUnannounced(cores.core(1))).toBe(false);
  cores.deliver();
  expect(hasUnannounced(cores.core(1))).toBe(true);
  cores.input(1, { type: 'announce', to: [3] });
  cores.deliver();
  expect(cores.log(3)).toEqual(['NOOP', 'a', 'b']);
  expect(cores.log(2)).toEqual(['NOOP', 'a']);
  expect(hasUnannounced(cores.core(1))).toBe(false);
});
