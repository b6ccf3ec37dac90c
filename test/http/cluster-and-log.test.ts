import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { configSchema } from '../../src/config/settings-schema.ts';
import { DEFAULT_HTTP_LIMITS } from '../../src/http/limits.ts';
import { notice } from '../../src/notices/notice.ts';
import { settle } from '../storage/engine/engines.ts';
import { startHttp, type HttpFixture } from './http-fixture.ts';
import { call } from './raw-client.ts';

const JSON_BODY = { 'Content-Type': 'application/json' };

let http: HttpFixture;

beforeAll(async () => {
  http = await startHttp();
  http.replica.timeMs = 10;
  await call(http.port, 'PUT', '/v1/kv/a', { body: 'one', headers: { 'If-None-Match': '*' } });
  await call(http.port, 'DELETE', '/v1/kv/a');
  await call(http.port, 'DELETE', '/v1/kv?prefix=x');
});
beforeEach(() => {
  http.replica.ready = true;
});
afterAll(() => http.server.close());

async function get(path: string): Promise<unknown> {
  const response = await call(http.port, 'GET', path);
  expect(response.status).toBe(200);
  return JSON.parse(response.body);
}

function lead(body: string, query = ''): ReturnType<typeof call> {
  const headers = { 'Content-Type': 'application/json; charset=utf-8' };
  return call(http.port, 'POST', `/v1/cluster/leader${query}`, { body, headers });
}

test('shows the cluster as the replica sees it', async () => {
  const cluster = await get('/v1/cluster');
  expect(cluster).toMatchObject({
    clusterId: '0123456789abcdef0123456789abcdef',
    epoch: 1,
    leader: 1,
    quorums: { phase1: 2, phase2: 2 },
    role: 'leader',
    ballot: { round: 3, leader: 1 },
    revision: 2,
  });
  expect(cluster).toMatchObject({
    members: [1, 2, 3].map((id) => ({
      id,
      role: 'voter',
      peerUrl: `http://127.0.0.1:${7591 + 10 * id}`,
      clientUrl: `http://127.0.0.1:${7590 + 10 * id}`,
      ballot: { round: 3, leader: 1 },
      chosenUpTo: 3,
      appliedUpTo: 3,
      lag: 0,
      stateHash: null,
      readLeaseMs: 0,
      holdsReadLease: false,
      priority: 0,
      version: '0.1.0',
      reachable: true,
    })),
  });
});

test('transfers leadership, or explains in a 409 why it cannot', async () => {
  const done = await lead('{"to":2}');
  expect([done.status, done.body]).toEqual([200, '{"leader":2}']);
  const refused = await lead(' { "to" : 3 } ');
  expect(refused.status).toBe(409);
  expect(refused.body).toContain('replica 3 is 12 slots behind');
  expect(http.replica.transfers).toEqual([2, 3]);
});

test.each([
  [{ role: 'suspect' }, 409, 'replica 2 may have lost votes'],
  [{ chosenUpTo: 99 }, 409, 'replica 2 needs a snapshot'],
  [{ chosenUpTo: 100 }, 200, '"leader"'],
  // It has not reported yet, or its report is old.
  [{ chosenUpTo: 0, version: '' }, 200, '"leader"'],
  [{ chosenUpTo: 99, reachable: false }, 200, '"leader"'],
])('a transfer to a replica with %j gets %i', async (state, code, text) => {
  const status = http.replica.status();
  const members = status.members.map((member) =>
    Object.assign({}, member, { floor: 100, chosenUpTo: 200 }, member.id === 2 && state),
  );
  const reported = vi.spyOn(http.replica, 'status').mockReturnValue({ ...status, members });
  onTestFinished(() => reported.mockRestore());
  const before = http.replica.transfers.length;
  for (const response of [await lead('{"to":2}', '?dryRun'), await lead('{"to":2}')]) {
    expect([response.status, response.body]).toEqual([code, expect.stringContaining(text)]);
  }
  expect(http.replica.transfers.slice(before)).toEqual(code === 200 ? [2] : []);
});

test('the dry run of a transfer is refused if no election could succeed', async () => {
  const deciders = { ...http.replica.deciders(), quorums: { phase1: 3, phase2: 1 } };
  const reported = vi.spyOn(http.replica, 'deciders').mockReturnValue(deciders);
  onTestFinished(() => reported.mockRestore());
  const { body, status } = await lead('{"to":2}', '?dryRun');
  expect([status, body]).toEqual([409, expect.stringContaining('an election needs 3')]);
});

