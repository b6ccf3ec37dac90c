import { expect, test } from 'vitest';
import { failureOf } from '../../src/cli/session.ts';
import { errorOf } from '../../src/client/errors.ts';
import { notice } from '../../src/notices/notice.ts';

test.each([
  ['by its code', 'reworded', notice('token_expired', { name: 'web' }), 0],
  ['from a missing one', 'a valid token is required', undefined, 1],
])('an expired token is told apart %s', (_, detail, reasonCode, hints) => {
  const refused = {
    code: 'unauthorized',
    status: 401,
    outcome: 'not_applied',
    retryable: false,
  } as const;
  const error = errorOf({ ...refused, detail, problem: { reasonCode } });
  expect(failureOf(error, 'not read').hints).toHaveLength(hints);
});
