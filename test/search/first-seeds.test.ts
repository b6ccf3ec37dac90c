/**
 * A fixed set of simulated worlds. Messages are lost, duplicated, reordered and delayed, links are
 * cut, replicas crash and lose unsynced data, processes stop and disks hang. Every invariant is
 * checked at every event. `thorough/seeds.test.ts` runs more seeds.
 */
import { describe, expect, test } from 'vitest';
import { PROBES, type ProbeName } from '../harness/simulator/probes/probes.ts';
import { PROBES_OF } from '../harness/simulator/tests/probes/probes-by-kind.ts';
import { cachedWorlds, lacksOf, runWorld, seedsUpTo } from '../harness/simulator/tests/worlds.ts';

/** Enough for most of the probes. */
const SEEDS = 40;
/** The share of all probes. The rarest are reached once in two hundred worlds. */
const REACHED = 0.75;
/** Enough worlds for probes that nearly every faulty world reaches. */
const FEW = 24;
const COMMON: readonly ProbeName[] = [
  'staleAccepted',
  'acceptedAfterChosen',
  'acceptWithoutPrepare',
  'acceptAboveGap',
  'prepareBelowPromise',
  'stalePromise',
  'lateGrant',
  'readRoundRetried',
  'promisedAgain',
  'stepDownNoQuorum',
  'ownNoopNotFirst',
  'readRefused',
  'conditionFailed',
  'refusedNotReady',
  'logWriteOfSeveralSlots',
  'flushOfSeveralSlots',
  'faultLoss',
  'faultCrash',
];

const resultOf = cachedWorlds();

function reachedBy(worlds: number): Set<ProbeName> {
  return new Set(seedsUpTo(worlds).flatMap((seed) => resultOf(seed).probes));
}

describe('simulated worlds', () => {
  test.each(seedsUpTo(SEEDS))('seed %i keeps every invariant', (seed) => {
    expect(() => resultOf(seed)).not.toThrow();
  });

  test(`seeds 1 to ${SEEDS} make progress`, () => {
    expect(lacksOf(seedsUpTo(SEEDS).map(resultOf))).toEqual([]);
  });

  test('two runs of a seed are identical', () => {
    for (const seed of [3, 5, 8]) expect(runWorld(seed)).toEqual(resultOf(seed));
  });

  test(`${SEEDS} seeds together reach most of the probes`, { timeout: 120_000 }, () => {
    const names = Object.keys(PROBES);
    const reached = reachedBy(SEEDS);
    let most = 0;
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      most = Math.max(most, resultOf(seed).probes.length);
    }
    expect(reached.size).toBeGreaterThan(REACHED * names.length);
    expect(most).toBeLessThan(reached.size);
    expect(names).toEqual(expect.arrayContaining([...reached]));
  });

  test(`${FEW} seeds reach the common probes, and those of each kind of fault`, () => {
    const reached = reachedBy(FEW);
    expect(COMMON.filter((name) => !reached.has(name))).toEqual([]);
    for (const [kind, probes] of PROBES_OF) {
      expect
        .soft(
          probes.some((name) => reached.has(name)),
          kind,
        )
        .toBe(true);
    }
  });
});
