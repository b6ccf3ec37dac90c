/** A follower of five collects its own quorum of votes, and of confirmations. */
import { describe, expect, test } from 'vitest';
import { Cores, type CoresOptions, type Envelope } from '../cores.ts';

const ASKED = { type: 'confirmRead', epoch: 1, ballot: { round: 1, leader: 1 }, nonce: 7 } as const;

function elected(options: Partial<CoresOptions> = {}): Cores {
  const cores = new Cores({ replicas: 5, ...options });
  cores.elect(1);
  return cores;
}

/** Delivers only what these replicas send to replica 2. */
function answer(cores: Cores, ...ids: readonly number[]): void {
  cores.deliver(({ from, to }) => to === 2 && (from === 2 || ids.includes(from)));
}

const isRequest = ({ message }: Envelope): boolean =>
  message.type === 'accept' || message.type === 'confirmRead';

function forward(cores: Cores): void {
  cores.input(1, { type: 'propose', bytes: Buffer.from('a'), awaitedBy: [2] });
  cores.deliver(({ from, to }) => from === 1 && to !== 2);
}

function collect(cores: Cores, nonce = 7): void {
  cores.input(2, { type: 'collectRead', nonce });
  cores.deliver(isRequest);
}

describe('a write', () => {
  test.each([
    [[], 3],
    [[2], 4],
  ])('with the members %j not voting, is learned with the vote of %i', (nonVoting, last) => {
    const cores = elected({ nonVoting });
    forward(cores);
    answer(cores, 1, last - 1);
    expect(cores.log(2)).toEqual(['NOOP']);
    answer(cores, last);
    expect([cores.log(1), cores.log(2)]).toEqual([['NOOP'], ['NOOP', 'a']]);
  });

  test("is not learned without the leader's vote", () => {
    const cores = elected();
    cores.hangDisk(1);
    forward(cores);
    answer(cores, 1, 3, 4, 5);
    expect(cores.log(2)).toEqual(['NOOP']);
  });

  test('is learned from votes that arrive before the proposal, which are then forgotten', () => {
    const cores = elected();
    forward(cores);
    cores.deliver((envelope) => envelope.to === 2 && !isRequest(envelope));
    expect(cores.log(2)).toEqual(['NOOP']);
    answer(cores, 1);
    expect(cores.log(2)).toEqual(['NOOP', 'a']);
    expect(cores.core(2).tally.votes.size).toBe(0);
  });

  test('does not count a vote of another ballot', () => {
    const cores = elected();
    cores.elect(1);
    forward(cores);
    cores.inject(3, 2, { type: 'accepted', epoch: 1, ballot: ASKED.ballot, slot: 3 });
    answer(cores, 1);
    expect(cores.log(2)).toEqual(['NOOP', 'NOOP']);
  });

  test('is learned without the stop that follows it', () => {
    const cores = elected();
    forward(cores);
    cores.stop(1, [1, 2, 3, 4]);
    cores.deliver(({ from, to }) => from === 1 || to !== 1);
    expect(cores.log(2)).toEqual(['NOOP', 'a']);
  });
});

describe('a read', () => {
  test.each<[string, Partial<CoresOptions>, number[], number]>([
    ['a third voter', {}, [1], 3],
    ["the leader's bound", {}, [3, 4, 5], 1],
    ['three others if its replica has no vote', { nonVoting: [2] }, [1, 3], 4],
  ])('waits for %s', (_, options, first, last) => {
    const cores = elected(options);
    collect(cores);
    answer(cores, ...first);
    expect(cores.effects(2, 'readIndexed')).toEqual([]);
    answer(cores, last);
    expect(cores.effects(2, 'readIndexed')).toMatchObject([{ nonce: 7, readIndex: 1 }]);
    expect([1, 3].flatMap((id) => cores.effects(id, 'alarm'))).toEqual([]);
  });

  test('covers a slot whose vote the leader has shared', () => {
    const cores = elected();
    forward(cores);
    collect(cores);
    answer(cores, 1, 3);
    expect(cores.effects(2, 'readIndexed')).toMatchObject([{ readIndex: 2 }]);
  });

  test('is not confirmed by the answers to an earlier one', () => {
    const cores = elected();
    collect(cores, 6);
    cores.input(2, { type: 'collectRead', nonce: 7 });
    answer(cores, 1, 3, 4, 5);
    expect(cores.effects(2, 'readIndexed')).toEqual([]);
  });

  test.each([2, 3])('is not confirmed by the suspect replica %i', (id) => {
    const cores = elected();
    cores.input(id, { type: 'suspect' });
    collect(cores);
    answer(cores, 1, 3);
    expect(cores.effects(2, 'readIndexed')).toEqual([]);
  });

  test('is not confirmed by a voter with a higher promise', () => {
    const cores = elected();
    cores.input(3, { type: 'campaign' });
    expect(cores.inject(2, 3, ASKED)).toEqual([]);
  });

  test('gets neither a bound nor a confirmation while a stop is open', () => {
    const cores = elected();
    cores.stop(1, [1, 2, 3, 4]);
    collect(cores);
    expect(cores.sentOf('confirmRead')).toHaveLength(4);
    expect(cores.sentOf('readConfirmed')).toEqual([]);
  });

  test("gets no bound before the leader's NOOP is chosen, and is served afterwards", () => {
    const cores = new Cores({ replicas: 5 });
    cores.input(1, { type: 'campaign' });
    cores.deliver(({ message }) => message.type !== 'accepted');
    collect(cores);
    cores.deliver();
    expect(cores.sentOf('readConfirmed', 1)).toEqual([]);
    expect(cores.effects(2, 'readIndexed')).toMatchObject([{ nonce: 7, readIndex: 1 }]);
  });

  test('is no sign of life, of the leader or for it', () => {
    const cores = elected();
    for (const id of [1, 2, 3]) cores.tick(id, 3);
    collect(cores);
    answer(cores, 1, 3);
    expect([2, 3].map((id) => cores.core(id).election.ticksSinceLeader)).toEqual([3, 3]);
    expect(cores.leaderRole(1).ticksSinceHeard.get(2)).toBe(3);
  });
});
