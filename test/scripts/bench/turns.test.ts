import { expect, test } from 'vitest';
import { turnsText } from '../../../scripts/bench/long-turns.ts';

test('the table has the longest turn of any replica, and names the rows that could cause an election', () => {
  const text = turnsText([
    { what: 'put', api: '/v1', seconds: 1, longestMs: [3, 50, 4] },
    { what: 'put', api: 'JSON', seconds: 1, longestMs: [3, 5, 301] },
  ]);
  expect(text).toContain('| put | 50 ms |  | 301 ms |');
  expect(text).toContain('Long enough to cause an election: put (JSON).');
});

test('a request that was not executed has no figure', () => {
  const text = turnsText([{ what: 'put', api: '/v1', seconds: 1, longestMs: [3], failure: '503' }]);
  expect(text).toContain('| put | FAILED |');
  expect(text).toContain('Not executed as expected: put (/v1).');
});
