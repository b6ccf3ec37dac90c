/** The jobs on keys: one at a time, in lists, and in the history. */
/* oxlint-disable no-thenable -- `then` is a field of the transaction API */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { many, times } from '../turns/site.ts';
import { at, expectAt, expectThat, linesOf } from '../turns/turn-clients.ts';
import { type Bed, type Job, take, TRANSACTION_PUTS, valueOf, type Values } from './bed.ts';

const BYTES = [100, 500_000];
const PARTS = [2, TRANSACTION_PUTS];
const KEYS = [10, 20_000];
const TEXT = { isText: true };
const BINARY = { 'content-type': 'application/octet-stream' };
const NDJSON = { accept: 'application/x-ndjson' };
const BY_REVISION_DESCENDING = { sort_order: 2, sort_target: 3 };
const COMPARE_MOD_REVISION = 2;

const key = (b: Bed, n = 0): Buffer => Buffer.from(b.key(n));
const text = (): string => valueOf(TEXT).toString();
const shareText = (b: Bed, n: number): Promise<void> => b.share(n, TEXT);

function save(b: Bed, file: string, content: string | Buffer): void {
  writeFileSync(join(b.directory, file), content);
}

/** Leaves the revision before the writes in `id`. */
async function writeNew(b: Bed, n: number): Promise<void> {
  b.renew();
  b.id = await b.revision();
  await b.write(n, TEXT);
}

function names(what: string, sizes: readonly number[], values: Values): Job {
  return {
    what,
    sizes,
    setUp: (b, n) => b.share(n, values),
    http: (b, n) => b.lines(`/v1/kv?prefix=${b.prefix}&keys`, n),
    port: async (p, b, n) =>
      expectAt(await p.ask('Range', { keys_only: true, ...b.range }), 'kvs.length', n),
    client: (b, n) => take(b.client.keys(b.prefix), n),
    cli: (b, n) => b.synod(`ls ${b.prefix}`, n),
    etcdctl: (b, n) => b.etcdctl(`get --prefix ${b.prefix} --keys-only`, 2 * n),
  };
}

const LIST = {
  http: (b, n) => b.lines(`/v1/kv?prefix=${b.prefix}`, n),
  port: async (p, b, n) => expectAt(await p.ask('Range', b.range), 'kvs.length', n),
  client: (b, n) => take(b.client.list(b.prefix), n),
} satisfies Partial<Job>;

