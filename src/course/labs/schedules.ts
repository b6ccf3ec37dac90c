/** Message delivery schedules for testing lab code. `run.ts` documents their syntax. */
import { assert } from '../../runtime/assert.ts';
import { draw } from '../../paxos/random.ts';
import type { Lab } from '../labs.ts';
import { type Run, VALUES } from './run.ts';

const MOVES_PER_ACCEPTOR = 30;
const MAX_BALLOT_GAP = 3;
const RESTART_CHANCE = 0.1;
const REPEAT_CHANCE = 0.2;

/** For each lab, a fixed schedule with three acceptors that exposes the bug in the starter code. */
export const STORIES: Readonly<Record<Lab['number'], readonly string[]>> = {
  1: [...phase1(1, 'P1', 'A1 A2'), ...each('accept 1', 'A1 A3')],
  2: [...bothPhases(1, 'P1', 'A1 A2'), 'restart A2', ...bothPhases(2, 'P2', 'A2 A3')],
  3: [...bothPhases(1, 'P1', 'A1 A2'), ...bothPhases(2, 'P2', 'A2 A3')],
  4: [
    'start 1 P1',
    'prepare 1 A2',
    ...bothPhases(2, 'P2', 'A2 A3'),
    ...phase1(3, 'P1', 'A1'),
    'promise 1 A2',
    ...each('accept 3', 'A1 A2'),
  ],
  5: [
    ...phase1(1, 'P1', 'A1 A2'),
    'accept 1 A1',
    'accepted 1 A1',
    ...phase1(2, 'P2', 'A2 A3'),
    'accept 2 A2',
    ...phase1(3, 'P1', 'A1 A3'),
    'accept 3 A3',
    'accepted 3 A3',
    ...bothPhases(4, 'P2', 'A1 A2'),
  ],
};

function each(message: string, acceptors: string): readonly string[] {
  return acceptors.split(' ').map((name) => `${message} ${name}`);
}

function phase1(ballot: number, proposer: string, acceptors: string): readonly string[] {
  return [
    `start ${ballot} ${proposer}`,
    ...each(`prepare ${ballot}`, acceptors),
    ...each(`promise ${ballot}`, acceptors),
  ];
}

function bothPhases(ballot: number, proposer: string, acceptors: string): readonly string[] {
  return [...phase1(ballot, proposer, acceptors), ...each(`accept ${ballot}`, acceptors)];
}

/**
 * Generates a random schedule from the messages sent so far, until the user's code fails a check or
 * the length limit is reached.
 */
export function* randomMoves(run: Run, seed: number, hasCrashes: boolean): Generator<string> {
  const random = randomOf(seed);
  const { acceptorNames, underWay } = run;
  // Use high loss rates for accept messages, which is what makes proposers see conflicting votes.
  const acceptLoss = random.pick([0, 0.5, 0.8]);
  const otherLoss = random.pick([0, 0.2]);
  const startChance = random.pick([0, 0.1]);
  let ballot = 0;
  while (
    run.mistake === undefined &&
    run.moves.length < MOVES_PER_ACCEPTOR * acceptorNames.length
  ) {
    if (underWay.size === 0 || random.chance(startChance)) {
      ballot += random.between(1, MAX_BALLOT_GAP);
      yield `start ${ballot} ${random.pick([...VALUES.keys()])}`;
    } else if (hasCrashes && random.chance(RESTART_CHANCE)) {
      yield `restart ${random.pick(acceptorNames)}`;
    } else {
      const move = random.pick(random.chance(REPEAT_CHANCE) ? run.sent : [...underWay]);
      if (random.chance(move.startsWith('accept ') ? acceptLoss : otherLoss)) underWay.delete(move);
      else yield move;
    }
  }
}

function randomOf(seed: number) {
  const state = { random: seed };
  const between = (low: number, high: number): number => draw(state, low, high);
  return {
    between,
    chance: (share: number): boolean => between(0, 99) < share * 100,
    pick<T>(items: readonly T[]): T {
      const item = items[between(0, items.length - 1)];
      assert(item !== undefined, 'there is something to pick');
      return item;
    },
  };
}
