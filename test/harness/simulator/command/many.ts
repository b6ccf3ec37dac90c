/** Runs many worlds: hands out the seeds, and prints each failure and the summary. */
import type { RunRequest } from './options.ts';
import { runPool } from './pool.ts';
import { type Goal, progressLine } from './progress.ts';
import { printFailure, shrinkFailure } from './failure.ts';
import type { SeedReport, SeedTask } from './seed-run.ts';
import { Tally } from './tally.ts';
import { StatusLine } from './status-line.ts';

/** Every 100th seed is run twice and compared (I26), and so is the first of each run. */
const TWICE_IN = 100;
/**
 * After this many failures, no more seeds are started, since they would probably show the same
 * bugs.
 */
const MAX_FAILURES = 10;
/** A run at least this long counts as a nightly run, and must reach every probe. */
const NIGHTLY_SEEDS = 20_000;
const NIGHTLY_MINUTES = 60;

export type ManyWorldsRequest = Extract<RunRequest, { readonly type: 'many' }>;
type RunGoal = Goal & Partial<Pick<ManyWorldsRequest, 'change'>>;

/** Returns the exit status. */
export async function runMany(request: ManyWorldsRequest): Promise<number> {
  const tally = new Tally();
  const progress = new StatusLine((seconds) =>
    progressLine(
      { seeds: tally.seeds, events: tally.events, failed: tally.failed.length },
      request,
      seconds,
    ),
  );
  const dealer = new Dealer(request, () => tally.failed.length, progress);
  const interrupt = (): void => dealer.stop();
  process.once('SIGINT', interrupt);
  const jobs = Math.min(request.jobs, request.seeds ?? request.jobs);
  await runPool({
    jobs,
    next: () => dealer.next(),
    onReport: (report) => {
      tally.take(report);
      if (report.failure !== undefined) {
        progress.clear();
        printFailure(report.seed, report.failure, request.change);
      }
    },
  });
  process.removeListener('SIGINT', interrupt);
  progress.end();
  const summary = tally.text(progress.seconds, jobs);
  if (request.shrinks) shrinkEach(tally.failed, request);
  process.stdout.write(summary);
  if (tally.failed.length >= MAX_FAILURES) {
    process.stdout.write(`stopped after ${MAX_FAILURES} failures\n`);
  }
  if (isIncomplete(tally, request))
    process.stdout.write(
      'a run of this length must reach every probe and every pair, and those of rests often\n',
    );
  return statusOf(tally, request);
}

/** Shrinks one failure of each kind, since the others would probably shrink to the same. */
function shrinkEach(failed: readonly SeedReport[], request: ManyWorldsRequest): void {
  const shrunk = new Set<string>();
  for (const { failure, seed } of failed) {
    if (failure === undefined || shrunk.has(failure.rule)) continue;
    shrunk.add(failure.rule);
    shrinkFailure(seed, request.change);
  }
}

/** 1 if no world was run, one failed, or a nightly run missed a probe or a pair, or rested too little. */
export function statusOf(tally: Tally, goal: RunGoal): 0 | 1 {
  const isGood = tally.seeds > 0 && tally.failed.length === 0 && !isIncomplete(tally, goal);
  return isGood ? 0 : 1;
}

function isIncomplete(tally: Tally, { change, minutes = 0, seeds = 0 }: RunGoal): boolean {
  const isNightly = minutes >= NIGHTLY_MINUTES || seeds >= NIGHTLY_SEEDS;
  // Most probes need the other kinds of world.
  const probes = change?.isSwarm ? [] : tally.missedProbes;
  return isNightly && probes.length + tally.missedPairs.length + tally.rareInRest.length > 0;
}

class Dealer {
  readonly #request: ManyWorldsRequest;
  readonly #failures: () => number;
  readonly #progress: StatusLine;
  #dealt = 0;
  #isStopped = false;

  constructor(request: ManyWorldsRequest, failures: () => number, progress: StatusLine) {
    this.#request = request;
    this.#failures = failures;
    this.#progress = progress;
  }

  stop(): void {
    this.#isStopped = true;
  }

  next(): SeedTask | undefined {
    const { change, from, minutes, seeds } = this.#request;
    const isLate = minutes !== undefined && this.#progress.seconds >= minutes * 60;
    if (this.#isStopped || isLate || this.#dealt === seeds) return undefined;
    if (this.#failures() >= MAX_FAILURES) return undefined;
    const seed = from + this.#dealt;
    this.#dealt += 1;
    return { seed, change, isTwice: seed === from || seed % TWICE_IN === 0 };
  }
}
