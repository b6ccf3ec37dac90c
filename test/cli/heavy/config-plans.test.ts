/** What `diff` may print, and what it and `apply` do about keys that expire. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { apply } from '../../../src/cli/config/apply.ts';
import { diff } from '../../../src/cli/config/diff.ts';
import { readPrefixes } from '../../../src/cli/config/prefixes.ts';
import { rendererOf } from '../../../src/cli/config/render.ts';
import { type Client, connect } from '../../../src/client/client.ts';
import { type HttpFixture, startHttp } from '../../http/http-fixture.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { run } from '../undo-commands.ts';

let http: HttpFixture;
let store: Client;
let file: string;

beforeEach(async () => {
  http = await startHttp({ drainMs: 50 });
  store = connect(http.url);
  file = path.join(temporaryFolder(), 'app.yaml');
  return () => http.server.close();
});
afterEach(() => vi.unstubAllEnvs());

const diffed = (options = {}, user = {}): Promise<string> =>
  run({ endpoints: http.url, ...user }, diff, file, { prefix: 'app/', prune: true, ...options });
const applied = (options = {}, user = {}): Promise<string> =>
  run({ endpoints: http.url, ...user }, apply, file, { prefix: 'app/', prune: true, ...options });

test('diff shows values only to somebody at a terminal, or on request', async () => {
  await store.put('app/gone', 'secret');
  await store.put('app/lines', 'secret\nold\n');
  await store.put('app/short', 'secret', { ttlMs: 60_000 });
  writeFileSync(file, 'lines: "secret\\nsecret too\\n"\nshort: x\nnew: secret\n');
  vi.stubEnv('CI', '');
  for (const user of [{}, { json: true }]) {
    expect(await diffed({}, user)).toMatch(/^9: .*app\/gone/s);
    expect(await diffed({}, user)).not.toContain('secret');
    expect(await diffed({ showValues: true }, user)).toContain('-secret');
    expect(await applied({}, user)).not.toContain('secret');
  }
  expect(await diffed()).toContain('--show-values');
  expect(await diffed({}, { isTerminal: true })).toContain('-secret');
  expect(await diffed({ brief: true }, { isTerminal: true })).not.toContain('secret');
  vi.stubEnv('CI', 'true');
  expect(await diffed({}, { isTerminal: true })).not.toContain('secret');
  expect(await diffed({ brief: true, showValues: true })).toMatch(/^2: /);
});

test.each([
  ['another value and a TTL', 'other', 'TTL'],
  ['the same value and a TTL', 'wanted', 'TTL'],
  ['another value and a lease', 'other', 'lease'],
])('a key of the source with %s is a conflict', async (_, value, kind) => {
  const { id: lease } = await store.leases.grant('1h');
  const { revision } = await store.put(
    'app/a',
    value,
    kind === 'TTL' ? { ttlMs: 60_000 } : { lease },
  );
  writeFileSync(file, 'a: wanted\n');
  expect(await diffed()).toMatch(new RegExp(`^9: conflict\tapp/a\tit has a ${kind}\n`));
  writeFileSync(file, 'a: wanted\nb: new\n');
  expect(await applied()).toMatch(/^4: synod: nothing was changed.*app\/a.*synod put/s);
  expect(http.replica.store.revision).toBe(revision);
  await store.put('app/a', value);
  expect(await applied()).toMatch(/^0: /);
});

test('a TTL that came after --revision is a conflict too', async () => {
  const { revision } = await store.put('app/a', 'wanted');
  await store.put('app/a', 'other', { ttlMs: 60_000 });
  writeFileSync(file, 'a: wanted\n');
  expect(await applied({ revision: `${revision}` })).toMatch(/^4: /);
});

test('a leased key with the right value, or outside of the source, is left alone', async () => {
  const { id: lease } = await store.leases.grant('1h');
  await store.put('app/a', 'wanted', { lease });
  await store.put('app/server', 'here', { lease });
  writeFileSync(file, 'a: wanted\nb: new\n');
  expect(await applied()).toMatch(/^0: .*app\/server.*1 added\t0 changed\t0 removed/s);
  expect(await diffed()).toMatch(/^0: /);
});

test('a terminal gets a few keys of each kind of change, and a pipe all', async () => {
  await store.put('app/z', 'gone');
  writeFileSync(file, Array.from({ length: 50 }, (_, at) => `k${at}: a\n`).join(''));
  const said = await applied({}, { isTerminal: true });
  expect(said.match(/^(?:0: )?add /gm)).toHaveLength(20);
  expect(said).toMatch(/remove {2}app\/z\n.*30 more to add/s);
  writeFileSync(file, Array.from({ length: 50 }, (_, at) => `k${at}: b\n`).join(''));
  expect((await applied()).match(/change\tapp/g)).toHaveLength(50);
});

test.each([
  ['db: x', 'db: {h: 1}'],
  ['db: {h: {i: 1}}', 'db: x'],
])('%s becomes %s only with --prune', async (before, after) => {
  writeFileSync(file, before);
  await applied();
  writeFileSync(file, after);
  for (const command of [diffed, applied])
    expect(await command({ prune: false })).toMatch(/^1: .*line 1: .*an object.*--prune/s);
  expect(await applied()).toMatch(/^0: .*1 removed/s);
});

async function rendered(): Promise<unknown> {
  const { contentOf } = await rendererOf({ format: 'json', quietTime: '', commandTimeout: '' });
  let content: unknown;
  await run(
    { endpoints: http.url },
    async ({ session }) => void (content = contentOf(await readPrefixes(session, ['app/']))),
    '',
    {},
  );
  return JSON.parse(String(content));
}

test('names with a slash, empty names and empty objects come back, also after a put', async () => {
  const routes = { '/': 'a', '/api': 'b', '/api/v1': { '': {} } };
  writeFileSync(file, JSON.stringify({ routes, 'text/html': true, limits: {} }));
  expect(await applied()).toMatch(/^0: add/);
  expect(await rendered()).toEqual({ routes, 'text/html': true, limits: {} });
  expect(await diffed()).toMatch(/^0: /);
  await store.put('app/text~1html', 'false');
  await store.put('app/limits/cpu', '1');
  expect(await rendered()).toEqual({ routes, 'text/html': false, limits: { cpu: '1' } });
});

test.each([
  ['a: {}', 'a: {b: 1}'],
  ['a: {b: 1}', 'a: {}'],
])('%s and then %s need no --prune', async (...texts) => {
  for (const text of texts) {
    writeFileSync(file, text);
    expect(await applied({ prune: false })).toMatch(/^0: add/);
  }
  expect(await rendered()).toEqual({ a: { b: 1 } });
});

test('a name with a slash replaces the same path of nested names only with --prune', async () => {
  await store.put('app/db/host', 'old');
  writeFileSync(file, 'db/host: new');
  expect(await applied({ prune: false })).toMatch(/^1: .*line 1: .*"app\/db\/host".*--prune/s);
  expect(await applied()).toMatch(/^0: /);
  expect(await rendered()).toEqual({ 'db/host': 'new' });
});

test.each(['80', '81'])(
  '--prune renames port to PORT=%s, unless --upper is given',
  async (value) => {
    await store.put('app/port', '80');
    writeFileSync(file, `PORT=${value}`);
    expect(await applied({ format: 'env', prune: false })).toMatch(/^1: .*--upper.*--prune/s);
    expect(await diffed({ format: 'env', upper: true })).not.toContain('PORT');
    expect(await diffed({ format: 'env' })).toMatch(/^9: add\tapp\/PORT\nremove\tapp\/port\n/);
    await applied({ format: 'env' });
    expect(await rendered()).toEqual({ PORT: value });
  },
);

test('a source may have both a value and names below it', async () => {
  await store.put('app/db', 'x');
  writeFileSync(file, 'db: x\ndb/h: 1');
  expect(await applied({ prune: false })).toMatch(/^0: add/);
});

test.each([
  ['has 3000000 bytes', `A=${'x'.repeat(3_000_000)}`],
  ['must have 1 to', `${'A'.repeat(9_000)}=1`],
  ['is a typed key', 'debug=verbose'],
])('diff and apply refuse a key that %s, with its place', async (problem, line) => {
  writeFileSync(file, 'debug: false');
  await applied();
  writeFileSync(file, `\n${line}`);
  for (const command of [diffed, applied])
    expect(await command({ format: 'env' })).toMatch(
      new RegExp(`^1: .*app.yaml, line 2: .*${problem}`),
    );
});

test('diff says when apply needs --batches', async () => {
  writeFileSync(file, Array.from({ length: 5_001 }, (_, at) => `k${at}=a\n`).join(''));
  expect(await diffed({ format: 'env' })).toMatch(/^9: .*--batches/s);
});
