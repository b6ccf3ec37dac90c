/**
 * Shows that each check can fail. Every test plants a bug in a copy of the source, and the
 * simulated runs must catch it by the named invariant. `M01`, `M02` and so on are the planted bugs
 * in test/harness/mutants/catalogue.
 */
import { describe, expect, it } from 'vitest';
import { importMutant } from '../../support/mutant.ts';
import { hostile } from '../single-decree-conditions.ts';
import { InvariantBroken } from '../single-decree-ghost.ts';
import { simulate, type Machines } from '../single-decree-simulation.ts';
import { SINGLE_DECREE_BUGS } from '../single-decree-bugs.ts';

/** Each bug must be found within this many seeds. */
const MAX_SEEDS = 2000;

describe('planted bugs', () => {
  it.each(SINGLE_DECREE_BUGS)('$name: caught by $caughtBy', async (planted) => {
    const modules = ['acceptor', 'learner', 'proposer'];
    const paths = modules.map((name) => `paxos/single-decree/${name}.ts`);
    const machines = await importMutant<Machines>([planted], paths);
    const caught = firstCaught(machines, planted.caughtBy);
    expect(caught, 'no seed finds it').toBeDefined();
    // The same seed must pass on the unchanged source.
    expect(simulate(caught ?? 0, hostile(caught ?? 0)).value).not.toBe('');
  });
});

function firstCaught(machines: Machines, invariant: string): number | undefined {
  for (let seed = 1; seed <= MAX_SEEDS; seed += 1) {
    try {
      simulate(seed, hostile(seed), machines);
    } catch (error) {
      if (error instanceof InvariantBroken && error.invariant === invariant) return seed;
    }
  }
  return undefined;
}