test('only explains a transfer with ?dryRun', async () => {
  const { replica } = http;
  onTestFinished(() => {
    replica.leaderId = 1;
  });
  const before = replica.transfers.length;
  const planned = await lead('{"to":2}', '?dryRun');
  const deciders = replica.deciders();
  expect([planned.status, JSON.parse(planned.body)]).toEqual([
    200,
    {
      dryRun: true,
      leader: 1,
      to: 2,
      epoch: 1,
      before: deciders,
      after: deciders,
      warnings: [],
      warningCodes: [],
    },
  ]);
  const own = await lead('{"to":1}', '?dryRun');
  expect(JSON.parse(own.body).warnings).toEqual(['replica 1 is already the leader']);
  const unheard = await lead('{"to":3}', '?dryRun');
  expect(JSON.parse(unheard.body).warnings).toEqual([
    'this replica cannot reach replica 3, so the transfer may fail',
  ]);
  const refused = await lead('{"to":4}', '?dryRun');
  expect([refused.status, JSON.parse(refused.body).code]).toEqual([409, 'transfer_refused']);
  replica.leaderId = undefined;
  expect((await lead('{"to":2}', '?dryRun')).status).toBe(503);
  expect(replica.transfers.length).toBe(before);
});

test('shows the commands of each slot of the log', async () => {
  expect(await get('/v1/log/1')).toEqual({
    slot: 1,
    epoch: 1,
    ballot: { round: 3, leader: 1 },
    state: 'applied',
    command: {
      type: 'batch',
      timeMs: 10,
      commands: [
        {
          id: '00000000000000000000000000000001',
          op: 'put',
          key: 'a',
          value: 'one',
          encoding: 'utf8',
          contentType: 'application/octet-stream',
          condition: { ifNoneMatch: '*' },
        },
      ],
    },
    acceptedBy: [1, 2],
  });
  expect(await get('/v1/log')).toMatchObject({
    items: [{ slot: 1 }, { slot: 2 }, { slot: 3 }],
    next: null,
  });
  expect(await get('/v1/log?from=2&to=3')).toMatchObject({
    items: [
      { command: { commands: [{ op: 'delete', key: 'a' }] } },
      { command: { commands: [{ op: 'deletePrefix', prefix: 'x' }] } },
    ],
  });
  expect((await call(http.port, 'GET', '/v1/log/4')).status).toBe(404);
});

const TRANSACTION = {
  if: [
    { key: 'n', exists: true },
    { key: 'n', value: '5', op: '!=' },
    { key: 'b', revision: 0 },
  ],
  // oxlint-disable-next-line no-thenable -- the name is the API's, and it is not awaited
  then: [
    { op: 'put', key: 'b', value: 'AP8=', encoding: 'base64' },
    { op: 'incr', key: 'n', incr: -2 },
    { op: 'list', prefix: 'a/', limit: 2, keys: true },
  ],
  else: [
    { op: 'delete', key: 'b' },
    { op: 'deletePrefix', prefix: 'x/' },
    { op: 'get', key: 'n' },
  ],
};

test.each([
  [
    'a client compacts it',
    (own: HttpFixture) =>
      call(own.port, 'POST', '/v1/compact', { body: '{"revision":3}', headers: JSON_BODY }),
  ],
  ['a limit cuts it', (own: HttpFixture) => own.replica.log.discardHistory(3)],
])('the log shows no value from before the history, once %s', async (_, cut) => {
  const own = await startHttp();
  onTestFinished(() => own.server.close());
  const body = `{"if": [{"key": "a", "value": "S3CRET"}],
    "then": [{"op": "put", "key": "b", "value": "S3CRET"}]}`;
  const log = async () => (await call(own.port, 'GET', '/v1/log')).body;
  await call(own.port, 'PUT', '/v1/kv/a', { body: 'S3CRET' });
  await call(own.port, 'POST', '/v1/txn', { body, headers: JSON_BODY });
  await call(own.port, 'DELETE', '/v1/kv?prefix=&all');
  // A refused write makes no revision, and is in no history.
  await settle(own.replica.store);
  own.replica.timeMs += 1_000;
  await call(own.port, 'PUT', '/v1/kv/a', { body: 'S3CRET', headers: { 'If-Match': '*' } });
  expect((await log()).match(/S3CRET/g)).toHaveLength(4);
  await cut(own);
  expect(await log()).not.toContain('S3CRET');
  await settle(own.replica.store);
  own.replica.timeMs += 1_000;
  await call(own.port, 'PUT', '/v1/kv/a', { body: 'later' });
  expect(await log()).not.toContain('S3CRET');
  expect(await log()).toContain('"key":"a","value":"later"');
  expect(JSON.parse((await call(own.port, 'GET', '/v1/log/1')).body)).toMatchObject({
    command: { commands: [{ op: 'put', key: 'a', valueCompacted: true }] },
  });
});

