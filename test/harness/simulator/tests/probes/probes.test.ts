/**
 * No probe is reached without a cause. `test/search` checks which ones are reached.
 */
import { describe, expect, test } from 'vitest';
import { CHOICE_KINDS, Choices } from '../../choices.ts';
import { faultsMade, type ProbeName, Probes } from '../../probes/probes.ts';
import { World, type WorldOptions } from '../../world.ts';
import { seedsUpTo } from '../worlds.ts';
import { PROBES_OF } from './probes-by-kind.ts';

const SEEDS = 24;
const CALM_SEEDS = 3;
function reachedBy(seeds: number, options: Omit<WorldOptions, 'seed'> = {}): Set<ProbeName> {
  const all = new Set<ProbeName>();
  for (let seed = 1; seed <= seeds; seed += 1) {
    for (const name of new World({ ...options, seed }).run().probes) all.add(name);
  }
  return all;
}

describe('probes', () => {
  test('a world with one replica and no faults reaches no probe that needs a fault or a peer', () => {
    const kept = Object.fromEntries(
      CHOICE_KINDS.filter((kind) => kind !== 'operation').map((kind) => [kind, []]),
    );
    const calm = reachedBy(CALM_SEEDS, { replicas: 1, kept, plan: { diskMs: 1 } });
    const withPeers: readonly ProbeName[] = ['staleAccepted', 'acceptAboveGap', 'lateConfirmation'];
    expect([...calm].filter((name) => /^(fault|cut|suspect)/.test(name))).toEqual([]);
    expect(withPeers.filter((name) => calm.has(name))).toEqual([]);
  });

  test.each(seedsUpTo(SEEDS))('seed %i reaches no probe of the choices left out', (seed) => {
    const kept = Object.fromEntries(PROBES_OF.map(([kind]) => [kind, []]));
    const names = PROBES_OF.flatMap(([, probes]) => probes);
    const left = new Set(new World({ kept, seed }).run().probes);
    expect(names.filter((name) => left.has(name))).toEqual([]);
  });

  test('the probe of a fault is reached if the fault struck, and not if it was left out', () => {
    const probes = new Probes();
    const choices = new Choices({ pause: [] });
    choices.makes('loss');
    choices.makes('pause');
    faultsMade(probes, choices);
    expect(probes.names).toEqual(['faultLoss']);
  });
});
