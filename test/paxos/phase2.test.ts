/** The leader: votes, slot order, retransmission, and the proposal window. */
import { describe, expect, test } from 'vitest';
import { canPropose } from '../../src/paxos/phase2.ts';
import { Cores } from './cores.ts';

const EPOCH = 1;
const FIRST = { round: 1, leader: 1 };

describe('votes', () => {
  test('are sets of replica ids, so a duplicate `accepted` counts once (M08)', () => {
    const cores = new Cores({ replicas: 5 });
    cores.elect(1);
    cores.propose(1, 'x');
    cores.deliver(({ to, message }) => to === 1 && message.type === 'accepted');
    const vote = { type: 'accepted', epoch: EPOCH, ballot: FIRST, slot: 2 } as const;
    for (let copy = 0; copy < 5; copy += 1) cores.inject(2, 1, vote);
    expect(cores.log(1)).toEqual(['NOOP']);
    cores.inject(3, 1, vote);
    expect(cores.log(1)).toEqual(['NOOP', 'x']);
  });

  test('are matched on ballot and slot, and a refusal is not a vote (M21)', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.propose(1, 'x');
    cores.deliver(({ to, message }) => to === 1 && message.type === 'accepted');
    const other = { round: 1, leader: 2 };
    cores.inject(2, 1, { type: 'accepted', epoch: EPOCH, ballot: other, slot: 2 });
    cores.inject(2, 1, { type: 'accepted', epoch: EPOCH, ballot: FIRST, slot: 3 });
    cores.inject(2, 1, { type: 'rejected', epoch: EPOCH, ballot: FIRST, promised: FIRST });
    expect(cores.log(1)).toEqual(['NOOP']);
    cores.inject(2, 1, { type: 'accepted', epoch: EPOCH, ballot: FIRST, slot: 2 });
    expect(cores.log(1)).toEqual(['NOOP', 'x']);
  });

  test('from non-members and other epochs are ignored', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.propose(1, 'x');
    cores.deliver(({ to, message }) => to === 1 && message.type === 'accepted');
    cores.inject(9, 1, { type: 'accepted', epoch: EPOCH, ballot: FIRST, slot: 2 });
    cores.inject(2, 1, { type: 'accepted', epoch: 2, ballot: FIRST, slot: 2 });
    expect(cores.log(1)).toEqual(['NOOP']);
  });

  test('of the leader itself wait for its own write, while `accept` leaves at once', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.hangDisk(1);
    cores.propose(1, 'x');
    expect(cores.sentOf('accept', 1).filter(({ message }) => message.slot === 2)).toHaveLength(2);
    cores.cut('3>1');
    cores.deliver();
    expect(cores.log(1)).toEqual(['NOOP']);
    cores.wakeDisk(1);
    cores.deliver();
    expect(cores.log(1)).toEqual(['NOOP', 'x']);
  });

  test('of both are needed with two replicas, and none but its own with one', () => {
    const two = new Cores({ replicas: 2 });
    two.elect(1);
    two.cut('2>1');
    two.propose(1, 'x');
    two.deliver();
    expect(two.log(1)).toEqual(['NOOP']);
    const one = new Cores({ replicas: 1 });
    one.run(2);
    one.propose(1, 'x');
    one.run(1);
    expect(one.log(1)).toEqual(['NOOP', 'x']);
  });
});

