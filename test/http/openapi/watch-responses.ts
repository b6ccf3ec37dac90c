/** Runs before each test file. In `test/http`, it checks that all responses are documented. */
import { resolve, sep } from 'node:path';
import { beforeAll, expect } from 'vitest';

const isOfHttp = () => expect.getState().testPath?.startsWith(resolve('test/http') + sep) === true;

beforeAll(async () => {
  if (!isOfHttp()) return undefined;
  const seen = new (await import('./seen-responses.ts')).SeenResponses();
  seen.watch();
  return () => {
    seen.leave();
    if (seen.faults.length > 0) throw new Error(`not as documented: ${seen.faults.join('\n')}`);
  };
});
