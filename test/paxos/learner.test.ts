/** How a replica learns which slots are chosen, and from whom it fetches them. */
import { describe, expect, test } from 'vitest';
import type { Command, EpochProposal } from '../../src/paxos/command.ts';
import type { Accept, Status } from '../../src/paxos/messages.ts';
import { Cores } from './cores.ts';

const EPOCH = 1;
const FIRST = { round: 1, leader: 1 };
const SECOND = { round: 2, leader: 2 };

function batch(text: string): Command {
  return { type: 'batch', timeMs: 5, bytes: new TextEncoder().encode(text) };
}

function accept(slot: number, text: string, options: Partial<Accept> = {}): Accept {
  const command = batch(text);
  return { type: 'accept', epoch: EPOCH, ballot: FIRST, slot, command, chosenUpTo: 0, ...options };
}

function chosenAt(slot: number, text: string, ballot = FIRST): EpochProposal {
  return { epoch: EPOCH, slot, ballot, command: batch(text) };
}

function statusOf(chosenUpTo: number): Status {
  return {
    type: 'status',
    epoch: EPOCH,
    promised: FIRST,
    chosenUpTo,
    appliedUpTo: chosenUpTo,
    revision: 0,
    version: '',
    floor: 0,
    suspect: false,
    stateHash: '0'.repeat(32),
    disk: 'ok',
    known: [],
  };
}

describe('a follower', () => {
  test('treats its own proposal as chosen when the leader of the same ballot announces the slot', () => {
    const cores = new Cores({ replicas: 3 });
    cores.inject(1, 3, accept(1, 'x'));
    expect(cores.log(3)).toEqual([]);
    cores.inject(1, 3, { type: 'heartbeat', epoch: EPOCH, ballot: FIRST, beat: 1, chosenUpTo: 1 });
    expect(cores.log(3)).toEqual(['x']);
  });

  test('does not treat a proposal from another ballot as chosen, because it may have lost (M33)', () => {
    const cores = new Cores({ replicas: 3 });
    cores.inject(1, 3, accept(1, 'lost'));
    cores.inject(2, 3, { type: 'heartbeat', epoch: EPOCH, ballot: SECOND, beat: 1, chosenUpTo: 1 });
    expect(cores.log(3)).toEqual([]);
    const proposals = [chosenAt(1, 'won', SECOND)];
    cores.input(3, { type: 'fetched', from: 2, proposals });
    expect(cores.log(3)).toEqual(['won']);
  });

  test('does not skip a gap', () => {
    const cores = new Cores({ replicas: 3 });
    cores.inject(1, 3, accept(2, 'b', { chosenUpTo: 2 }));
    expect(cores.log(3)).toEqual([]);
    cores.inject(1, 3, accept(1, 'a'));
    expect(cores.log(3)).toEqual(['a', 'b']);
  });

  test("does not apply an old leader's late announcement to the proposals of a newer leader", () => {
    const cores = new Cores({ replicas: 3 });
    cores.inject(2, 3, accept(1, 'x', { ballot: SECOND }));
    cores.inject(1, 3, { type: 'heartbeat', epoch: EPOCH, ballot: FIRST, beat: 1, chosenUpTo: 1 });
    cores.inject(1, 3, accept(1, 'y', { chosenUpTo: 1 }));
    expect(cores.log(3)).toEqual([]);
  });
});

