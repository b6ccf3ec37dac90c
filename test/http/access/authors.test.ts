/** Who made a revision, its note, and who may see them. */
// oxlint-disable no-thenable -- the name is the API's, and none of these objects is awaited
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { type HttpFixture, startHttp } from '../http-fixture.ts';
import { addToken, bearer, order, revoke, turnOn } from './tokens.ts';

let http: HttpFixture;

beforeEach(async () => {
  http = await startHttp({ listBytes: 1_000_000 });
  const { replica } = http;
  await addToken(replica, 'deploy', [{ allow: 'write', keys: '' }]);
  await addToken(replica, 'team', [{ allow: 'write', keys: 'a/' }]);
  await addToken(replica, 'reader', [{ allow: 'read', keys: '' }]);
  await addToken(replica, 'auditor', [
    { allow: 'read', keys: 'a/' },
    { allow: 'read', keys: 'c/' },
    { allow: 'read', access: true },
  ]);
  await turnOn(replica);
});
afterEach(() => http.server.close());

async function ask(who: string, method: string, target: string, json?: object, more = {}) {
  const headers = { ...bearer(who), ...(json && { 'Content-Type': 'application/json' }), ...more };
  const body = json === undefined ? null : JSON.stringify(json);
  const response = await fetch(http.url + target, { method, headers, body });
  const text = await response.text();
  const isJson = response.headers.get('content-type')?.includes('json');
  return { status: response.status, text, json: isJson ? JSON.parse(text) : undefined };
}

function write(keys: readonly string[], note?: string, who = 'deploy', headers = {}) {
  const then = keys.map((key) => ({ op: 'put', key, value: 'v' }));
  return ask(who, 'POST', '/v1/txn', { then, note }, headers);
}

/** What each of the three routes tells this caller about the newest change of the key. */
async function creditsFor(who: string, key: string) {
  const { authors, items, notes } = (await ask(who, 'GET', `/v1/history/${key}`)).json;
  const [change] = (await ask(who, 'GET', `/v1/changes?prefix=${key}`)).json.items;
  const [planned] = await plannedBy(who, `from=${items[0].revision}&prefix=${key}`);
  const credit = { author: authors[0] ?? undefined, note: notes[0] ?? undefined };
  for (const { author, note } of [change, planned]) expect({ author, note }).toEqual(credit);
  return credit;
}

async function plannedBy(who: string, query: string) {
  const { text } = await ask(who, 'GET', `/v1/undo?${query}`);
  return [...text.matchAll(/data: ([^\n]*)/g)].flatMap(
    ([, data = '']) => JSON.parse(data).revisions ?? [],
  );
}

const notesOf = async (key: string) => (await ask('team', 'GET', `/v1/history/${key}`)).json.notes;

const DEPLOY = { type: 'token', name: 'deploy', createdRevision: 1 };

describe('the author of a revision', () => {
  test('is named to those who may write the key or read access, for each key of it', async () => {
    await write(['b/1', 'a/1']);
    for (const who of ['deploy', 'team', 'auditor'])
      expect(await creditsFor(who, 'a/1')).toEqual({ author: DEPLOY });
    expect(await creditsFor('reader', 'a/1')).toEqual({});
  });

  test('is still named after its token is removed', async () => {
    await write(['a/1']);
    await revoke(http.replica, 'deploy');
    expect(await creditsFor('team', 'a/1')).toEqual({ author: { ...DEPLOY, removed: true } });
  });

  test('differs from later tokens of its name, but not from itself with other rules', async () => {
    const rules = [{ allow: 'write', keys: '' }] as const;
    const created = [DEPLOY.createdRevision];
    for (let round = 0; round < 2; round += 1) {
      await write(['a/1']);
      await revoke(http.replica, 'deploy');
      await addToken(http.replica, 'deploy', rules);
      created.unshift(http.replica.revision);
    }
    await write(['a/1']);
    await order(http.replica, { type: 'tokenChange', name: 'deploy', rules });
    await write(['a/1']);
    expect((await ask('team', 'GET', '/v1/history/a/1')).json.authors).toEqual([
      { ...DEPLOY, createdRevision: created[0] },
      { ...DEPLOY, createdRevision: created[0] },
      { ...DEPLOY, createdRevision: created[1], removed: true },
      { ...DEPLOY, removed: true },
    ]);
  });

  test('is named for a delete', async () => {
    await write(['a/1', 'a/2']);
    await ask('team', 'DELETE', '/v1/kv?prefix=a/');
    expect(await creditsFor('deploy', 'a/2')).toEqual({
      author: { type: 'token', name: 'team', createdRevision: 2 },
    });
  });

  test('is an expiry for anybody', async () => {
    await ask('team', 'PUT', '/v1/kv/a/1?ttl=1s');
    http.replica.timeMs += 2_000;
    http.replica.log.expire();
    await expect.poll(() => http.replica.store.item('a/1')).toBe(undefined);
    expect(await creditsFor('reader', 'a/1')).toEqual({ author: { type: 'expiry' } });
  });

  test('is absent below level 8, and once the history has ended', async () => {
    http.replica.level = 7;
    await write(['a/1']);
    expect(await creditsFor('team', 'a/1')).toEqual({});
    http.replica.level = 8;
    const { revision } = (await write(['a/2'], 'first')).json;
    await http.replica.log.discardHistory(revision);
    const { json } = await ask('team', 'GET', '/v1/history/a/2');
    expect(json).toMatchObject({ items: [{ revision }], authors: [null], notes: [null] });
  });

  test('ends with a compaction, from the revision before it', async () => {
    await write(['a/1'], 'gone');
    const { revision } = (await write(['a/2'], 'kept')).json;
    await order(http.replica, { type: 'compact', revision });
    expect([await notesOf('a/1'), await notesOf('a/2')]).toEqual([[null], ['kept']]);
  });

  test('is in the plan of an undo once for each revision, also with a quota', async () => {
    const from = (await write(['a/1', 'a/2'], 'one')).json.revision;
    await write(['a/1'], 'two', 'team');
    const to = (await ask('team', 'DELETE', '/v1/kv/a/2')).json.revision;
    await order(http.replica, { type: 'quotaSet', prefix: 'a/', maxKeys: 9 });
    const planned = await plannedBy('deploy', `from=${from}&to=${to}`);
    expect(planned.map(({ author, note, revision }) => [revision, author.name, note])).toEqual([
      [from, 'deploy', 'one'],
      [from + 1, 'team', 'two'],
      [to, 'team', undefined],
    ]);
    expect(await plannedBy('deploy', `from=${from}&to=${to}&deletes`)).toMatchObject([
      { revision: to },
    ]);
  });
});

