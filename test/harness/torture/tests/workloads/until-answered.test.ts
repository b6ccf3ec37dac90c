/** Repeats a call until it is answered, and numbers the attempts. */
import { expect, it } from 'vitest';
import type { Outcome } from '../../client.ts';
import { untilAnswered } from '../../workloads/reads.ts';

it('the caller can tell a repeated attempt from the first one', async () => {
  const unknown: Outcome = { type: 'unknown', why: '504 leader_lost' };
  const attempts: number[] = [];
  await untilAnswered(async (attempt) => {
    attempts.push(attempt);
    return attempt < 3 ? unknown : { type: 'ok', status: 200, headers: {}, body: '' };
  });
  expect(attempts).toEqual([1, 2, 3]);
});
