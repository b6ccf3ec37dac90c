/** The planted bugs that `npm run test:rest` has no time for. */
import { expect, test } from 'vitest';
import { describePlantedBugs, OTHER_BUGS } from '../harness/simulator/tests/planted-bugs.ts';

test('there are many of them', () => expect(OTHER_BUGS.length).toBeGreaterThan(30));

describePlantedBugs(OTHER_BUGS);
