/**
 * The simulator finds a few planted bugs. `npm run test:long` plants the other important ones, and
 * `npm run mutants -- --quick` plants all.
 */
import { expect, test } from 'vitest';
import { describePlantedBugs, QUICK_BUGS } from './planted-bugs.ts';

test('the list of bugs to plant is complete', () => expect(QUICK_BUGS).toHaveLength(4));

describePlantedBugs(QUICK_BUGS);
