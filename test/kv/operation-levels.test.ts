/** Which operations need level 3, and those of them that are not transactions. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { MAX_TTL_MS } from '../../src/kv/lifetime.ts';
import type { Operation } from '../../src/kv/operation.ts';
import type { Action, Guard } from '../../src/kv/transactions/transaction.ts';
import { RELEASED_VERSIONS, unknownIn } from '../harness/simulator/replica/released-shapes.ts';
import { anyCommand } from './samples.ts';
import { levelNeededBy } from '../../src/levels/operation-levels.ts';
import { newestLevelOf } from '../../src/levels/level-versions.ts';

function doing(whenMet: readonly Action[], guards: readonly Guard[] = []) {
  return { type: 'transaction', guards, whenMet } as const;
}

function listOf(limit: number): Action {
  return { type: 'list', start: '', limit, keysOnly: false };
}

function ranges(length: number): readonly Action[] {
  return Array.from({ length }, () => listOf(1));
}

/** Operations that exceed the limits of level 2 by `more`. */
const beyond = (more: number): readonly Operation[] => [
  { type: 'leaseGrant', ttlMs: MAX_TTL_MS + more },
  doing([listOf(10_000 + more)]),
  doing([listOf(1 - more)]),
  { ...doing(ranges(8)), otherwise: ranges(8 + more) },
];

it.each(RELEASED_VERSIONS)(
  'the level of version %s allows exactly what it can decode',
  (version) => {
    fc.assert(
      fc.property(anyCommand, ({ operation }) => {
        const isKnown = unknownIn('operation', operation, version) === undefined;
        expect(levelNeededBy(operation) <= newestLevelOf(version)).toBe(isKnown);
      }),
      { numRuns: 3000 },
    );
  },
);

it('level 3 begins just above the limits of level 2', () => {
  expect(beyond(0).map(levelNeededBy)).toEqual([1, 1, 1, 1]);
  expect(beyond(1).map(levelNeededBy)).toEqual([3, 3, 3, 3]);
});
