import { expect, test } from 'vitest';
import { circumstancesOf } from '../circumstances.ts';
import { faultsOf } from '../plan.ts';

const FETCHING = '{"fact":"begun","msg":"fetching a snapshot at slot 7 of replica 2"}';
const INSTALLING = '{"fact":"installed","msg":"installing the snapshot at slot 7 of replica 2"}';

test.each([
  ['without faults', [], {}, FETCHING, true],
  ['with kills and slow links', ['N1', 'N8'], {}, FETCHING, true],
  ['if a replica installed a snapshot', ['N1'], {}, INSTALLING, false],
  ['with damaged disks', ['N1', 'N17'], {}, '', false],
  ['if history is kept for 2 s', ['N25'], {}, '', false],
  ['if the run has settings of its own', ['N1'], { settings: {} }, '', false],
])('expects a complete history or not: %s', (_, ids, needs, log, keepsHistory) => {
  const replicas = [{ wholeLog: () => '' }, { wholeLog: () => log }];
  const circumstances = circumstancesOf({ faults: faultsOf(ids), needs }, replicas);
  expect(circumstances).toEqual({ driftPerMille: 50, keepsHistory });
});

test('a lease may expire earlier if clocks are wrong', () => {
  const plan = { faults: faultsOf(['N13']), needs: {} };
  expect(circumstancesOf(plan, []).driftPerMille).toBe(200);
});