describe('catching up', () => {
  test('records fetched slots before it serves them, and hands them on once', () => {
    const cores = new Cores({ replicas: 3 });
    const proposals = [1, 2].map((slot) => chosenAt(slot, `${slot}`));
    const effects = cores.input(3, { type: 'fetched', from: 1, proposals });
    const records = effects.filter(({ type }) => type === 'write');
    expect(records).toHaveLength(3);
    cores.input(3, { type: 'fetched', from: 1, proposals });
    expect(cores.log(3)).toEqual(['1', '2']);
  });

  test('uses an answer up to its first gap', () => {
    const cores = new Cores({ replicas: 3 });
    const proposals = [1, 3].map((slot) => chosenAt(slot, `${slot}`));
    cores.input(3, { type: 'fetched', from: 1, proposals });
    expect(cores.log(3)).toEqual(['1']);
  });

  test('stops the replica if its leader has a different command for a chosen slot (M43)', () => {
    const cores = new Cores({ replicas: 3, applies: false });
    cores.inject(2, 3, accept(1, 'x', { ballot: SECOND }));
    const proposals = [chosenAt(1, 'y')];
    expect(() => cores.input(3, { type: 'fetched', from: 2, proposals })).toThrow('I1');
  });

  test('asks the next peer if one cannot serve, and asks the failed one last', () => {
    const cores = new Cores({ replicas: 3 });
    cores.cut('3>1', '1>3', '3>2', '2>3');
    for (const peer of [1, 2]) {
      cores.inject(peer, 3, statusOf(5));
    }
    cores.tick(3, 12);
    const asked = cores.effects(3, 'fetch').map(({ to }) => to);
    expect(asked.slice(0, 3)).toEqual([1, 2, 1]);
  });

  test('reaches the third peer although the first two are unreachable', () => {
    const cores = new Cores({ replicas: 4 });
    cores.isolate(4);
    for (const peer of [1, 2, 3]) cores.inject(peer, 4, statusOf(5));
    cores.tick(4, 24);
    const asked = cores.effects(4, 'fetch').map(({ to }) => to);
    expect(asked.slice(0, 6)).toEqual([1, 2, 3, 1, 2, 3]);
  });

  test('stays with a peer that serves, although the leader, which cannot, has more slots too', () => {
    const cores = new Cores({ replicas: 3 });
    cores.isolate(3);
    cores.inject(1, 3, { type: 'heartbeat', epoch: EPOCH, ballot: FIRST, beat: 1, chosenUpTo: 5 });
    cores.inject(2, 3, statusOf(5));
    cores.tick(3, 7);
    const asked = (): number[] => cores.effects(3, 'fetch').map(({ to }) => to);
    expect(asked()).toEqual([1, 2]);
    for (const slot of [1, 2]) {
      const before = asked().length;
      const proposals = [chosenAt(slot, `${slot}`)];
      cores.input(3, { type: 'fetched', from: 2, proposals });
      expect(asked().slice(before)).toEqual([2]);
    }
  });

  test('waits while the store is behind, unless the next slot to apply is missing', () => {
    const cores = new Cores({ replicas: 3, limits: { openBytes: 5 }, applies: false });
    cores.input(3, { type: 'fetched', from: 1, proposals: [chosenAt(1, 'long one')] });
    cores.inject(1, 3, { type: 'heartbeat', epoch: EPOCH, ballot: FIRST, beat: 1, chosenUpTo: 9 });
    cores.tick(3, 20);
    expect(cores.effects(3, 'fetch')).toEqual([]);
    cores.input(3, { type: 'applied', upTo: 1 });
    const command = { type: 'batch', timeMs: 0, bytes: Buffer.from('long one') } as const;
    const accept = { type: 'accept', epoch: EPOCH, ballot: FIRST, command, chosenUpTo: 9 } as const;
    cores.inject(1, 3, { ...accept, slot: 3 });
    cores.tick(3, 5);
    expect(cores.core(3).acceptor.openBytes).toBeGreaterThan(5);
    expect(cores.effects(3, 'fetch')).not.toEqual([]);
  });

  test('fetches nothing more while the store is far behind', () => {
    const cores = new Cores({ replicas: 3, limits: { openSlots: 2 }, applies: false });
    const proposals = [1, 2, 3].map((slot) => chosenAt(slot, 'x'));
    cores.input(3, { type: 'fetched', from: 1, proposals });
    cores.inject(1, 3, { type: 'heartbeat', epoch: EPOCH, ballot: FIRST, beat: 1, chosenUpTo: 9 });
    cores.tick(3, 20);
    expect(cores.effects(3, 'fetch')).toEqual([]);
    cores.input(3, { type: 'applied', upTo: 3 });
    cores.tick(3, 5);
    expect(cores.effects(3, 'fetch')).not.toEqual([]);
  });
});

describe('after a restart', () => {
  test('durable proposals are still there, but only count as chosen once a leader says so', () => {
    const cores = new Cores({ replicas: 3 });
    cores.elect(1);
    cores.cut('2>1', '3>1');
    cores.propose(1, 'x');
    cores.deliver();
    cores.restart(2);
    expect(cores.core(2).acceptor.promised).toEqual(FIRST);
    expect(cores.core(2).acceptor.accepted.get(2)?.command).toMatchObject({ type: 'batch' });
    expect(cores.log(2)).not.toContain('x');
    cores.heal();
    cores.run(30);
    expect(cores.log(2)).toContain('x');
  });
});