test('shows the commands of every operation in the log', async () => {
  const own = await startHttp();
  onTestFinished(() => own.server.close());
  const command = async (method: string, target: string, options: object): Promise<unknown> => {
    await call(own.port, method, target, options);
    const { chosenUpTo } = own.replica.status();
    const { body } = await call(own.port, 'GET', `/v1/log/${chosenUpTo}`);
    const [{ id, ...rest }] = JSON.parse(body).command.commands;
    expect(id).toMatch(/^[0-9a-f]{32}$/);
    return rest;
  };
  const once = { 'Idempotency-Key': 'order-"17"' };
  expect(await command('POST', '/v1/kv/n?incr=5', { headers: once })).toEqual({
    op: 'incr',
    key: 'n',
    incr: 5,
    idempotencyKey: 'order-"17"',
  });
  expect(await command('PUT', '/v1/kv?key64=AP8&prev', { body: '\u0000\u00ff' })).toEqual({
    op: 'put',
    key64: 'AP8',
    value: 'AP8=',
    encoding: 'base64',
    contentType: 'application/octet-stream',
    prev: true,
  });
  const matching = { headers: { 'If-Match': '"2"' } };
  expect(await command('DELETE', '/v1/kv/n?prev', matching)).toEqual({
    op: 'delete',
    key: 'n',
    condition: { ifMatch: [2] },
    prev: true,
  });
  const transaction = {
    body: JSON.stringify(TRANSACTION),
    headers: { 'Content-Type': 'application/json' },
  };
  expect(await command('POST', '/v1/txn', transaction)).toEqual({
    op: 'txn',
    if: [
      { key: 'n', exists: true },
      { key: 'n', value: '5', encoding: 'utf8', op: '!=' },
      { key: 'b', revision: 0, op: '=' },
    ],
    // oxlint-disable-next-line no-thenable -- the name is the API's, and it is not awaited
    then: [
      {
        op: 'put',
        key: 'b',
        value: 'AP8=',
        encoding: 'base64',
        contentType: 'application/octet-stream',
      },
      { op: 'incr', key: 'n', incr: -2 },
      { op: 'list', start: 'a/', end: 'a0', limit: 2, keys: true },
    ],
    else: [
      { op: 'delete', key: 'b' },
      { op: 'deletePrefix', prefix: 'x/' },
      { op: 'get', key: 'n' },
    ],
  });
});

test('responds with 410 for slots that are no longer kept, with the oldest one that is', async () => {
  http.replica.oldestSlot = 3;
  for (const path of ['/v1/log/2', '/v1/log?from=1', '/v1/log?from=2&to=3', '/v1/log?to=1']) {
    const response = await call(http.port, 'GET', path);
    expect(response.status).toBe(410);
    expect(JSON.parse(response.body)).toMatchObject({ code: 'compacted', oldestSlot: 3 });
  }
  expect(await get('/v1/log')).toMatchObject({ items: [{ slot: 3 }], next: null });
  http.replica.oldestSlot = 1;
});

test('lists all limits at the top level, by name', async () => {
  expect(await get('/v1/limits')).toMatchObject({
    // How many slots the log keeps is a setting. How many one response has is a separate limit.
    logSlots: 100_000,
    logItems: 1000,
    historyRevisions: 1000,
    historyBytes: 1_000_000,
    keyBytes: 1536,
    valueBytes: 1_048_576,
    requestMs: 5000,
    listItems: 10_000,
  });
});

test('a limit with the name of a setting has its value', () => {
  const replica = { id: 1, peerUrl: 'http://127.0.0.1:1', clientUrl: 'http://127.0.0.1:2' };
  const { limits } = configSchema.parse({ replicaId: 1, dataDir: 'data', members: [replica] });
  const both = Object.keys(DEFAULT_HTTP_LIMITS).filter((name) => Object.hasOwn(limits, name));
  expect(both.toSorted()).toEqual(['listItems', 'valueBytes', 'watches']);
});

test('probes report whether the replica is alive and ready', async () => {
  expect((await call(http.port, 'GET', '/livez')).status).toBe(200);
  expect((await call(http.port, 'GET', '/readyz')).status).toBe(200);
  expect(await get('/readyz?verbose')).toEqual({
    ready: true,
    reasons: [],
    reasonCodes: [],
    warnings: [],
    warningCodes: [],
  });
  http.replica.warnings = [notice('disk_low', {}, 'the disk')];
  expect(await get('/readyz?verbose')).toEqual({
    ready: true,
    reasons: [],
    reasonCodes: [],
    warnings: ['the disk'],
    warningCodes: [{ code: 'disk_low', values: {}, text: 'the disk' }],
  });
  expect(await get('/v1/cluster')).toMatchObject({ warnings: ['the disk'] });
  http.replica.ready = false;
  const short = await call(http.port, 'GET', '/readyz');
  expect([short.status, short.body.includes('heard')]).toEqual([503, false]);
  const verbose = await call(http.port, 'GET', '/readyz?verbose');
  expect(JSON.parse(verbose.body)).toMatchObject({
    code: 'not_ready',
    reasons: ['it has not heard from a leader'],
  });
  expect((await call(http.port, 'GET', '/livez?verbose')).status).toBe(200);
  expect((await call(http.port, 'HEAD', '/readyz')).status).toBe(503);
});