describe('slots', () => {
  test('are chosen in any order but handed on in slot order (M35)', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    for (const text of ['a', 'b']) cores.propose(1, text);
    const second = cores.take(({ message }) => message.type === 'accept' && message.slot === 2);
    cores.deliver();
    expect(cores.leaderRole(1).inFlight.get(3)?.chosen).toBe(true);
    expect(cores.log(1)).toEqual(['NOOP']);
    cores.waiting.push(...second);
    cores.deliver();
    expect(cores.log(1)).toEqual(['NOOP', 'a', 'b']);
  });

  test('keep one command per ballot, also when it is sent again', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.propose(1, 'x');
    cores.take();
    cores.nowMs += 500;
    cores.tick(1, 20);
    const copies = cores.sentOf('accept', 1).filter(({ message }) => message.slot === 2);
    expect(copies.length).toBeGreaterThan(2);
    for (const { message } of copies) expect(message.command).toEqual(copies[0]?.message.command);
  });

  test('with large commands are sent again later than others', () => {
    const cores = new Cores({ replicas: 3, limits: { retransmitTicks: 10 } });
    cores.elect(1);
    cores.propose(1, 'x'.repeat(10 * 64 * 1024));
    cores.take();
    const copies = () => cores.sentOf('accept', 1).filter(({ message }) => message.slot === 2);
    cores.tick(1, 18);
    expect(copies()).toHaveLength(2);
    cores.tick(1, 4);
    expect(copies()).toHaveLength(4);
  });

  test('with large commands do not fill a slow link with copies', () => {
    const cores = new Cores({ replicas: 3, limits: { leaderTimeoutTicks: 1_000 } });
    cores.elect(1);
    cores.propose(1, 'x'.repeat(10 * 64 * 1024));
    const copies = () => cores.sentOf('accept', 1).filter(({ message }) => message.slot === 2);
    cores.tick(1, 180);
    expect(copies()).toHaveLength(4);
    cores.tick(1, 20);
    expect(copies()).toHaveLength(6);
  });

  test("are proposed only within the leader's window", () => {
    const cores = new Cores({ replicas: 3, limits: { proposalWindow: 2 } });
    cores.elect(1);
    cores.isolate(1);
    cores.propose(1, 'a');
    cores.propose(1, 'b');
    expect(canPropose(cores.core(1))).toBe(false);
    expect(() => cores.propose(1, 'c')).toThrow('within its window');
    cores.heal();
    cores.run(12);
    expect(canPropose(cores.core(1))).toBe(true);
  });

  test("are no longer proposed if the leader's store falls too far behind, which limits memory", () => {
    const cores = new Cores({ replicas: 3, limits: { openSlots: 5 }, applies: false });
    cores.elect(1);
    let proposed = 0;
    for (; canPropose(cores.core(1)) && proposed < 50; proposed += 1) {
      cores.propose(1, String(proposed));
      cores.deliver();
    }
    expect(cores.core(1).acceptor.accepted.size).toBe(5);
    cores.input(1, { type: 'applied', upTo: 5 });
    expect(canPropose(cores.core(1))).toBe(true);
  });

  test("beyond an acceptor's limit are refused, and accepted later when they are sent again", () => {
    const cores = new Cores({ replicas: 3, limits: { openSlots: 2 }, applies: false });
    const command = { type: 'noop', timeMs: 0, ballot: FIRST } as const;
    const accept = { type: 'accept', epoch: EPOCH, ballot: FIRST, command, chosenUpTo: 0 } as const;
    cores.inject(1, 2, { ...accept, slot: 3 });
    expect(cores.sentOf('accepted', 2)).toEqual([]);
    expect(cores.core(2).acceptor.accepted.size).toBe(0);
    cores.inject(1, 2, { ...accept, slot: 1, chosenUpTo: 1 });
    cores.input(2, { type: 'applied', upTo: 1 });
    cores.inject(1, 2, { ...accept, slot: 3 });
    expect(cores.sentOf('accepted', 2).map(({ message }) => message.slot)).toEqual([1, 3]);
  });

  test('are refused when open commands take too much memory, except for the next one to apply and duplicates', () => {
    const cores = new Cores({ replicas: 3, limits: { openBytes: 5 }, applies: false });
    const accept = (slot: number, text: string, round = FIRST.round): void => {
      const command = { type: 'batch', timeMs: 0, bytes: Buffer.from(text) } as const;
      const ballot = { ...FIRST, round };
      const message = { type: 'accept', epoch: EPOCH, ballot, slot, command } as const;
      cores.inject(1, 2, { ...message, chosenUpTo: 0 });
    };
    const accepted = (): number[] => cores.sentOf('accepted', 2).map(({ message }) => message.slot);
    accept(2, 'long one');
    accept(3, 'x');
    accept(2, 'long one');
    expect(accepted()).toEqual([2, 2]);
    accept(2, 'a', FIRST.round + 1);
    expect(accepted()).toEqual([2, 2]);
    accept(1, 'first', FIRST.round + 1);
    expect(accepted()).toEqual([2, 2, 1]);
    expect(cores.core(2).acceptor.openBytes).toBe(13);
  });

  test("are no longer proposed if the commands that the leader's store has not applied take too much memory", () => {
    const cores = new Cores({ replicas: 3, limits: { openBytes: 5 }, applies: false });
    cores.elect(1);
    cores.propose(1, '12345');
    cores.deliver();
    expect(canPropose(cores.core(1))).toBe(false);
    cores.input(1, { type: 'applied', upTo: 2 });
    expect(cores.core(1).acceptor.openBytes).toBe(0);
    expect(canPropose(cores.core(1))).toBe(true);
  });
});