const ONE_KEY: readonly Job[] = [
  {
    what: 'put # bytes',
    sizes: BYTES,
    setUp: (b, bytes) => save(b, 'value', valueOf({ bytes })),
    http: (b, bytes) => b.http.bytes('PUT /v1/kv/a', { body: valueOf({ bytes }), headers: BINARY }),
    port: (p, _, bytes) => p.ask('Put', { key: Buffer.from('a'), value: valueOf({ bytes }) }),
    json: true,
    client: (b, bytes) => b.client.put('a', valueOf({ bytes })),
    cli: (b) => b.synod('put a @value'),
    etcdctl: (b) => b.run(['etcdctl', 'put', 'a'], 1, 'value'),
  },
  {
    what: 'get # bytes',
    sizes: BYTES,
    setUp: (b, bytes) => b.share(1, { bytes }),
    http: async (b, n) => expectAt(await b.http.bytes(`GET /v1/kv/${b.key()}`), 'length', n),
    port: async (p, b) => expectAt(await p.ask('Range', { key: key(b) }), 'kvs.length', 1),
    json: true,
    client: async (b, n) => expectAt(await b.client.get(b.key()), 'bytes.length', n),
    cli: (b) => b.synod(`get ${b.key()}`),
    etcdctl: (b) => b.etcdctl(`get ${b.key()} --print-value-only`),
  },
  {
    what: 'read, and write if unchanged, # bytes',
    sizes: BYTES,
    setUp: (b, bytes) => (b.renew(), b.write(1, { bytes })),
    http: async (b) => {
      const response = await b.http.open(`GET /v1/kv/${b.key()}`);
      const body = valueOf({ bytes: Buffer.concat(await response.toArray()).length });
      const headers = { 'if-match': response.headers.etag ?? '', ...BINARY };
      await b.http.bytes(`PUT /v1/kv/${b.key()}`, { body, headers });
    },
    port: async (p, b, bytes) => {
      const mod_revision = Number(at(await p.ask('Range', { key: key(b) }), 'kvs.0.mod_revision'));
      const compare = [{ key: key(b), target: COMPARE_MOD_REVISION, mod_revision }];
      const success = [{ request_put: { key: key(b), value: valueOf({ bytes }) } }];
      expectAt(await p.ask('Txn', { compare, success }), 'succeeded', true);
    },
    client: (b, bytes) => b.client.update(b.key(), () => valueOf({ bytes })),
  },
  {
    what: 'delete a key',
    before: (b) => (b.renew(), b.write(1)),
    http: (b) => b.http.bytes(`DELETE /v1/kv/${b.key()}`),
    port: async (p, b) => expectAt(await p.ask('DeleteRange', { key: key(b) }), 'deleted', 1),
    client: (b) => b.client.delete(b.key()),
    cli: (b) => b.synod(`del ${b.key()}`),
    etcdctl: (b) => b.etcdctl(`del ${b.key()}`),
  },
  {
    what: 'add to a number',
    http: (b) => b.http.bytes('POST /v1/kv/sum?incr=1'),
    client: (b) => b.client.increment('sum'),
    cli: (b) => b.synod('incr sum', 1),
  },
  {
    what: 'transaction of # puts',
    sizes: PARTS,
    setUp: (b, n) => {
      b.renew();
      save(b, 'txn.json', JSON.stringify(puts(b, n)));
      save(b, 'txn.txt', `\n${times(n, (one) => `put ${b.key(one)} ${text()}\n`).join('')}\n\n`);
    },
    http: (b, n) => b.http.json('POST /v1/txn', { body: puts(b, n) }),
    port: (p, b, n) => {
      const put = (one: number) => ({ request_put: { key: key(b, one), value: valueOf(TEXT) } });
      return p.ask('Txn', { success: times(n, put) });
    },
    json: true,
    client: (b, n) => b.client.transaction(puts(b, n)),
    cli: (b) => b.synod('txn txn.json'),
    etcdctl: (b, n) => b.run(['etcdctl', 'txn'], 1 + 2 * n, 'txn.txt'),
  },
  {
    what: 'get # keys at once',
    sizes: PARTS,
    setUp: shareText,
    http: async (b, n) => {
      const body = { then: times(n, (one) => ({ op: 'get', key: b.key(one) })) };
      expectAt(await b.http.json('POST /v1/txn', { body }), 'results.length', n);
    },
    port: async (p, b, n) => {
      const success = times(n, (one) => ({ request_range: { key: key(b, one) } }));
      expectAt(await p.ask('Txn', { success }), 'responses.length', n);
    },
    client: (b, n) => b.client.getMany(times(n, (one) => b.key(one))),
  },
];

function puts(b: Bed, count: number) {
  return { then: times(count, (n) => ({ op: 'put', key: b.key(n), value: text() }) as const) };
}

