/** Runs one seed on a worker thread, and reports the result. */
import { type Case, type Failure, runCase } from '../case.ts';
import type { ProbeName } from '../probes/probes.ts';
import { drawFeatures, type Pair } from '../swarm/features.ts';
import type { WorldChange } from './options.ts';

/** One seed in this many gives a swarm world. Together they take about half of a run's time. */
const SWARM_EVERY = 5;

export interface SeedTask {
  readonly seed: number;
  readonly change: WorldChange;
  /** Whether to run the seed a second time and compare. */
  readonly isTwice: boolean;
}

export interface SeedReport {
  readonly seed: number;
  readonly isTwice: boolean;
  readonly failure: Failure | undefined;
  readonly events: number;
  /** These counts are 0 if the world failed. */
  readonly operations: number;
  readonly applied: number;
  readonly reads: number;
  readonly leaders: number;
  /** False if the search for I16 reached its limits. */
  readonly isDecided: boolean;
  readonly probes: readonly ProbeName[];
  readonly pairs?: readonly Pair[];
}

export function caseOf(
  seed: number,
  { isSwarm, minEvents, replicas }: Partial<WorldChange> = {},
): Case {
  // A swarm world decides its own length.
  const isDrawn = seed % SWARM_EVERY === 1 && minEvents === undefined;
  return {
    seed,
    ...(replicas === undefined ? {} : { replicas }),
    ...(minEvents === undefined ? {} : { minEvents }),
    ...(isSwarm || isDrawn ? { plan: { features: drawFeatures(seed) } } : {}),
  };
}

export function runSeed({ seed, change, isTwice }: SeedTask): SeedReport {
  const outcome = runCase(caseOf(seed, change));
  const { failure, events, result, traceHash } = outcome;
  const again = isTwice ? runCase(caseOf(seed, change)).traceHash : traceHash;
  const { operations = 0, applied = 0, reads = 0, leaders = 0, probes = [] } = result ?? {};
  const { isDecided = true, pairs = [] } = result ?? {};
  const counts = { events, operations, applied, reads, leaders, isDecided, probes, pairs };
  return { seed, isTwice, failure: failure ?? difference(traceHash, again), ...counts };
}

/** I26: two runs of a seed must be identical. */
export function difference(hash: string, again: string): Failure | undefined {
  if (hash === again) return undefined;
  const rule = 'I26: two runs of a seed are the same';
  return { invariant: 'I26', rule, detail: `trace hash ${hash}, then ${again}` };
}
