/** What `synod lock` and `synod locks` say about the holder of a lock. */
import { expect, test } from 'vitest';
import { lock, locks } from '../../src/cli/coordination/lock.ts';
import { connect } from '../../src/client/client.ts';
import { startStore } from '../client/store.ts';
import { addToken, textOf, turnOn } from '../http/access/tokens.ts';
import { run, tokenFileOf } from './undo-commands.ts';

test('the holder is named by its process, and by its token to those who may know it', async () => {
  const { replica, url } = await startStore();
  for (const name of ['anna', 'ben'])
    await addToken(replica, name, [{ allow: 'write', locks: '' }]);
  await addToken(replica, 'reader', [{ allow: 'read', locks: '' }]);
  await turnOn(replica);
  const process = 'web-1\u001b[2J pid 7';
  await connect(url, { token: textOf('anna') }).locks.acquire('job', '1h', { process });
  const as = (name: string, isTerminal = true) => ({
    endpoints: url,
    tokenFile: tokenFileOf(name),
    isTerminal,
  });
  const escaped = String.raw`web-1\u001b[2J pid 7`;

  expect(await run(as('ben'), locks, '', {})).toContain(`  token anna, ${escaped}\n`);
  expect(await run(as('reader'), locks, '', {})).toContain(`  ${escaped}\n`);
  expect(await run(as('ben', false), locks, '', {})).toMatch(/\njob(\t\S+){3}\n$/);
  expect(await run(as('ben', false), lock, 'job', { ttl: '1m', wait: '0s' })).toContain(
    `token anna, ${escaped}\n`,
  );
});
