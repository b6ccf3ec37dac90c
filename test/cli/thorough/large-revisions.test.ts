/** How much `apply`, `undo` and `rollback` change in one revision, with rights only on a prefix. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { apply } from '../../../src/cli/config/apply.ts';
import { rollback } from '../../../src/cli/keys/undo/rollback.ts';
import { undo } from '../../../src/cli/keys/undo/undo.ts';
import { connect } from '../../../src/client/client.ts';
import type { HttpLimits } from '../../../src/http/limits.ts';
import { MAX_CHANGED_KEYS } from '../../../src/kv/apply-context.ts';
import { addToken, textOf, turnOn } from '../../http/access/tokens.ts';
import { startHttp } from '../../http/http-fixture.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { run, tokenFileOf } from '../undo-commands.ts';

async function open(limits: Partial<HttpLimits> = {}) {
  const { replica, server, url } = await startHttp({ drainMs: 50, ...limits });
  onTestFinished(() => server.close());
  replica.log.limits.changedKeys = MAX_CHANGED_KEYS;
  await turnOn(replica);
  await addToken(replica, 'team', [{ allow: 'write', keys: 'app/' }]);
  const store = connect(url, { token: textOf('team') });
  onTestFinished(() => store.close());
  const user = { endpoints: url, tokenFile: tokenFileOf('team') };
  const file = path.join(temporaryFolder(), 'app.env');
  const applied = (count: number, value: string, options = {}): Promise<string> => {
    writeFileSync(file, Array.from({ length: count }, (_, at) => `K${at}=${value}\n`).join(''));
    return run(user, apply, file, { prefix: 'app/', ...options });
  };
  return { applied, replica, store, user };
}

test('5,000 changes are one revision, and so are their undo and a rollback', async () => {
  const { applied, replica, store, user } = await open();
  expect(await applied(5001, 'x')).toMatch(/^1: .*takes 5,000 keys.*--batches/s);
  const first = replica.store.revision + 1;
  expect(await applied(5000, 'x')).toContain(`0 unchanged\trevision ${first}\n`);
  expect(await run(user, undo, `${first}`, {})).toContain(`5,000 deleted\trevision ${first + 1}\n`);
  expect(await run(user, rollback, 'app/', { to: `${first}` })).toContain(
    `5,000 restored\t0 deleted\trevision ${first + 2}\n`,
  );
  await store.put('app/K4999', 'meanwhile');
  expect(await applied(5000, 'y', { revision: `${first + 2}` })).toMatch(
    /^4: .*nothing was changed, because 1 key changed since the plan:\s+app\/K4999\n/s,
  );
  expect(replica.store.revision).toBe(first + 3);
}, 30_000);

test("the limits are the server's", async () => {
  const { applied, replica, user } = await open({ transactionParts: 20, valueBytes: 3 });
  expect(await applied(1, 'long')).toMatch(/^1: .*has 4 bytes; at most 3/);
  expect(await applied(11, 'x')).toMatch(/^1: .*takes 10 keys/);
  const first = replica.store.revision + 1;
  expect(await applied(25, 'x', { batches: true })).toContain(`synod undo ${first}..${first + 2}`);
  expect(await run(user, undo, `${first}..now`, {})).toMatch(/^0: .*it takes 3 transactions/s);
});
