/** `apply` and `diff` on a folder, with `--expand` and `--exclude`. */
import fs from 'node:fs';
import path from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { apply } from '../../src/cli/config/apply.ts';
import type { PlanOptions } from '../../src/cli/config/plan.ts';
import { type Client, connect } from '../../src/client/client.ts';
import { type HttpFixture, startHttp } from '../http/http-fixture.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { run } from './undo-commands.ts';

type Files = Readonly<Record<string, string | Buffer>>;

let http: HttpFixture;
let store: Client;

beforeEach(async () => {
  http = await startHttp({ drainMs: 50 });
  store = connect(http.url);
  return () => http.server.close();
});

async function applied(files: Files, options: PlanOptions = {}): Promise<string> {
  const folder = temporaryFolder();
  for (const [name, content] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    fs.writeFileSync(path.join(folder, name), content);
  }
  const all = { prefix: 'p/', expand: true, prune: true, ...options };
  return (await run({ endpoints: http.url }, apply, folder, all)).replaceAll(`${folder}/`, '');
}

async function stored(): Promise<Record<string, string>> {
  const { items } = await store.kv.range({ prefix: 'p/' });
  return Object.fromEntries(items.map(({ key = '', value }) => [key.slice(2), value]));
}

test('files of settings become keys in one revision, and only on request', async () => {
  const files = {
    'prod/web.yaml': 'db: {host: x}\n',
    'prod/web/tls.pem': 'a: b\n',
    'prod/api.JSON': '{"port": 80}',
    'prod/job.env': 'A=1\n',
    'prod/.env': 'B=2\n',
    'prod/.env.cron': 'C=3\n',
    'old.ndjson': '{}\n',
  };
  expect(await applied(files, { expand: false })).toMatch(/^0: /);
  expect(await stored()).toEqual(files);
  expect(await applied(files)).toMatch(/^0: .*revision 2\n/s);
  expect(await stored()).toEqual({
    'prod/web/db/host': 'x',
    'prod/web/tls.pem': 'a: b\n',
    'prod/api/port': '80',
    'prod/job/A': '1',
    'prod/B': '2',
    'prod/cron/C': '3',
    'old.ndjson': '{}\n',
  });
});

test('a list of targets has no names to expand, so it needs --verbatim', async () => {
  const files = { 'targets/web.yaml': '- targets: [a]\n', 'web.yaml': 'a: 1' };
  expect(await applied(files)).toMatch(/^1: .*targets\/web\.yaml, line 1.*--verbatim/s);
  expect(await applied(files, { verbatim: ['targets/'] })).toMatch(/^0: /);
  expect(await stored()).toEqual({ 'targets/web.yaml': '- targets: [a]\n', 'web/a': '1' });
  expect(await applied(files, { verbatim: ['targets/'], expand: false })).toMatch(/^2: /);
});

test.each<[Files, string]>([
  [{ 'web.json': '{"port": 1}', 'web.yaml': '\nport: 2' }, 'web.json, line 1 and web.yaml, line 2'],
  [{ 'web/port': '1', 'web.yaml': 'port: 2' }, 'web/port and web.yaml, line 1'],
  [{ web: '1', 'web-a': '', 'web.yaml': 'port: 2' }, 'below it: web and web.yaml, line 1'],
  [{ 'a.yaml': 'a: 1', 'b.yaml': 'b: [' }, 'b.yaml, line 1'],
  [{ 'a.yaml': 'a: 1', 'big.bin': Buffer.alloc(4_194_305) }, 'big.bin has more than 4 MiB'],
])('a folder is refused with the places: %#', async (files, text) => {
  const said = await applied(files);
  expect(said).toMatch(/^1: .*--exclude/s);
  expect(said).toContain(text);
  expect(http.replica.store.revision).toBe(0);
});

test('the limits of a file hold for all files together', async () => {
  const names = Array.from({ length: 20 }, (_, at) => `k${at}: *a\n`);
  const aliases = `a: &a ${'x'.repeat(1_000_000)}\n${names.join('')}`;
  expect(await applied({ 'a.yaml': aliases, 'b.yaml': aliases })).toMatch(
    /^1: .*b\.yaml, line \d+: with its aliases written out, the folder has more than 32 MiB/,
  );
  const comments = '#'.repeat(5_000_000);
  expect(await applied({ 'a.yaml': comments, 'b.yaml': comments })).toMatch(
    /^1: .*b\.yaml and the files before it are beyond the limit/,
  );
});

