/**
 * Searches for a run in which the user's lab code fails, and shrinks it to a short counterexample.
 * Used by both `npm run lab` and the web UI.
 */
import type { Lab } from '../labs.ts';
import { ENDLESS, SEEDS, SIZES } from './limits.ts';
import { CodeError, type Compiled, type Mistake } from './reader-code.ts';
import { Run, type Setup, type Step } from './run.ts';
import { randomMoves, STORIES } from './schedules.ts';

/** The only lab tested with crashes, because only its acceptor has a disk. */
const LAB_WITH_CRASHES = 2;

/** A failed lab test, as plain data that can be sent to another thread. */
export interface Failure extends Mistake {
  /** The run that failed. Absent if the code never ran. */
  readonly run?: FailedRun;
}

export interface FailedRun {
  /** Process names in order: proposers, acceptors, then the learner. */
  readonly names: readonly string[];
  readonly steps: readonly Step[];
  /** 1-based number of the step with the first mistake. */
  readonly failedAt: number;
}

/** Wraps one run of the user's code. May throw `CodeError(ENDLESS)` to stop an infinite loop. */
export type Supervisor = (run: () => void) => void;

/** Tests lab code with fixed seeds. Returns a failure, or `undefined` if the code passes. */
export function findFailure(lab: Lab, code: Compiled, supervise: Supervisor): Failure | undefined {
  const { number, role } = lab;
  const story = runMoves({ code, role, acceptors: 3 }, () => STORIES[number], supervise);
  if (story.mistake !== undefined) return failureOf(story);
  for (const acceptors of SIZES) {
    const setup = { code, role, acceptors };
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const moves = (run: Run) => randomMoves(run, seed, number === LAB_WITH_CRASHES);
      const run = runMoves(setup, moves, supervise);
      if (run.mistake !== undefined) return failureOf(shrink(setup, run, supervise));
    }
  }
  return undefined;
}

function runMoves(
  setup: Setup,
  movesOf: (run: Run) => Iterable<string>,
  supervise: Supervisor,
): Run {
  const run = new Run(setup);
  try {
    supervise(() => {
      for (const move of movesOf(run)) run.make(move);
    });
  } catch (error) {
    if (!(error instanceof CodeError)) throw error;
    run.report(error.mistake);
  }
  return run;
}

/**
 * Shrinks a failing run by removing one move at a time. Gives up if the failure is an infinite
 * loop, which is slow to rerun.
 */
function shrink(setup: Setup, failed: Run, supervise: Supervisor): Run {
  let shortest = failed;
  for (let index = failed.moves.length - 1; index >= 0; index -= 1) {
    if (shortest.mistake?.text === ENDLESS) return shortest;
    const moves = shortest.moves.toSpliced(index, 1);
    const run = runMoves(setup, () => moves, supervise);
    if (run.mistake !== undefined) shortest = run;
  }
  const isShorter = shortest.moves.length < failed.moves.length;
  return isShorter ? shrink(setup, shortest, supervise) : shortest;
}

function failureOf({ acceptorNames, mistake, steps }: Run): Failure | undefined {
  if (mistake === undefined) return undefined;
  const seen = [...new Set(steps.flatMap(({ from, to = from }) => [from, to]))].toSorted();
  const named = (letter: string): string[] => seen.filter((name) => name.startsWith(letter));
  const names = [...named('P'), ...acceptorNames, ...named('L')];
  const { place, step, text } = mistake;
  return { text, place, run: { names, steps, failedAt: step } };
}
