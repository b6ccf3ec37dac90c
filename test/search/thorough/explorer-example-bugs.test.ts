/** If a rule of Stateright's example is broken, the count of states changes or an invariant fails. */
import { describe, expect, test } from 'vitest';
import type * as explorer from '../../harness/explorer/explorer.ts';
import type * as example from '../../harness/explorer/paxos-example/example-system.ts';
import { importMutant } from '../../support/mutant.ts';
import { EXAMPLE_BUGS, SYSTEM } from '../../harness/explorer/tests/example-bugs.ts';

type Modules = typeof explorer & typeof example;

describe('a broken rule is noticed', () => {
  test.each(EXAMPLE_BUGS)('$name', async ({ file, find, replace, shows }) => {
    const { explore, PaxosExample } = await importMutant<Modules>(
      [{ file, find, replace }],
      ['../test/harness/explorer/explorer.ts', SYSTEM],
      ['../test/harness/explorer', '../test/harness/checkers', 'paxos', 'runtime'],
    );
    const report = explore(new PaxosExample(), { limits: { maxStates: 100_000 } });
    expect(report).toMatchObject(shows);
  });
});
