/** What `undo` and `rollback` say when they cannot do all of their work. */
import { beforeEach, expect, test } from 'vitest';
import { rollback } from '../../src/cli/keys/undo/rollback.ts';
import { undo } from '../../src/cli/keys/undo/undo.ts';
import { addToken, changeToken, order, turnOn } from '../http/access/tokens.ts';
import { type HttpFixture, startHttp } from '../http/http-fixture.ts';
import { run, tokenFileOf, type User } from './undo-commands.ts';

let http: HttpFixture;
let user: User;

function put(key: string, text: string): Promise<void> {
  const value = Buffer.from(text);
  return order(http.replica, { type: 'put', key, value, contentType: 'text/plain', prev: false });
}

/** Revision 4 deletes three keys, of which the second exceeds the server's limit. */
beforeEach(async () => {
  http = await startHttp({ drainMs: 50, valueBytes: 10 });
  await put('web/a', 'short');
  await put('web/b', 'much too long');
  await put('web/c', 'short');
  await order(http.replica, { type: 'deleteRange', prefix: 'web/' });
  await addToken(http.replica, 'web', [{ allow: 'write', keys: 'web/' }]);
  await turnOn(http.replica);
  user = { endpoints: http.url, tokenFile: tokenFileOf('web') };
  return () => http.server.close();
});

test('a value above the present limit is skipped, and the others come back', async () => {
  expect(await run(user, undo, '4', {})).toMatch(
    /^4: .*skip\tweb\/b\tit exceeds.*\nincomplete\t2 restored/s,
  );
});

test.each([
  ['other/', /^7: .*nothing was changed: not allowed/s],
  ['web/a', /^4: .*incomplete: stopped after 1 key: not allowed/s],
])('a token that is narrowed to %s after the preview is not told to retry', async (keys, text) => {
  const meanwhile = () => changeToken(http.replica, 'web', [{ allow: 'write', keys }]);
  const said = await run({ ...user, meanwhile }, undo, '4', {});
  expect(said).toMatch(text);
  expect(said).not.toContain('again');
});

test('a rollback from a backup needs the rights to its whole prefix', async () => {
  expect(await run(user, rollback, 'w', { from: 'a.backup' })).toMatch(/^7: .*outside the rights/);
});

test('an undo whose outcome is unknown does not claim to have stopped', async () => {
  const meanwhile = async (): Promise<void> => {
    http.replica.plannedWrites.push(
      { type: 'unknown', reason: 'deadline' },
      { type: 'notApplied', reason: 'diskFull' },
    );
  };
  await put('web/d', 'short');
  const said = await run({ ...user, meanwhile }, undo, `${http.replica.revision}`, {});
  expect(said).toMatch(/unknown: .*may have been set back/s);
  expect(said).not.toMatch(/stopped after|nothing was changed/);
});
