/** `synod put` changes only the value, and commands read standard input only when asked to. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { Readable } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Call } from '../../src/cli/command-tree.ts';
import { openImportInput } from '../../src/cli/keys/import-input.ts';
import { put, type PutOptions } from '../../src/cli/keys/put.ts';
import { startStore } from '../client/store.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { parsedCommand } from './parsed-command.ts';
import { run } from './undo-commands.ts';

async function start() {
  const fixture = await startStore();
  const synodPut = (words: readonly string[], options: PutOptions = {}, isAfterDashes = false) => {
    const command = (call: Call<PutOptions>) => put({ ...call, args: words, isAfterDashes });
    return run({ endpoints: fixture.url }, command, '', options);
  };
  return { synodPut, ...fixture };
}

function pipe(text: string): Readable {
  const input = Readable.from([text]);
  const owner: { stdin: Readable } = process;
  const stdin = vi.spyOn(owner, 'stdin', 'get').mockReturnValue(input);
  onTestFinished(() => stdin.mockRestore());
  return input;
}

test('a key keeps its lease, unless the command names another end or none', async () => {
  const { store, synodPut } = await start();
  const [{ id: lease }, { id: other }] = [await store.lease(), await store.lease()];
  for (const [options, expected] of [
    [{}, { lease }],
    [{ lease: other }, { lease: other }],
    [{ ttl: '1h' }, { lease: undefined, ttlMs: 3_600_000 }],
    [{ lease: 'none' }, { lease: undefined, ttlMs: undefined }],
  ] as const) {
    await store.put('k', 'old', { lease });
    expect(await synodPut(['k', 'new'], options)).toMatch(/^0: ok/);
    expect(await store.get('k')).toMatchObject({ text: 'new', ...expected });
  }
});

test('a key keeps its lease even if the level of the cluster is too low for `lease=keep`', async () => {
  const { replica, store, synodPut } = await start();
  const { id: lease } = await store.lease();
  await store.put('k', 'old', { lease });
  replica.level = 9;
  await expect(store.kv.put('k', '', { lease: 'keep' })).rejects.toThrow('higher level');
  for (const key of ['k', 'absent']) expect(await synodPut([key, 'new'])).toMatch(/^0: ok/);
  expect(await store.getMany(['k', 'absent'])).toMatchObject([
    { text: 'new', lease },
    { text: 'new', lease: undefined },
  ]);
});

test('without a VALUE, a FILE or -, standard input is left for its other readers', async () => {
  const { store, synodPut } = await start();
  const input = pipe('private/token hunter2\n');
  expect(await synodPut(['public/motd'])).toMatch(/^2: .*the value is missing/);
  await expect(openImportInput(undefined)).rejects.toThrow('a file is missing');
  expect(() => parsedCommand(['txn'])).toThrow(/file/i);
  expect([await store.count(), input.readableDidRead]).toEqual([0, false]);
});

test.each([
  [['k', '-'], {}],
  [['k', '@-'], {}],
  [['k', '@/dev/null'], {}],
  [['k'], { stdin: true }],
])('empty input is no value: %j %j', async (words, options) => {
  const { store, synodPut } = await start();
  await store.put('k', 's3cret');
  pipe('');
  expect(await synodPut(words, options)).toMatch(/^2: .*is empty/);
  expect((await store.get('k'))?.text).toBe('s3cret');
});

test('an empty argument and an empty file are values', async () => {
  const { store, synodPut } = await start();
  const file = path.join(temporaryFolder(), 'empty');
  writeFileSync(file, '');
  await synodPut(['a', '']);
  await synodPut(['b', `@${file}`]);
  expect(await store.getMany(['a', 'b'])).toMatchObject([{ text: '' }, { text: '' }]);
});

test('after --, only --stdin reads standard input', async () => {
  const { store, synodPut } = await start();
  pipe('piped');
  expect(await synodPut(['-k', '-'], {}, true)).toMatch(/^2: .*--stdin/s);
  expect(await synodPut(['-k', 'v'], { stdin: true }, true)).toMatch(/^2: .*--stdin/);
  await synodPut(['-k'], { stdin: true }, true);
  expect((await store.get('-k'))?.text).toBe('piped');
});
