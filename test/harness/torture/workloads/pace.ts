/** How fast a workload is, and how its calls are spread over the keys. */
import type { Random } from '../../simulator/random.ts';

export interface Pace {
  /** Starts the name and the keys of the workload, to keep the parts of a mix apart. */
  readonly prefix: string;
  /** The rate of all clients together, if responses took no time. */
  readonly callsPerSecond: number;
  /** Whether most calls use only a few keys. */
  readonly isSkewed: boolean;
}

export const USUAL_PACE: Pace = { prefix: '', callsPerSecond: 220, isSkewed: false };

/** This pace as a share of the usual one. */
export function shareOf({ callsPerSecond }: Pace): number {
  return callsPerSecond / USUAL_PACE.callsPerSecond;
}

/** The exponent of the skew: higher values concentrate more calls on the first keys. */
const SKEW = 2;

/** Draws an index from 0 to below `count`. */
export function drawPlace(random: Random, count: number, { isSkewed }: Pace): number {
  const drawn = random.next();
  return Math.floor(count * (isSkewed ? drawn ** SKEW : drawn));
}
