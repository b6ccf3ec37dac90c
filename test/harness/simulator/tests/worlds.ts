/** Runs simulated worlds, and checks that they did enough. */
import { caseOf } from '../command/seed-run.ts';
import { World, type WorldResult } from '../world.ts';

/** Every planned world has at least this many events. A swarm world ends when its tasks are done. */
const MIN_EVENTS = 1_000;

/** The least that an average world must do for the checks to mean anything. */
const LEAST = { applied: 20, reads: 10, leaders: 2 } as const;

export function seedsUpTo(last: number): readonly number[] {
  return Array.from({ length: last }, (_, at) => at + 1);
}

/** Runs a world; a failure names the command that replays it. */
export function runWorld(seed: number): WorldResult {
  try {
    return new World(caseOf(seed)).run();
  } catch (error) {
    throw new Error(`npm run simulate -- --seed ${seed}: ${String(error)}`, {
      cause: error,
    });
  }
}

/** Returns a `runWorld` that runs each seed only once, for all tests of one file. */
export function cachedWorlds(): (seed: number) => WorldResult {
  const results = new Map<number, WorldResult>();
  return (seed) => {
    const known = results.get(seed) ?? runWorld(seed);
    results.set(seed, known);
    return known;
  };
}

/** Describes what these worlds did too little of. */
export function lacksOf(results: readonly WorldResult[]): readonly string[] {
  const short = results.filter(({ events, pairs }) => pairs === undefined && events < MIN_EVENTS);
  const counts = (['applied', 'reads', 'leaders'] as const).flatMap((name) => {
    const total = results.reduce((sum, result) => sum + result[name], 0);
    return total > LEAST[name] * results.length ? [] : [`${name}: ${total}`];
  });
  return [...short.map(({ events }) => `a world of ${events} events`), ...counts];
}
