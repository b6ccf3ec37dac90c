/** The progress of many worlds, as one line. */
import { grouped } from './tally.ts';

export interface Counts {
  readonly seeds: number;
  readonly events: number;
  readonly failed: number;
}

/** The run ends at whichever limit it reaches first. */
export interface Goal {
  readonly seeds: number | undefined;
  readonly minutes: number | undefined;
}

export function progressLine(counts: Counts, goal: Goal, seconds: number): string {
  const { events, failed, seeds } = counts;
  const of = goal.seeds === undefined ? '' : ` of ${grouped(goal.seeds)}`;
  const rate = grouped(Math.round(events / seconds));
  const failures = failed === 0 ? '' : `, ${failed} FAILED`;
  const left = secondsLeft(seeds, goal, seconds);
  return `${grouped(seeds)}${of} seeds${failures}, ${rate} events/s, ${duration(left)} left`;
}

function secondsLeft(seeds: number, goal: Goal, seconds: number): number {
  const byTime =
    goal.minutes === undefined ? Number.POSITIVE_INFINITY : goal.minutes * 60 - seconds;
  const bySeeds =
    goal.seeds === undefined
      ? Number.POSITIVE_INFINITY
      : ((goal.seeds - seeds) * seconds) / Math.max(1, seeds);
  return Math.max(0, Math.min(byTime, bySeeds));
}

function duration(seconds: number): string {
  const whole = Math.ceil(seconds);
  return whole < 60 ? `${whole} s` : `${Math.floor(whole / 60)} min ${whole % 60} s`;
}