const LISTS: readonly Job[] = [
  {
    what: 'list # binary values',
    sizes: [100_000],
    setUp: (b, n) => b.share(n),
    ...LIST,
    clientBeside: 'etcdctl',
    etcdctl: (b) => b.etcdctl(`get --prefix ${b.prefix}`),
  },
  {
    what: 'list # texts',
    sizes: KEYS,
    setUp: shareText,
    ...LIST,
    json: true,
    cli: (b, n) => b.synod(`get --prefix ${b.prefix}`, n),
    etcdctl: (b, n) => b.etcdctl(`get --prefix ${b.prefix}`, 2 * n),
  },
  names('names of # keys', KEYS, TEXT),
  names('names of # keys with values of 4 KiB', [20_000], { bytes: 4_096 }),
  {
    what: 'count # keys',
    sizes: [10, 100_000],
    setUp: (b, n) => b.share(n),
    http: async (b, n) =>
      expectAt(await b.http.json(`GET /v1/kv?prefix=${b.prefix}&count`), 'count', n),
    port: async (p, b, n) =>
      expectAt(await p.ask('Range', { count_only: true, ...b.range }), 'count', n),
    client: async (b, n) => expectThat(await b.client.count(b.prefix), n, 'keys'),
    cli: (b) => b.synod(`ls ${b.prefix} --count`, 1),
    etcdctl: (b) => b.etcdctl(`get --prefix ${b.prefix} --count-only -w fields`),
  },
  {
    what: 'the newest 5 of # keys',
    sizes: KEYS,
    setUp: shareText,
    http: async (b) => {
      const line = `GET /v1/kv?prefix=${b.prefix}&order=revision&descending&limit=5`;
      expectAt(await b.http.json(line), 'items.length', 5);
    },
    port: async (p, b) => {
      const request = { limit: 5, ...BY_REVISION_DESCENDING, ...b.range };
      expectAt(await p.ask('Range', request), 'kvs.length', 5);
    },
    client: (b) => {
      const range = { prefix: b.prefix, order: 'revision', descending: true } as const;
      return take(b.client.list(range, { limit: 5 }), 5);
    },
    cli: (b) => b.synod(`ls ${b.prefix} --order revision --descending --limit 5`, 5),
    etcdctl: (b) =>
      b.etcdctl(`get --prefix ${b.prefix} --sort-by MODIFY --order DESCEND --limit 5`, 10),
  },
  {
    what: 'the folders of # keys',
    sizes: [100, 20_000],
    setUp: shareText,
    http: async (b, n) => {
      const page = await b.http.json(`GET /v1/kv?prefix=${b.prefix}&delimiter=/`);
      expectAt(page, 'prefixes.length', Math.ceil(n / 100));
    },
    client: (b) => b.client.kv.keys({ prefix: b.prefix }, { delimiter: '/' }),
    cli: (b, n) => b.synod(`ls ${b.prefix} --delimiter /`, Math.ceil(n / 100)),
  },
  {
    what: 'export or mirror # keys',
    sizes: KEYS,
    setUp: shareText,
    port: LIST.port,
    portOf: 'etcd',
    client: async (b, n) => {
      const mirror = await b.client.mirror(b.prefix);
      mirror.close();
      expectThat(mirror.size, n, 'keys');
    },
    cli: (b) => b.synod(`export ${b.prefix}`),
    etcdctl: (b) => b.etcdctl(`get --prefix ${b.prefix} -w json`),
  },
  {
    what: 'delete a prefix of # keys',
    sizes: [10, 5_000],
    before: writeNew,
    leavesWork: true,
    http: async (b, n) =>
      expectAt(await b.http.json(`DELETE /v1/kv?prefix=${b.prefix}`), 'deleted', n),
    port: async (p, b, n) => expectAt(await p.ask('DeleteRange', b.range), 'deleted', n),
    client: async (b, n) => expectAt(await b.client.deletePrefix(b.prefix), 'deleted', n),
    cli: (b) => b.synod(`del --prefix ${b.prefix} --yes`),
    etcdctl: (b) => b.etcdctl(`del --prefix ${b.prefix}`),
  },
];

/** Writes one key again and again. */
async function rewrite(b: Bed, count: number): Promise<void> {
  b.renew();
  b.id = await b.revision();
  await many(count, 32, () => b.write(1, TEXT));
}

function watchFrom(b: Bed, n: number): Promise<void> {
  const create_request = { start_revision: b.id + 1, ...b.range };
  let left = n;
  return b.stream('Watch', { create_request }, (response) => {
    left -= Number(at(response, 'events.length'));
    return left === 0;
  });
}

const HISTORY: readonly Job[] = [
  {
    what: 'list # keys as they were',
    sizes: [10, 10_000],
    setUp: async (b, n) => {
      await writeNew(b, n);
      b.id = await b.revision();
      await b.write(n, TEXT);
    },
    http: (b, n) => b.lines(`/v1/kv?prefix=${b.prefix}&revision=${b.id}`, n),
    port: async (p, b, n) =>
      expectAt(await p.ask('Range', { revision: b.id, ...b.range }), 'kvs.length', n),
    client: (b, n) => take(b.client.list(b.prefix, { revision: b.id }), n),
    cli: (b, n) => b.synod(`get --prefix ${b.prefix} --revision ${b.id}`, n),
    etcdctl: (b, n) => b.etcdctl(`get --prefix ${b.prefix} --rev ${b.id}`, 2 * n),
  },
  {
    what: 'watch # past changes',
    sizes: [10, 10_000],
    setUp: writeNew,
    http: async (b, n) => {
      const line = `GET /v1/watch?prefix=${b.prefix}&since=${b.id}`;
      const events = linesOf(await b.http.open(line, { headers: NDJSON }));
      await take(events, n, (event) => Number(event.includes('"put"')));
    },
    port: (_, b, n) => watchFrom(b, n),
    client: (b, n) => take(b.client.watch({ prefix: b.prefix, since: b.id }), n),
    cli: (b, n) => b.synod(`watch --prefix ${b.prefix} --since ${b.id} --count ${n}`, n),
  },
  {
    what: 'history of a key with # versions',
    sizes: [10, 1_000],
    setUp: rewrite,
    http: async (b, n) =>
      expectAt(await b.http.json(`GET /v1/history/${b.key()}?limit=${n}`), 'items.length', n),
    client: (b, n) => take(b.client.history(b.key()), n),
    cli: (b, n) => b.synod(`history ${b.key()} --limit ${n}`, n + 1),
  },
  {
    what: 'the last # revisions of a prefix',
    sizes: [10, 1_000],
    setUp: rewrite,
    http: async (b, n) => {
      const page = await b.http.json(`GET /v1/changes?prefix=${b.prefix}&limit=${n}`);
      expectAt(page, 'items.length', n);
    },
    client: (b, limit) => b.client.kv.changes({ prefix: b.prefix }, { limit }),
    cli: (b, n) => b.synod(`history --prefix ${b.prefix} --limit ${n}`, n + 1),
  },
  {
    what: 'roll back # keys',
    sizes: [10, 5_000],
    before: async (b, n) => {
      await writeNew(b, n);
      b.id = await b.revision();
      await b.write(n, TEXT);
    },
    leavesWork: true,
    port: async (p, b, n) => {
      expectAt(await p.ask('Range', { revision: b.id, ...b.range }), 'kvs.length', n);
      await b.write(n, TEXT);
    },
    portOf: 'etcd',
    cli: (b) => b.synod(`rollback ${b.prefix} --to ${b.id} --yes`),
  },
  {
    what: 'plan the undo of # changes',
    sizes: [10, 5_000],
    setUp: async (b, n) => {
      await writeNew(b, n);
      b.id = await b.revision();
      await b.write(n, TEXT);
    },
    http: (b) => b.http.bytes(`GET /v1/undo?from=${b.id + 1}&prefix=${b.prefix}`),
    cli: async (b) => b.synod(`undo ${b.id + 1}..${await b.revision()} --dry-run`),
  },
];

