/**
 * Plants bugs in copies of the source. The simulator must find each one with a known seed, and one
 * of the expected invariants must fail. `npm run mutants` plants the whole catalogue.
 */
import { beforeAll, describe, expect, test } from 'vitest';
import { CATALOGUE } from '../../mutants/catalogue.ts';
import { SearchPool, type Outcome } from '../../mutants/search-pool.ts';
import type { Mutant } from '../../mutants/mutant.ts';
import { plantMutations } from '../../mutants/planting.ts';
import { SourceCopies, type SourceCopy } from '../../mutants/source-copy.ts';
import { seedRange } from '../../mutants/seeds.ts';

/** Also tried if no known seed finds the bug any more. */
const MORE_SEEDS = 20;

/** Bugs in different parts of the protocol that the first few seeds find. */
const IDS = ['M01', 'M14', 'M23a', 'M49'];
const BUGS = CATALOGUE.filter(({ id }) => IDS.includes(id));

test('the list of bugs to plant is complete', () => expect(BUGS).toHaveLength(IDS.length));

const copies = new SourceCopies();
const outcomes = new Map<string, Outcome>();
const baselines = baselinesOf(copies, BUGS);

beforeAll(async () => {
  const tasks = BUGS.map((mutant) => ({
    mutant,
    seeds: [...new Set([...mutant.hints, ...seedRange(1, MORE_SEEDS)])],
    copy: () => copyOf(copies, mutant),
  }));
  const options = {
    jobs: 2,
    seedMs: 60_000,
    keepsCopies: false,
    onOutcome: (outcome: Outcome) => void outcomes.set(outcome.search.mutant.id, outcome),
  };
  await new SearchPool([...tasks, ...baselines], options).run();
  await copies.close();
}, 300_000);

describe('planted bugs are found', () => {
  test('by seeds that pass without the bug', () => {
    for (const { mutant } of baselines) {
      expect(outcomes.get(mutant.id)).toMatchObject({ problem: undefined });
      expect(outcomes.get(mutant.id)?.search.kill).toBeUndefined();
    }
  });

  test.each(BUGS)('$id: $title', (mutant) => {
    const outcome = outcomes.get(mutant.id);
    expect(outcome?.problem).toBeUndefined();
    const kill = outcome?.search.kill;
    expect(kill, `found by ${outcome?.search.otherKill?.message ?? 'nothing'}`).toBeDefined();
    if (kill !== undefined) sayWhereMoved(mutant, kill.seed);
  });
});

function copyOf(
  copies: SourceCopies,
  { id, mutations }: Pick<Mutant, 'id' | 'mutations'>,
): Promise<SourceCopy> {
  return copies.make(`known-${id}`, (directory) => plantMutations(directory, mutations));
}

/** For each plan a copy without a bug, run with all seeds that should find one in that plan. */
function baselinesOf(copies: SourceCopies, bugs: readonly Mutant[]) {
  return Array.from(new Set(bugs.map(({ plan }) => plan)), (plan, at) => {
    const seeds = [...new Set(bugs.flatMap((bug) => (bug.plan === plan ? bug.hints : [])))];
    const mutant = { id: `none-${at}`, expected: [], plan: plan ?? {}, mutations: [] };
    return { mutant, seeds, copy: () => copyOf(copies, mutant) };
  });
}

function sayWhereMoved({ hints, id }: Mutant, seed: number): void {
  if (hints.includes(seed)) return;
  console.log(`${id}: seed ${hints.join(', ')} does not find it any more, seed ${seed} does`);
}
