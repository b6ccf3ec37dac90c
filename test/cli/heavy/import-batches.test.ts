/** An import of several batches, of which the later ones may be sent without reading their keys. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { importKeys } from '../../../src/cli/keys/import.ts';
import { connect } from '../../../src/client/client.ts';
import { addToken, turnOn } from '../../http/access/tokens.ts';
import { startHttp } from '../../http/http-fixture.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { run, tokenFileOf } from '../undo-commands.ts';

const SORTED = 'abcdefghi';
const MIXED = 'aeidbhgcf';

/** A batch has three keys. */
async function start() {
  const { replica, server, url } = await startHttp({ transactionParts: 6 });
  const store = connect(url);
  onTestFinished(async () => {
    await store.close();
    await server.close();
  });
  /** Each letter is a key. Also returns the guards and the first action of each transaction. */
  const importLetters = async (letters: string, tokenFile?: string) => {
    const file = path.join(temporaryFolder(), 'keys.jsonl');
    writeFileSync(file, Array.from(letters, (key) => `{"key":"${key}","value":"v"}\n`).join(''));
    const writes = vi.spyOn(replica, 'write');
    const said = await run(
      { endpoints: url, ...(tokenFile && { tokenFile }) },
      importKeys,
      file,
      {},
    );
    const sent = writes.mock.calls.flatMap(([one]) =>
      one.type === 'transaction' ? `${one.guards.length} ${one.whenMet[0]?.type}` : [],
    );
    writes.mockRestore();
    return { said, sent };
  };
  return { importLetters, replica, store };
}

test.each([
  [SORTED, '2 put'],
  [MIXED, '3 put'],
])('of the new keys %s, only the first batch is read', async (letters, later) => {
  const { importLetters, store } = await start();
  expect(await importLetters(letters)).toEqual({
    said: '0: 9 keys\timported\n',
    sent: ['0 get', '3 put', later, later],
  });
  expect(await store.count()).toBe(9);
  expect((await importLetters(letters)).sent).toEqual(['0 get', '0 get', '0 get']);
});

test.each([SORTED, MIXED].flatMap((letters) => Array.from(letters, (key) => [letters, key])))(
  'an import of %s leaves %s alone if it has a TTL',
  async (letters, key) => {
    const { importLetters, store } = await start();
    await store.put(key, 'held', { ttlMs: 600_000 });
    expect((await importLetters(letters)).said).toMatch(
      new RegExp(`^4: left alone.*: ${key}\n8 keys`),
    );
    expect((await store.get(key))?.text).toBe('held');
    expect(await store.count()).toBe(9);
  },
);

test('a key that appears in the range after it was counted is left alone', async () => {
  const { importLetters, replica, store } = await start();
  const count = replica.store.count.bind(replica.store);
  vi.spyOn(replica.store, 'count').mockImplementationOnce((...query) => {
    void store.put('e', 'held', { ttlMs: 600_000 }).then(() => count(...query));
  });
  const { said, sent } = await importLetters(SORTED);
  expect(said).toMatch(/^4: left alone.*: e\n8 keys/);
  expect(sent.slice(2, 5)).toEqual(['2 put', '0 get', '2 put']);
});

test('a token needs no right on the keys between those of the file', async () => {
  const { importLetters, replica } = await start();
  const rules = Array.from('abcdfh', (keys) => ({ allow: 'write', keys }) as const);
  await addToken(replica, 'ci', rules);
  await turnOn(replica);
  expect((await importLetters('abcdfh', tokenFileOf('ci'))).said).toBe('0: 6 keys\timported\n');
});
