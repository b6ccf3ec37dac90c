/** A peer says that a command was chosen, and this replica's vote in that ballot is for another. */
import { expect, test } from 'vitest';
import { Disagreement } from '../../src/paxos/disagreement.ts';
import type { Command } from '../../src/paxos/command.ts';
import { Cores } from './cores.ts';

function batch(text: string): Command {
  return { type: 'batch', timeMs: 5, bytes: new TextEncoder().encode(text) };
}

const VOTE = { epoch: 1, ballot: { round: 1, leader: 1 }, slot: 1, command: batch('x') };

function fetchedFrom(from: number): Cores {
  const cores = new Cores({ replicas: 3 });
  cores.inject(1, 3, { type: 'accept', chosenUpTo: 0, ...VOTE });
  const proposals = [{ ...VOTE, command: batch('y') }];
  cores.input(3, { type: 'fetched', from, proposals, floor: undefined });
  return cores;
}

test('a replica stops if its leader has another history', () => {
  expect(() => fetchedFrom(1)).toThrow(Disagreement);
});

test('the history of any other peer is refused with an alarm', () => {
  const cores = fetchedFrom(2);
  expect(cores.core(3).learner.chosenUpTo).toBe(0);
  expect(cores.effects(3, 'alarm')).toMatchObject([{ from: 2 }]);
});