/** A file whose every value differs from that of its key. */
async function writeConfig(b: Bed, count: number): Promise<void> {
  b.renew();
  await b.write(count, TEXT);
  const folders: Record<string, Record<string, string>> = {};
  for (let n = 0; n < count; n += 1) {
    const [, folder = '', name = ''] = b.key(n).split('/');
    (folders[folder] ??= {})[name] = text();
  }
  save(b, 'app.json', JSON.stringify(folders));
}

const SETTINGS = [10, 2_000];
const READ_AT_ETCD = { port: LIST.port, portOf: 'etcd' } as const;

const CONFIGURATION: readonly Job[] = [
  {
    what: 'apply a file of # settings',
    sizes: SETTINGS,
    before: writeConfig,
    port: async (p, b, n) => (await LIST.port(p, b, n), b.write(n, TEXT)),
    portOf: 'etcd',
    cli: (b) => b.synod(`apply app.json --prefix ${b.prefix} --yes`),
  },
  {
    what: 'diff a file of # settings',
    sizes: SETTINGS,
    setUp: async (b, n) => {
      await writeConfig(b, n);
      if (b.system.name === 'synod') await b.synod(`apply app.json --prefix ${b.prefix} --yes`);
    },
    ...READ_AT_ETCD,
    cli: (b) => b.synod(`diff app.json --prefix ${b.prefix}`),
  },
  ...['json', 'yaml'].map((format): Job => ({
    what: `render # settings as ${format.toUpperCase()}`,
    sizes: SETTINGS,
    setUp: shareText,
    ...READ_AT_ETCD,
    cli: (b) => b.synod(`render --prefix ${b.prefix} --format ${format}`),
  })),
  {
    what: 'run a command with # settings',
    sizes: SETTINGS,
    setUp: async (b, n) => {
      b.renew();
      b.prefix += 'V';
      await b.write(n, TEXT);
      b.prefix = b.prefix.slice(0, -1);
    },
    ...READ_AT_ETCD,
    cli: (b) => b.synod(`exec --prefix ${b.prefix} -- true`),
  },
];

/** Each call writes new keys, so this job comes last. */
export const IMPORT: Job = {
  what: 'import # keys',
  sizes: [10, 50_000],
  before: (b, n) => {
    b.renew();
    const line = (one: number): string => {
      const value = valueOf().toString('base64');
      return `${JSON.stringify({ key: b.key(one), value, encoding: 'base64' })}\n`;
    };
    if (b.system.name === 'synod') save(b, 'keys.ndjson', times(n, line).join(''));
  },
  leavesWork: true,
  port: (_, b, n) => b.write(n),
  portOf: 'etcd',
  cli: (b) => b.synod('import keys.ndjson'),
};

export const KEY_JOBS: readonly Job[] = [...ONE_KEY, ...LISTS, ...HISTORY, ...CONFIGURATION];