describe('a note', () => {
  test('is shown only to those who may read all keys of its revision', async () => {
    await write(['a/1', 'c/1'], 'release 7');
    expect(await creditsFor('reader', 'a/1')).toEqual({ note: 'release 7' });
    expect(await creditsFor('auditor', 'a/1')).toEqual({ author: DEPLOY, note: 'release 7' });
    expect(await creditsFor('team', 'a/1')).toEqual({ author: DEPLOY });
    await write(['a/1', 'b/1', 'c/1'], 'release 8');
    expect(await creditsFor('auditor', 'c/1')).toEqual({ author: DEPLOY });
  });

  test('stays text, in a transaction and in a put', async () => {
    const note = '修复 "x"\n\u001b[2J</script>\u2028\0 😀';
    await write(['a/1'], note);
    await ask('deploy', 'PUT', `/v1/kv/a/2?note=${encodeURIComponent(note)}`);
    for (const key of ['a/1', 'a/2']) expect((await creditsFor('team', key)).note).toBe(note);
  });

  test.each([
    ['', 'is empty'],
    ['长'.repeat(342), 'has 1026 bytes, but at most 1024'],
  ])('%# is refused with its cause, and nothing is written', async (note, cause) => {
    const { json, status } = await write(['a/1'], note);
    expect([status, json.detail]).toEqual([400, expect.stringContaining(`\`note\` ${cause}`)]);
    expect(http.replica.store.item('a/1')).toBe(undefined);
  });

  test.each([
    ['DELETE', '/v1/kv/a/1?'],
    ['DELETE', '/v1/kv?prefix=a/&'],
    ['DELETE', '/v1/kv?start=a/&end=a0&prev&'],
    ['POST', '/v1/kv/a/1?incr=1&'],
    ['POST', '/v1/txn?', { then: [{ op: 'delete', key: 'a/1' }] }],
  ])('stays with %s %s', async (method, target, json?: object) => {
    await ask('deploy', 'POST', '/v1/kv/a/1?incr=1');
    expect((await ask('deploy', method, `${target}note=`, json)).json.detail).toMatch('is empty');
    expect((await ask('deploy', method, `${target}note=%FF`, json)).json.detail).toMatch('UTF-8');
    expect((await ask('deploy', method, `${target}note=%E5%9B%A0+why`, json)).status).toBe(200);
    expect(await notesOf('a/1')).toEqual(['因 why', null]);
  });

  test('is refused if a transaction has two', async () => {
    const { json } = await ask('deploy', 'POST', '/v1/txn?note=one', { then: [], note: 'two' });
    expect(json.detail).toBe('`note` is also in the query: give it only once');
  });

  test('is refused in an inner transaction', async () => {
    const inner = { then: [{ op: 'txn', then: [], note: 'x' }] };
    expect((await ask('deploy', 'POST', '/v1/txn', inner)).status).toBe(400);
  });

  test('counts against the rate in bytes', async () => {
    const rules = [{ allow: 'write', keys: 'a/' }] as const;
    await order(http.replica, { type: 'tokenChange', name: 'team', rules, bytesPerSecond: 200 });
    const statuses = [];
    for (const note of [undefined, undefined, 'x'.repeat(1_024), undefined])
      statuses.push((await write(['a/1'], note, 'team')).status);
    expect(statuses).toEqual([200, 200, 200, 429]);
    const undo = { then: [{ op: 'delete', key: 'a/1' }], note: 'undo' };
    expect((await ask('team', 'POST', '/v1/txn', undo)).status).toBe(200);
  });

  test.each([
    ['note', `?note=${'x'.repeat(256)}`, {}],
    ['process', '', { 'Synod-Process': 'x'.repeat(256) }],
  ])("counts against that rate as a lock's %s", async (_, query, headers) => {
    const rules = [
      { allow: 'write', keys: 'a/' },
      { allow: 'write', locks: '' },
    ] as const;
    await order(http.replica, { type: 'tokenChange', name: 'team', rules, bytesPerSecond: 20 });
    const taken = await ask('team', 'POST', `/v1/locks/j${query}`, { ttl: '1h' }, headers);
    expect([taken.status, (await write(['a/1'], undefined, 'team')).status]).toEqual([201, 429]);
  });

  test('is written once by a request that is retried', async () => {
    const key = { 'Idempotency-Key': '"once"' };
    const first = await write(['a/1'], 'once', 'team', key);
    expect((await write(['a/1'], 'once', 'team', key)).json).toEqual(first.json);
    expect((await ask('team', 'GET', '/v1/history/a/1')).json.notes).toEqual(['once']);
  });
});
