/** Looks for a run in which the reader's code makes a mistake, and makes that run short. */
import { createContext, Script } from 'node:vm';
import type { Bilingual, Lab } from '../../src/course/labs.ts';
import { CodeError, type ReaderCode } from './reader-code.ts';
import { Run, type Setup } from './run.ts';
import { randomMoves, STORIES } from './schedules.ts';

/** Four acceptors show whether half of them is taken for a majority. */
const SIZES = [3, 4, 5];
const SEEDS = 500;
export const RANDOM_RUNS = SIZES.length * SEEDS;
/** Only the acceptor of this lab has a disk. */
const LAB_WITH_CRASHES = 2;
/** A run normally takes less than a millisecond. */
const RUN_SECONDS = 3;
const ENDLESS: Bilingual = {
  en: `Your code did not return within ${RUN_SECONDS} seconds. Look for an endless loop.`,
  'zh-CN': `你的代码过了 ${RUN_SECONDS} 秒还没有返回，请检查是否有死循环。`,
};

/** Node can interrupt a loop only within a script, so each run is called from this one. */
const CALL = new Script('work()');
const CALLER = createContext();

/** `undefined` if the code passes. The seeds are fixed, so the same code gets the same result. */
export function findFailingRun({ number, role }: Lab, code: ReaderCode): Run | undefined {
  const story = runMoves({ code, role, acceptors: 3 }, () => STORIES[number]);
  if (story.mistake !== undefined) return story;
  for (const acceptors of SIZES) {
    const setup = { code, role, acceptors };
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const run = runMoves(setup, (started) =>
        randomMoves(started, seed, number === LAB_WITH_CRASHES),
      );
      if (run.mistake !== undefined) return shrink(setup, run);
    }
  }
  return undefined;
}

function runMoves(setup: Setup, movesOf: (run: Run) => Iterable<string>): Run {
  const run = new Run(setup);
  CALLER['work'] = (): void => {
    for (const move of movesOf(run)) run.make(move);
  };
  try {
    CALL.runInContext(CALLER, { timeout: RUN_SECONDS * 1_000 });
  } catch (error) {
    if (error instanceof CodeError) run.report(error.text);
    else if (isTimeout(error)) run.report(ENDLESS);
    else throw error;
  }
  return run;
}

function isTimeout(error: unknown): boolean {
  return (
    typeof error === 'object' &&
    error !== null &&
    'code' in error &&
    error.code === 'ERR_SCRIPT_EXECUTION_TIMEOUT'
  );
}

/** Leaves out moves until each one is needed. With an endless loop, that would take too long. */
function shrink(setup: Setup, failed: Run): Run {
  let shortest = failed;
  for (let index = failed.moves.length - 1; index >= 0; index -= 1) {
    if (shortest.mistake?.text === ENDLESS) return shortest;
    const moves = shortest.moves.toSpliced(index, 1);
    const run = runMoves(setup, () => moves);
    if (run.mistake !== undefined) shortest = run;
  }
  return shortest.moves.length < failed.moves.length ? shrink(setup, shortest) : shortest;
}
