/** Expectations while links are bad: if a leader is possible there is one, and it stays. */
import type { Link } from '../../simulator/faults/partition-shapes.ts';
import type { FaultContext } from '../fault.ts';
import { type BallotReport, watchBallots } from './ballot-watch.ts';
import { expectAlone } from './recovery.ts';

/** Many times the duration of an election, to allow for slow machines. */
const SETTLE_MS = 10_000;
const LEADERLESS_LIMIT_MS = 5_000;
/** A stable cluster has one leadership. A flapping leader changes more than once a second. */
const LEADERSHIPS = 5;
const LEADERSHIPS_PER_S = 0.3;
/** Failed campaigns raise the ballot too. */
const ROUNDS = 20;
const ROUNDS_PER_S = 2;
const MS_PER_S = 1_000;

/** Whether some replica has links in both directions to a majority. */
export function canLead(ids: readonly number[], cuts: readonly Link[]): boolean {
  const isCut = new Set(cuts.map(([from, to]) => `${from}>${to}`));
  const reaches = (one: number, other: number): boolean =>
    !isCut.has(`${one}>${other}`) && !isCut.has(`${other}>${one}`);
  const least = Math.floor(ids.length / 2) + 1;
  return ids.some(
    (one) => ids.filter((other) => other === one || reaches(one, other)).length >= least,
  );
}

/** Waits like `context.lasts`, and watches the ballots meanwhile. */
export async function lastsUnderWatch(context: FaultContext, ms: number): Promise<BallotReport> {
  let isOver = false;
  const watched = watchBallots(context.cluster, () => isOver);
  await context.lasts(ms);
  isOver = true;
  return watched;
}

export function expectLeadership(
  context: FaultContext,
  where: string,
  report: BallotReport,
  isPossible: boolean,
): void {
  if (isPossible) {
    expectAlone(context, `there is a leader: ${where}`, noLeader(report));
  }
  expectAlone(context, `the leader stays: ${where}`, flapping(report));
  expectAlone(context, `ballots do not rise too fast: ${where}`, runaway(report));
}

export function noLeader({ lastedMs, leaderlessMs }: BallotReport): string | undefined {
  if (lastedMs < SETTLE_MS) return undefined;
  if (leaderlessMs !== undefined && leaderlessMs <= LEADERLESS_LIMIT_MS) return undefined;
  const since = Math.round(leaderlessMs ?? lastedMs);
  return `there was no leader for the last ${since} of ${Math.round(lastedMs)} ms`;
}

export function flapping({ lastedMs, leaderships }: BallotReport): string | undefined {
  const most = LEADERSHIPS + (LEADERSHIPS_PER_S * lastedMs) / MS_PER_S;
  return leaderships <= most ? undefined : `${leaderships} leaders in ${Math.round(lastedMs)} ms`;
}

export function runaway({ lastedMs, rounds }: BallotReport): string | undefined {
  const most = ROUNDS + (ROUNDS_PER_S * lastedMs) / MS_PER_S;
  return rounds <= most
    ? undefined
    : `the highest ballot rose by ${rounds} rounds in ${Math.round(lastedMs)} ms`;
}
