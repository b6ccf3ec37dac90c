/**
 * How a replica becomes leader: phase 1 for all open slots, what promises report, and what a new
 * leader proposes.
 */
import { describe, expect, test } from 'vitest';
import type { Command, Proposal } from '../../src/paxos/command.ts';
import type { PromiseMessage } from '../../src/paxos/messages.ts';
import { Cores } from './cores.ts';

const EPOCH = 1;

function batch(text: string): Command {
  return { type: 'batch', timeMs: 5, bytes: new TextEncoder().encode(text) };
}

function proposal(slot: number, round: number, leader: number, text: string): Proposal {
  return { slot, ballot: { round, leader }, command: batch(text) };
}

/** A promise from replica 2 to replica 1 in ballot 9.1, unless `parts` says otherwise. */
function promise(parts: Partial<PromiseMessage> = {}): PromiseMessage {
  const ballot = { round: 9, leader: 1 };
  return {
    type: 'promise',
    epoch: EPOCH,
    ballot,
    chosenUpTo: 0,
    part: 0,
    parts: 1,
    accepted: [],
    ...parts,
  };
}

/** Replica 1 campaigns in ballot 9.1. It receives only the messages that the test injects. */
function campaigning(replicas = 3): Cores {
  const cores = new Cores({ replicas });
  const promised = { round: 8, leader: 2 };
  cores.inject(2, 1, { type: 'rejected', epoch: EPOCH, ballot: promised, promised });
  cores.input(1, { type: 'campaign' });
  cores.deliver(({ to }) => to === 1);
  cores.take();
  expect(cores.core(1).acceptor.promised).toEqual({ round: 9, leader: 1 });
  return cores;
}

describe('phase 1', () => {
  test('a new round is durable before the first `prepare` leaves (M12)', () => {
    const cores = new Cores({ replicas: 3 });
    cores.hangDisk(1);
    cores.input(1, { type: 'campaign' });
    cores.tick(1, 20);
    expect(cores.sentOf('prepare')).toEqual([]);
    cores.wakeDisk(1);
    expect(cores.sentOf('prepare').map(({ to }) => to)).toEqual(expect.arrayContaining([2, 3]));
  });

  test('a ballot is never used twice, not even across restarts (M11)', () => {
    const cores = new Cores({ replicas: 3 });
    cores.input(1, { type: 'campaign' });
    cores.restart(1);
    cores.input(1, { type: 'campaign' });
    const rounds = cores.sentOf('prepare').map(({ message }) => message.ballot.round);
    expect(rounds).toEqual([1, 1, 2, 2]);
  });

  test('one phase 1 covers all open slots, and `accept` only leaves after it', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    for (const text of ['a', 'b', 'c']) cores.propose(1, text);
    cores.deliver();
    expect(cores.sentOf('prepare')).toHaveLength(2);
    expect(cores.log(1)).toEqual(['NOOP', 'a', 'b', 'c']);
  });

  test('a duplicate promise from one acceptor counts once (M08)', () => {
    const cores = campaigning(5);
    cores.inject(2, 1, promise());
    cores.inject(2, 1, promise());
    expect(cores.core(1).role.name).toBe('candidate');
    cores.inject(3, 1, promise());
    expect(cores.core(1).role.name).toBe('leader');
  });

  test('a promise for another ballot does not count, even if it is an older ballot of the same candidate', () => {
    const cores = campaigning();
    cores.inject(2, 1, promise({ ballot: { round: 8, leader: 1 } }));
    expect(cores.core(1).role.name).toBe('candidate');
  });

  test('with four replicas, three must promise; two in each half decide nothing (M23)', () => {
    const cores = campaigning(4);
    cores.inject(2, 1, promise());
    expect(cores.core(1).role.name).toBe('candidate');
    cores.inject(4, 1, promise());
    expect(cores.core(1).role.name).toBe('leader');
  });

  test('phase 1 uses its own quorum size from the membership, and so does phase 2', () => {
    const cores = new Cores({ replicas: 4, quorums: { phase1: 3, phase2: 2 } });
    cores.input(1, { type: 'campaign' });
    cores.deliver(({ message, to }) => message.type !== 'prepare' || to === 2);
    expect(cores.core(1).role.name).toBe('candidate');
    cores.run(11);
    cores.leaderRole(1);
    cores.isolate(3);
    cores.isolate(4);
    cores.propose(1, 'x');
    cores.deliver();
    expect(cores.log(1)).toContain('x');
  });
});

