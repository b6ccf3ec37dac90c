/** Tests the search with systems whose states can be counted by hand or by a simple search. */
import { describe, expect, test } from 'vitest';
import { Decoder, Encoder, fingerprint } from '../encoding.ts';
import { type ExplorationReport, explore, isClean } from '../explorer.ts';
import { type System, Violation } from '../system.ts';

type Point = readonly [number, number];

/**
 * Steps to the right and up within a square. The path to a point is as long as the sum of its
 * coordinates.
 */
function square(side: number, change: Partial<System<Point, 'right' | 'up'>> = {}) {
  const system: System<Point, 'right' | 'up'> = {
    name: 'square',
    initialStates: () => [[0, 0]],
    actions: () => ['right', 'up'],
    next: ([x, y], action) => {
      const next: Point = action === 'right' ? [x + 1, y] : [x, y + 1];
      return next[0] < side && next[1] < side ? next : undefined;
    },
    encode: ([x, y], into) => {
      into.number(x);
      into.number(y);
    },
    decode: (from) => [from.number(), from.number()],
    invariants: [],
    reachable: [],
    describe: (action) => action,
    ...change,
  };
  return system;
}

describe('the search', () => {
  test('visits every state once and reports its depth', () => {
    const report = explore(square(400));
    expect(report).toMatchObject({ verdict: 'complete', states: 160_000, depth: 798, frontier: 0 });
    expect(report.transitions).toBe(2 * 400 * 399);
    expect(report.collisionProbability).toBeLessThan(1e-15);
  });

  test('finds the same states as a simple search in a random graph', () => {
    const links = tangle(3_000, 7);
    expect(explore(tangled(links)).states).toBe(plainCount(links));
  });

  test('returns a shortest path to a state that breaks an invariant', () => {
    const report = explore(
      square(100, { invariants: [{ name: 'not (3, 2)', holds: ([x, y]) => x !== 3 || y !== 2 }] }),
    );
    expect(report.verdict).toBe('violated');
    expect(report.violation?.property).toBe('not (3, 2)');
    expect(report.violation?.path.toSorted()).toEqual(['right', 'right', 'right', 'up', 'up']);
    expect(isClean(report)).toBe(false);
  });

  test('returns a shortest path to an action that breaks an invariant', () => {
    const plain = square(100);
    const report = explore(
      square(100, {
        next: (state, action) => {
          if (state[0] === 2 && action === 'up') throw new Violation('no way up', 'at 2');
          return plain.next(state, action);
        },
      }),
    );
    expect(report.violation).toEqual({
      property: 'no way up',
      message: 'no way up (at 2)',
      path: ['right', 'right', 'up'],
    });
  });

  test('does not report an error of the system as a violation', () => {
    const broken = square(3, {
      next: () => {
        throw new Error('a bug');
      },
    });
    expect(() => explore(broken)).toThrow('a bug');
  });

  test('reports which properties were reached and which were not', () => {
    const reachable = [
      { name: 'the corner', holds: ([x, y]: Point) => x === 4 && y === 4 },
      { name: 'outside', holds: ([x]: Point) => x > 4 },
    ];
    const report = explore(square(5, { reachable }));
    expect(lengths(report)).toEqual([8, undefined]);
    expect(report.verdict).toBe('complete');
    expect(isClean(report)).toBe(false);
    expect(isClean(explore(square(6, { reachable })))).toBe(true);
  });

  test.each([
    ['maxStates', { maxStates: 1_000 }],
    ['maxMemoryBytes', { maxMemoryBytes: 10_000_000 }],
  ] as const)('ends at %s, and says so', (limit, limits) => {
    const report = explore(square(2_000), { limits });
    expect(report).toMatchObject({ verdict: 'limitReached', limit });
    expect(report.states).toBeLessThan(400_000);
  });

  test('gives the same result every time', () => {
    expect(explore(tangled(tangle(500, 3)))).toEqual(explore(tangled(tangle(500, 3))));
  });
});

describe('encodings', () => {
  test('are decoded to the same values', () => {
    const numbers = [0, 1, 127, 128, 16_383, 16_384, 2 ** 28, 2 ** 32 - 1];
    const encoder = new Encoder();
    for (const number of numbers) encoder.number(number);
    const decoder = new Decoder();
    decoder.start(encoder.bytes.slice(), 0);
    expect(numbers.map(() => decoder.number())).toEqual(numbers);
  });

  test('every word of a fingerprint depends on every byte and is evenly distributed', () => {
    for (const part of ['a', 'b', 'c'] as const) {
      const seen = new Set<number>();
      for (let value = 0; value < 20_000; value += 1) seen.add(fingerprintOf([7, value, 7])[part]);
      // Among 20,000 random numbers of 32 bits, about 0.05 collisions are expected.
      expect(seen.size).toBeGreaterThan(19_995);
    }
  });
});

function fingerprintOf(numbers: readonly number[]) {
  const encoder = new Encoder();
  for (const number of numbers) encoder.number(number);
  const into = { a: 0, b: 0, c: 0 };
  fingerprint(encoder.bytes, encoder.length, into);
  return into;
}

function lengths(report: ExplorationReport): (number | undefined)[] {
  return report.reached.map(({ path }) => path?.length);
}

/** Leads from each state to three others. */
function tangle(states: number, seed: number): readonly (readonly number[])[] {
  let random = seed;
  const draw = (): number => {
    random = (Math.imul(random, 1_103_515_245) + 12_345) >>> 0;
    return Math.floor((random / 2 ** 32) * states);
  };
  return Array.from({ length: states }, () => [draw(), draw(), draw()]);
}

function tangled(links: readonly (readonly number[])[]): System<number, number> {
  return {
    name: 'tangle',
    initialStates: () => [0],
    actions: (state) => links[state] ?? [],
    next: (_, action) => action,
    encode: (state, into) => into.number(state),
    decode: (from) => from.number(),
    invariants: [],
    reachable: [],
    describe: String,
  };
}

function plainCount(links: readonly (readonly number[])[]): number {
  const seen = new Set([0]);
  for (const state of seen) for (const next of links[state] ?? []) seen.add(next);
  return seen.size;
}
