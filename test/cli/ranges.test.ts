/** The commands for ranges, files, inner transactions and compaction, against the real HTTP layer. */
/* oxlint-disable no-thenable -- the name is the API's */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { compact } from '../../src/cli/cluster/compact.ts';
import { log } from '../../src/cli/cluster/log.ts';
import type { Call } from '../../src/cli/command-tree.ts';
import { grant } from '../../src/cli/coordination/lease.ts';
import { del } from '../../src/cli/keys/delete.ts';
import { importKeys } from '../../src/cli/keys/import.ts';
import { put } from '../../src/cli/keys/put.ts';
import { list } from '../../src/cli/keys/list.ts';
import { transaction } from '../../src/cli/keys/transaction.ts';
import { watch } from '../../src/cli/keys/watch.ts';
import { Output, type Sink } from '../../src/cli/output.ts';
import { runReported, Session } from '../../src/cli/session.ts';
import { startStore, type StoreFixture } from '../client/store.ts';
import { startHttp } from '../http/http-fixture.ts';

let fixture: StoreFixture;

beforeEach(async () => {
  fixture = await startStore();
  for (const key of ['c', 'a', 'b']) await fixture.store.put(key, key.toUpperCase());
});

/** The exit status, and everything that was printed. */
async function run<Options>(
  command: (call: Call<Options>) => Promise<number | void>,
  options: NoInfer<Options>,
  ...args: readonly string[]
): Promise<string> {
  let said = '';
  const paper: Sink = { write: (text) => ((said += String(text)), true), once: () => undefined };
  const out = new Output(paper, paper, {});
  const session = new Session({ endpoints: fixture.url }, out, {});
  const status = await runReported(out, () => command({ session, args, program: [], options }));
  return `${status}: ${said.replace(/\t[\d.]+ ms$/m, '')}`;
}

test('ls sorts, filters and counts a range', async () => {
  expect(await run(list, { order: 'revision', descending: true, limit: '2' })).toBe('0: b\na\n');
  expect(await run(list, { maxCreateRevision: '2' })).toBe('0: a\nc\n');
  expect(await run(list, { start: 'b', count: true })).toBe('0: 2\n');
  expect(await run(list, { minRevision: 'x' })).toMatch(/^2: .*--min-revision/);
});

test('ls lists all keys of a replica that has short pages', async () => {
  const short = await startHttp({ listItems: 2, listItemsByDefault: 2 });
  onTestFinished(() => short.server.close());
  fixture = { ...fixture, url: short.url };
  for (const key of ['c', 'a', 'b']) await run(put, {}, key, 'v');
  expect(await run(list, {})).toBe('0: a\nb\nc\n');
});

test('del deletes a range after it was confirmed', async () => {
  const range = { start: 'a', end: 'c' };
  expect(await run(del, range)).toContain('Delete 2 keys, everything from "a" on, before "c"?');
  expect(await run(del, { ...range, yes: true })).toMatch(
    /^0: To undo this: {2}synod undo 4 --endpoints=\S+\nok\t2 deleted\trevision 4\n$/,
  );
  expect(await run(list, {})).toBe('0: c\n');
  expect(await run(log, {}, '4')).toContain('txn (deleteRange a..c)');
});

test('watch prints the keys of a range', async () => {
  expect(await run(watch, { start: 'b', since: '0', count: '2' })).toBe(
    '0: put\tc\trevision 1\tC\nput\tb\trevision 3\tB\n',
  );
  expect(await run(watch, { start: 'b', initial: true, count: '1' })).toMatch(/^0: put\tb\t/);
});

test('an option that would have no effect is refused', async () => {
  const refusals = [
    await run(list, { count: true, limit: '1' }),
    await run(list, { count: true, delimiter: '/' }),
    await run(list, { null: true, long: true }),
    await run(del, { prefix: 'YQ', key64: true, yes: true }),
    await run(watch, { start: 'YQ', key64: true }),
  ];
  for (const said of refusals) expect(said).toMatch(/^2: synod: --\w+ has no effect with --\w+/);
  expect(await run(put, { literal: true }, 'a')).toMatch(/^2: .*--literal needs a VALUE/);
  expect(await run(put, { ifRevision: '00' }, 'a', 'new')).toMatch(/^4: /);
});

function fileWith(text: string): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-file-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(path.join(folder, 'file'), text);
  return path.join(folder, 'file');
}

const keyLine = (key: string, value: string) => `${JSON.stringify({ key, value })}\n`;

test.each([
  ['"ttl" must be', '{"key":"z","value":"","ttl":600}'],
  ['the value has 1048577 bytes', keyLine('z', 'x'.repeat(1_048_577))],
])('import writes nothing if a late line is wrong: %s', async (problem, last) => {
  const good = Array.from({ length: 600 }, (_, at) => keyLine(`new/${at}`, '')).join('');
  expect(await run(importKeys, {}, fileWith(good + last))).toContain(
    `1: synod: line 601: ${problem}`,
  );
  expect(await run(list, { count: true })).toBe('0: 3\n');
});

test('import writes a value whose JSON is too large for a transaction', async () => {
  const value = '\u0001'.repeat(1_048_576);
  const file = fileWith(keyLine('a', '1') + keyLine('b', value) + keyLine('c', '2'));
  expect(await run(importKeys, {}, file)).toBe('0: 3 keys\timported\n');
  expect((await fixture.store.get('c'))?.text).toBe('2');
  expect((await fixture.store.get('b'))?.text === value).toBe(true);
});

test('txn names the lines of a repeated field', async () => {
  const file = fileWith('{"then":[],\n"then":[]}');
  expect(await run(transaction, {}, file)).toContain('then is given twice, in line 1 and line 2');
});

test('txn indents what belongs to an action', async () => {
  const otherwise = [{ op: 'deleteRange', start: 'b', prev: true }];
  const inner = { op: 'txn', if: [{ prefix: '', exists: false }], then: [], else: otherwise };
  const then = [{ op: 'list', keys: true, limit: 1, count: true }, inner, { op: 'get', key: 'b' }];
  const file = fileWith(JSON.stringify({ then }));
  expect((await run(transaction, {}, file)).split('\n')).toEqual([
    '0: ok\tthen\trevision 4',
    'list\t["a"] of 3',
    'txn\telse',
    '  deleteRange b..\t2 deleted',
    '    was b\tB',
    '    was c\tC',
    'get b\tdoes not exist',
    '',
  ]);
});

test('lease grant takes an id', async () => {
  expect(await run(grant, { id: '4711' }, '30s')).toBe('0: 4711\n');
  expect(await run(grant, { id: '4711' }, '30s')).toMatch(/^1: .*there is a lease with this id/);
});

test('compact gives up older revisions', async () => {
  expect(await run(compact, {}, '2')).toMatch(/^0: ok\thistory begins at 2\trevision \d+\n$/);
  expect(await run(list, { revision: '1' })).toMatch(/^1: .*no longer kept/);
  expect(await run(compact, {}, '2')).toMatch(/^1: .*already compacted up to revision 2/);
  expect(await run(compact, {}, 'all')).toMatch(/^2: .*REVISION/);
});