describe('a promise', () => {
  test('reports the highest accepted proposal of every slot above the chosen ones, in full', () => {
    const cores = new Cores({ replicas: 3, limits: { promisePartBytes: 1 } });
    cores.elect(1);
    cores.cut('2>1', '3>1');
    for (const text of ['a', 'b', 'c']) cores.propose(1, text);
    cores.deliver();
    cores.inject(1, 2, { type: 'prepare', epoch: EPOCH, ballot: { round: 7, leader: 1 }, from: 1 });
    const parts = cores
      .sentOf('promise', 2)
      .map(({ message }) => message)
      .slice(-3);
    expect(parts.map(({ part }) => part)).toEqual([0, 1, 2]);
    expect(parts.map((message) => message.parts)).toEqual([3, 3, 3]);
    expect(parts.flatMap(({ accepted }) => accepted.map(({ slot }) => slot))).toEqual([2, 3, 4]);
    expect(parts[0]?.chosenUpTo).toBe(1);
  });

  test('includes proposals that are still being written, and waits until they are durable', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.deliver();
    cores.hangDisk(2);
    cores.propose(1, 'x');
    cores.deliver();
    cores.inject(1, 2, { type: 'prepare', epoch: EPOCH, ballot: { round: 7, leader: 1 }, from: 1 });
    expect(cores.sentOf('promise', 2).filter(({ message }) => message.ballot.round === 7)).toEqual(
      [],
    );
    cores.wakeDisk(2);
    const [report] = cores.sentOf('promise', 2).filter(({ message }) => message.ballot.round === 7);
    expect(report?.message.accepted.map(({ slot }) => slot)).toEqual([2]);
  });

  test('counts only when all parts of its report have arrived (M29)', () => {
    const cores = campaigning();
    const accepted = [proposal(1, 3, 2, 'first')];
    cores.inject(2, 1, promise({ parts: 2, part: 0, accepted }));
    cores.inject(2, 1, promise({ parts: 2, part: 0, accepted }));
    expect(cores.core(1).role.name).toBe('candidate');
    cores.inject(2, 1, promise({ parts: 2, part: 1, accepted: [proposal(2, 3, 2, 'second')] }));
    expect(cores.leaderRole(1).inFlight.get(2)?.command).toEqual(batch('second'));
  });

  test('does not combine parts of two different reports', () => {
    const cores = campaigning();
    cores.inject(2, 1, promise({ parts: 2, part: 0, accepted: [proposal(1, 3, 2, 'a')] }));
    cores.inject(2, 1, promise({ parts: 3, part: 1, chosenUpTo: 0 }));
    expect(cores.core(1).role.name).toBe('candidate');
    cores.inject(2, 1, promise({ parts: 3, part: 2 }));
    expect(cores.core(1).role.name).toBe('candidate');
    cores.inject(2, 1, promise({ parts: 3, part: 0 }));
    expect(cores.core(1).role.name).toBe('leader');
  });
});

describe('a new leader', () => {
  test('proposes for each open slot what was reported with the highest ballot (PMS P2c, M06)', () => {
    const cores = campaigning(5);
    cores.inject(2, 1, promise({ accepted: [proposal(1, 1, 2, 'old'), proposal(3, 4, 3, 'x')] }));
    cores.inject(3, 1, promise({ accepted: [proposal(1, 2, 3, 'new')] }));
    const { inFlight, firstOwnSlot } = cores.leaderRole(1);
    expect(inFlight.get(1)?.command).toEqual(batch('new'));
    expect(inFlight.get(3)?.command).toEqual(batch('x'));
    expect(firstOwnSlot).toBe(4);
  });

  test('fills a gap with `NOOP` and then proposes a `NOOP` of its own ballot (M31)', () => {
    const cores = campaigning();
    cores.inject(2, 1, promise({ accepted: [proposal(2, 4, 2, 'x')] }));
    const { inFlight } = cores.leaderRole(1);
    const ballot = { round: 9, leader: 1 };
    expect(inFlight.get(1)?.command).toMatchObject({ type: 'noop', ballot });
    expect(inFlight.get(3)?.command).toMatchObject({ type: 'noop', ballot });
    expect([...inFlight.keys()]).toEqual([1, 2, 3]);
  });

  test('keeps the stamp of an inherited batch, and continues cluster time from it once it is applied', () => {
    const cores = campaigning();
    const late = { type: 'batch', timeMs: 70_000, bytes: new Uint8Array([1]) } as const;
    const accepted = [{ slot: 1, ballot: { round: 1, leader: 2 }, command: late }];
    cores.nowMs = 1_000_000;
    cores.inject(2, 1, promise({ accepted }));
    const { inFlight } = cores.leaderRole(1);
    expect(inFlight.get(1)?.command.timeMs).toBe(70_000);
    expect(inFlight.get(2)?.command.timeMs).toBe(0);
    cores.input(1, { type: 'applied', upTo: 0, timeMs: 70_000 });
    cores.nowMs += 250.7;
    cores.propose(1, 'next');
    expect(inFlight.get(3)?.command.timeMs).toBe(70_250);
  });
});

