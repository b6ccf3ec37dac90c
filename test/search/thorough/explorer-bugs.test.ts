/**
 * The explorer finds each planted bug by the named invariant, on a path of the known length.
 */
import { describe, expect, test } from 'vitest';
import type * as core from '../../harness/explorer/core/core-system.ts';
import type * as explorer from '../../harness/explorer/explorer.ts';
import { importMutant } from '../../support/mutant.ts';
import { CORE_BUGS } from '../../harness/explorer/tests/core-bugs.ts';
import { EPOCH_BUGS } from '../../harness/explorer/tests/epoch-bugs.ts';
import { FOLLOWER_BUGS } from '../../harness/explorer/tests/follower-bugs.ts';

type Modules = typeof explorer & typeof core;

const MODULES = [
  '../test/harness/explorer/explorer.ts',
  '../test/harness/explorer/core/core-system.ts',
];
const FOLDERS = ['../test/harness/explorer', '../test/harness/checkers', 'paxos', 'runtime'];
const BUGS = [...CORE_BUGS, ...EPOCH_BUGS, ...FOLLOWER_BUGS];

describe('the explorer finds the planted bug', () => {
  test.each(BUGS)('$name', async ({ scope, found, depth, mutations }) => {
    const { CoreSystem, explore } = await importMutant<Modules>(mutations, MODULES, FOLDERS);
    const report = explore(new CoreSystem(scope), { limits: { maxStates: 2_000_000 } });
    expect(report.violation?.property).toMatch(new RegExp(`^${found}\\b`));
    expect(report.violation?.path).toHaveLength(depth);
  });
});
