/** Old messages of leaders and candidates, and answers to them, that arrive again and again. */
import { describe, expect, test } from 'vitest';
import type { Ballot } from '../../../../../src/paxos/ballot.ts';
import { Echoes } from '../../network/echoes.ts';
import { Random } from '../../random.ts';
import { VirtualTime } from '../../time/virtual-time.ts';

const OLD = { round: 1, leader: 1 };
const NEW = { round: 2, leader: 2 };

function heartbeat(ballot: Ballot) {
  return { type: 'heartbeat', epoch: 1, ballot, beat: 1, chosenUpTo: 0 } as const;
}

function world() {
  const time = new VirtualTime();
  const echoes = new Echoes(time);
  const arrived: string[] = [];
  const note = (at: number, ballot: Ballot): void =>
    echoes.note(at, heartbeat(ballot), () => arrived.push(`${at}: ${ballot.round}`));
  const begin = (over: Ballot): boolean =>
    echoes.begin([1, 2], {
      random: new Random(1),
      everyMs: 10,
      isWanted: (_, { round }) => round <= over.round,
    });
  const runTo = (atMs: number): void => {
    while (time.nowMs() < atMs && time.step());
  };
  return { arrived, begin, echoes, note, runTo };
}

describe('echoes', () => {
  test('arrive again and again until they are stopped', () => {
    const { arrived, begin, echoes, note, runTo } = world();
    note(2, OLD);
    note(2, NEW);
    expect(begin(OLD)).toBe(true);
    runTo(25);
    echoes.end();
    runTo(100);
    expect(arrived.length).toBeGreaterThanOrEqual(3);
    expect(new Set(arrived)).toEqual(new Set(['2: 1']));
  });

  test('include answers to a leader', () => {
    const { arrived, begin, echoes, runTo } = world();
    const heard = { type: 'heard', epoch: 1, ballot: OLD, beat: 1, nonce: 1 } as const;
    echoes.note(2, heard, () => arrived.push('heard'));
    expect(begin(OLD)).toBe(true);
    runTo(25);
    echoes.end();
    expect(arrived.length).toBeGreaterThanOrEqual(3);
  });

  test('exclude unwanted ballots, and messages without a ballot', () => {
    const { arrived, begin, echoes, note, runTo } = world();
    note(1, NEW);
    const index = { type: 'readIndex', epoch: 1, nonce: 1 } as const;
    echoes.note(2, index, () => arrived.push('index'));
    expect(begin(OLD)).toBe(false);
    runTo(100);
    expect(arrived).toEqual([]);
  });
});