describe('a candidate that is behind', () => {
  test('treats all slots up to the highest reported `chosenUpTo` as chosen and catches up first', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.isolate(3);
    for (const text of ['a', 'b', 'c']) cores.propose(1, text);
    cores.run(10);
    expect(cores.log(2)).toEqual(['NOOP', 'a', 'b', 'c']);
    cores.heal();
    cores.isolate(1);
    cores.tick(2, 40);
    cores.input(3, { type: 'campaign' });
    cores.deliver();
    expect(cores.log(3).slice(0, 4)).toEqual(['NOOP', 'a', 'b', 'c']);
    expect(cores.leaderRole(3).firstOwnSlot).toBe(5);
    const slots = cores.sentOf('accept', 3).map(({ message }) => message.slot);
    expect(Math.min(...slots)).toBe(5);
  });

  test('pauses between requests for slots that no peer serves, and gives up in the end', () => {
    const cores = campaigning();
    cores.isolate(2);
    cores.inject(2, 1, promise({ chosenUpTo: 10 }));
    expect(cores.core(1).role.name).toBe('candidate');
    cores.tick(1, 20);
    expect(cores.effects(1, 'fetch').length).toBeGreaterThan(2);
    expect(cores.effects(1, 'fetch').length).toBeLessThanOrEqual(10);
    cores.tick(1, 2 * cores.limits.leaderTimeoutTicks);
    expect(cores.core(1).role.name).toBe('follower');
  });
});

describe('a slow campaign', () => {
  // Only two promises get through before the next `prepare`, as if the queue to the peer were full.
  test('receives a long report part by part, although not all parts get through at once', () => {
    const cores = new Cores({ replicas: 3, limits: { promisePartBytes: 1 } });
    cores.elect(1);
    cores.cut('2>1', '3>1');
    for (const text of ['a', 'b', 'c', 'd', 'e', 'f', 'g']) cores.propose(1, text);
    cores.deliver();
    cores.isolate(1);
    cores.tick(3, cores.limits.leaderTimeoutTicks);
    cores.input(2, { type: 'campaign' });
    for (let asked = 0; asked < 4; asked += 1) {
      cores.deliver(({ from, message, to }) => message.type !== 'promise' || from === to);
      const promises = cores.take(({ message }) => message.type === 'promise');
      for (const { from, to, message } of promises.slice(0, 2)) cores.inject(from, to, message);
      cores.tick(2, cores.limits.retransmitTicks);
    }
    expect(cores.core(2).role.name).toBe('leader');
  });

  test('succeeds although each write takes longer than the initial campaign timeout', () => {
    const cores = new Cores({ replicas: 3 });
    cores.isolate(3);
    const writeTicks = 2 * cores.limits.leaderTimeoutTicks + 5;
    for (const id of [1, 2]) cores.hangDisk(id);
    const isLed = (): boolean => [1, 2].some((id) => cores.core(id).role.name === 'leader');
    for (let writes = 0; writes < 100 && !isLed(); writes += 1) {
      cores.run(writeTicks);
      for (const id of [1, 2]) {
        cores.wakeDisk(id);
        cores.hangDisk(id);
      }
    }
    expect(isLed()).toBe(true);
  });

  test('waits longer after each time that it is overtaken before anything is chosen', () => {
    expect(waitAfter(1)).toBeLessThanOrEqual(1);
    expect(waitAfter(3)).toBeGreaterThan(2);
  });
});

/**
 * Lets replica 1 campaign this often, each time refused for a higher promise. Returns its next wait
 * in leader timeouts.
 */
function waitAfter(campaigns: number): number {
  const cores = new Cores({ replicas: 3 });
  for (let campaign = 0; campaign < campaigns; campaign += 1) {
    cores.input(1, { type: 'campaign' });
    const ballot = cores.core(1).acceptor.promised;
    const promised = { round: ballot.round + 1, leader: 2 };
    cores.inject(2, 1, { type: 'rejected', epoch: EPOCH, ballot, promised });
    cores.deliver(({ to }) => to === 1);
    cores.take();
    expect(cores.core(1).role.name).toBe('follower');
  }
  let ticks = 0;
  for (; cores.core(1).role.name === 'follower'; ticks += 1) cores.tick(1, 1);
  return ticks / cores.limits.leaderTimeoutTicks;
}