test('--prune takes the keys of a deleted file, but not those of an emptied one', async () => {
  await applied({ 'a.yaml': 'x: 1', 'b.yaml': 'x: 1' });
  expect(await applied({ 'a.yaml': 'x: 2', 'b.yaml': '# x: 1' })).toMatch(
    /^1: .*b\.yaml has no keys, so --prune would delete/s,
  );
  expect(await stored()).toEqual({ 'a/x': '1', 'b/x': '1' });
  expect(await applied({ 'a.yaml': 'x: 2', 'new.yaml': '' })).toMatch(/^0: .*1 removed/s);
});

const KEPT = { 'prod/web.yaml': 'port: 1' };

test.each<[pattern: string, file: string]>([
  ['secrets.yaml', 'prod/secrets.yaml'],
  ['secrets.yaml', 'prod/web/secrets.yaml'],
  ['./prod/secrets.yaml', 'prod/secrets.yaml'],
  ['api.*', 'prod/api.yml'],
  ['*.pem', 'prod/web/key.pem'],
  ['dev/', 'dev/deep/web.yaml'],
  ['prod/.env', 'prod/.env'],
  ['.env.cron', 'prod/.env.cron'],
])('--exclude %s neither writes nor prunes %s, present or not', async (pattern, file) => {
  const setting = file.includes('.env') ? 'A=' : 'a: ';
  await applied({ ...KEPT, [file]: `${setting}1` });
  const before = await stored();
  expect(Object.keys(before)).toHaveLength(2);
  for (const other of [{ [file]: `${setting}2` }, {}]) {
    await store.put('p/prod/web/old/host', 'gone');
    const said = await applied({ ...KEPT, ...other }, { exclude: [pattern] });
    expect(said).toMatch(/^0: .*not pruned, because of --exclude/s);
    expect(said.includes('matches nothing')).toBe(!(file in other));
    expect(await stored()).toEqual(before);
  }
});

test.each([
  ['.*', '.env.cron'],
  ['.env', 'prod/.env'],
  ['*.json', 'api.json'],
])('--exclude %s spares the keys of %s only while it is there', async (pattern, file) => {
  const files = { ...KEPT, [file]: file.includes('.env') ? 'A=1' : '{"A":1}' };
  await applied({ ...files, 'web.yaml': 'port: 1' });
  expect(await applied(files, { exclude: [pattern] })).toMatch(/remove\tp\/web\/port.*1 removed/s);
  await applied(KEPT, { exclude: [pattern] });
  expect(await stored()).toEqual({ 'prod/web/port': '1' });
});

test('a pattern that names a file spares its keys also beside a wider one', async () => {
  await store.put('p/secrets/a', 'kept');
  await applied(KEPT, { exclude: ['*.json', 'secrets.json'] });
  expect(await stored()).toHaveProperty(['secrets/a']);
});

test('names and types follow from the files alone', async () => {
  await applied({ 'web.yaml': 'db: {host: a}\ndebug: false\nport: 1\nn: 1' });
  await applied({ 'web.env': 'db_host=b\ndebug=verbose\nport=1', 'web/n': '1' });
  expect(await applied(KEPT, { upper: true })).toMatch(/^2: .*--upper has no effect with --expand/);
  const { items } = await store.kv.range({ prefix: 'p/' });
  expect(items.map(({ contentType, key }) => [key, contentType])).toEqual(
    ['db_host', 'debug', 'n', 'port'].map((name) => [
      `p/web/${name}`,
      expect.not.stringContaining('synod'),
    ]),
  );
});

test('samples and local overrides of .env are skipped', async () => {
  const files = {
    '.env': 'A=1',
    '.env.example': 'A=',
    'a/.env.local': 'A=2',
    '.env.b.local': 'A=3',
  };
  expect((await applied(files)).match(/skipped: /g)).toHaveLength(3);
  expect(await stored()).toEqual({ A: '1' });
});

test('another file may fill an empty object', async () => {
  const files = { 'a.yaml': 'web: {}\nprometheus.io/scrape: true', 'a/web.yaml': 'port: 1' };
  expect(await applied(files)).toMatch(/^0: add/);
  expect(await stored()).toEqual({
    'a/prometheus.io~1scrape': 'true',
    'a/web': '{}',
    'a/web/port': '1',
  });
});

test('--exclude works without --expand, and "!" takes a file back in', async () => {
  await store.put('p/old.md', 'kept');
  await store.put('p/../odd', 'gone');
  const files = { 'a.md': 'a', 'b.md': 'b', 'C.MD': 'c' };
  expect(await applied(files, { expand: false, exclude: ['*.md', '!b.md'] })).toMatch(/^0: /);
  expect(await stored()).toEqual({ 'old.md': 'kept', 'b.md': 'b', 'C.MD': 'c' });
});
