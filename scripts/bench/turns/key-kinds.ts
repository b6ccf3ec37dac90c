/** Reads, writes and watches of keys. */
// oxlint-disable no-thenable -- the name is the API's, and none of these objects is awaited
import { DEFAULT_HTTP_LIMITS } from '../../../src/http/limits.ts';
import type { Outgoing } from '../../../src/etcd/protocol/messages.ts';
import {
  DELETED_KEYS,
  LARGE_KEYS,
  LARGE_VALUES,
  LARGEST_VALUE,
  MANY_KEYS,
  PARTS,
  rangeOf,
  textOf,
  TOKENS,
} from './data.ts';
import { etcdRows, type Kind, many, times, v1Row } from './site.ts';
import { at, expectAt, expectThat, type HttpClient, linesOf, textAt } from './turn-clients.ts';

const LINES = { accept: 'application/x-ndjson' };
const { listItems, transactionRanges, watches } = DEFAULT_HTTP_LIMITS;
/** Inner transactions, and operations in each of their branches: 9,983 parts. */
const INNER = 67;
const OPERATIONS = 61;
const BY_VALUE = { sort_order: 2, sort_target: 4 };

/** As many parts as etcd's rule for inner transactions and the limit of 10,000 allow. */
function largestTxn(operation: (key: string) => Outgoing<'RequestOp'>): Outgoing<'TxnRequest'> {
  const inner = (n: number, compared: number): Outgoing<'RequestOp'> => ({
    request_txn: {
      compare: times(compared, (m) => ({ key: Buffer.from(`ruled/0/absent/${m}`), version: 0 })),
      success: times(OPERATIONS, (m) => operation(`ruled/198/${n}/${m}`)),
      failure: times(OPERATIONS, (m) => operation(`ruled/198/${n}/${m}`)),
    },
  });
  return { success: times(INNER, (n) => inner(n, 26)) };
}

function putOf(key: string): Outgoing<'RequestOp'> {
  return { request_put: { key: Buffer.from(key), value: Buffer.from(textOf(140)), prev_kv: true } };
}

function expectLargestTxn(response: unknown): void {
  expectAt(response, `responses.${INNER - 1}.response_txn.responses.length`, OPERATIONS);
}

async function expectLines(client: HttpClient, line: string, wanted: number): Promise<void> {
  let count = 0;
  for await (const text of linesOf(await client.open(line, { headers: LINES }))) {
    if (text.includes('"key":')) count += 1;
    if (count === wanted && line.includes('watch')) break;
  }
  expectThat(count, wanted, 'lines');
}

async function expectEvents(responses: AsyncGenerator, wanted: number): Promise<void> {
  let count = 0;
  for await (const response of responses) {
    count += Number(at(response, 'events.length') ?? 0);
    if (count >= wanted) break;
  }
  expectThat(count, wanted, 'events');
}

const ONE_KEY: readonly Kind[] = [
  v1Row('put and get the largest value', async (v1) => {
    const headers = { 'idempotency-key': 'largest' };
    await v1.json('PUT /v1/kv/one', { body: LARGEST_VALUE, headers });
    await v1.json('PUT /v1/kv/one?prev', { body: LARGEST_VALUE });
    expectThat(LARGEST_VALUE.equals(await v1.bytes('GET /v1/kv/one')), true, 'the same value');
    expectAt(await v1.json('GET /v1/kv/one?meta'), 'key', 'one');
  }),
  ...etcdRows('put and get the largest value', async (client) => {
    const put = { key: Buffer.from('one'), value: LARGEST_VALUE, prev_kv: true };
    await many(2, 1, () => client.ask('Put', put));
    expectAt(await client.ask('Range', { key: put.key }), 'kvs.length', 1);
  }),
  v1Row('the history of the largest value', async (v1) => {
    await many(8, 1, () => v1.json('PUT /v1/kv/old', { body: LARGEST_VALUE }));
    expectAt(await v1.json(`GET /v1/history/old?limit=${listItems}`), 'items.0.version', 8);
  }),
  v1Row('add to a number, delete the largest value', async (v1) => {
    expectThat(await v1.json('POST /v1/kv/number?incr=3'), 3, 'the sum');
    await v1.json('PUT /v1/kv/gone', { body: Buffer.alloc(LARGEST_VALUE.length, 1) });
    expectAt(await v1.json('DELETE /v1/kv/gone?prev'), 'deleted', 1);
  }),
  v1Row('get the largest values, 40 at once', LARGE_KEYS, (v1) =>
    many(LARGE_VALUES, LARGE_VALUES, (n) => v1.bytes(`GET /v1/kv/large/${n}?meta`)),
  ),
  ...etcdRows('get the largest values, 40 at once', LARGE_KEYS, (client) =>
    many(LARGE_VALUES, LARGE_VALUES, async (n) => {
      expectAt(await client.ask('Range', { key: Buffer.from(`large/${n}`) }), 'kvs.length', 1);
    }),
  ),
  v1Row('read a range of the largest values', LARGE_KEYS, (v1) =>
    expectLines(v1, 'GET /v1/kv?prefix=large/', LARGE_VALUES),
  ),
  ...etcdRows('read a range of the largest values', LARGE_KEYS, async (client) => {
    expectAt(await client.ask('Range', rangeOf('large')), 'kvs.length', LARGE_VALUES);
  }),
];

const TRANSACTIONS: readonly Kind[] = [
  v1Row('the largest transaction that writes', TOKENS, async (_, site) => {
    const v1 = site.v1As(site.note('ruled'));
    const puts = times(PARTS, (n) => ({
      op: 'put',
      key: `ruled/198/${n}`,
      value: textOf(330),
      prev: true,
    }));
    await many(2, 1, async () => {
      expectAt(await v1.json('POST /v1/txn', { body: { then: puts } }), 'results.length', PARTS);
    });
  }),
  ...etcdRows('the largest transaction that writes', TOKENS, async (_, site, api) => {
    const client = site.etcd(api, site.note('ruled'));
    await many(2, 1, async () => expectLargestTxn(await client.ask('Txn', largestTxn(putOf))));
  }),
  v1Row('a transaction with the most ranges', TOKENS, async (_, site) => {
    const then = times(transactionRanges, (n) => ({
      op: 'list',
      prefix: `ruled/198/${n}`,
      limit: 3,
    }));
    const json = await site.v1As(site.note('ruled')).json('POST /v1/txn', { body: { then } });
    expectAt(json, 'results.length', transactionRanges);
  }),
  ...etcdRows('a transaction with the most ranges', TOKENS, async (_, site, api) => {
    const request = largestTxn((key) => ({ request_range: rangeOf(key) }));
    expectLargestTxn(await site.etcd(api, site.note('ruled')).ask('Txn', request));
  }),
];

const RANGES: readonly Kind[] = [
  v1Row('read many keys of 600 bytes', MANY_KEYS, (v1, { keys }) =>
    expectLines(v1, 'GET /v1/kv?prefix=many/', keys),
  ),
  ...etcdRows('read many keys of 600 bytes', MANY_KEYS, async (client, { keys }) => {
    expectAt(await client.ask('Range', rangeOf('many')), 'kvs.length', keys);
  }),
  v1Row('the largest page, of items and of keys', MANY_KEYS, async (v1, { keys }) => {
    const page = `GET /v1/kv?prefix=many/&limit=${listItems}`;
    expectAt(await v1.json(`${page}&withCount`), 'count', keys);
    expectAt(await v1.json(`${page}&keys`), 'items.length', Math.min(keys, listItems));
  }),
  v1Row('sort many keys by value', MANY_KEYS, async (v1, { keys }) => {
    expectAt(
      await v1.json(`GET /v1/kv?prefix=many/&limit=${listItems}&order=value&withCount`),
      'count',
      keys,
    );
  }),
  ...etcdRows('sort many keys by value', MANY_KEYS, async (client, { keys }) => {
    expectAt(
      await client.ask('Range', { ...rangeOf('many'), ...BY_VALUE, keys_only: true }),
      'kvs.length',
      keys,
    );
  }),
  v1Row('a transaction that compares and sorts many keys', MANY_KEYS, async (v1, { keys }) => {
    const list = { op: 'list', prefix: 'many/', order: 'value', limit: 5000, count: true };
    const body = { if: [{ prefix: 'many/', exists: true }], then: [list] };
    expectAt(await v1.json('POST /v1/txn', { body }), 'results.0.count', keys);
  }),
  ...etcdRows(
    'a transaction that compares and sorts many keys',
    MANY_KEYS,
    async (client, { keys }) => {
      const response = await client.ask('Txn', {
        compare: [{ ...rangeOf('many'), result: 1, version: 0 }],
        success: [
          { request_range: { ...rangeOf('many'), ...BY_VALUE, limit: 5000 } },
          { request_put: { key: Buffer.from('sorted') } },
        ],
      });
      expectAt(response, 'responses.0.response_range.count', keys);
    },
  ),
  ...etcdRows('hash all keys', MANY_KEYS, async (client) => {
    expectThat(Number(at(await client.ask('HashKV', {}), 'hash')) > 0, true, 'a hash');
  }),
  v1Row('a backup', MANY_KEYS, async (v1, { keys }) => {
    expectThat((await v1.bytes('GET /v1/snapshot')).length > 400 * keys, true, 'a whole backup');
  }),
  ...etcdRows('a backup', MANY_KEYS, async (client) => {
    expectThat((await countOf(client.stream('Snapshot', [{}]))) > 2, true, 'a whole backup');
  }),
  ...etcdRows('stream all keys', MANY_KEYS, async (client) => {
    const all = { key: Buffer.of(0), range_end: Buffer.of(0) };
    expectThat((await countOf(client.stream('RangeStream', [all]))) > 1, true, 'several messages');
  }),
  v1Row('the pages of the log', MANY_KEYS, async (v1) => {
    const last = Number(textAt(await v1.json('GET /v1/cluster'), 'appliedUpTo'));
    // These are the largest transactions and values of the rows above.
    for (let from = Math.max(1, last - 250); from <= last;) {
      const slots = at(await v1.json(`GET /v1/log?from=${from}&to=${last}`), 'items');
      const slot = Number(at(Array.isArray(slots) ? slots.at(-1) : undefined, 'slot'));
      expectAt(await v1.json(`GET /v1/log/${slot}`), 'slot', slot);
      from = slot + 1;
    }
  }),
];

const WATCHES: readonly Kind[] = [
  v1Row('watch a revision of many keys, with their values', MANY_KEYS, DELETED_KEYS, (v1, site) => {
    const since = Number(site.note('deletion')) - 1;
    return expectLines(v1, `GET /v1/watch?prefix=many/&since=${since}&prev`, site.keys);
  }),
  ...etcdRows(
    'watch a revision of many keys, with their values',
    MANY_KEYS,
    DELETED_KEYS,
    (client, site) => {
      const create = {
        ...rangeOf('many'),
        start_revision: Number(site.note('deletion')),
        prev_kv: true,
      };
      return expectEvents(client.stream('Watch', [{ create_request: create }]), site.keys);
    },
  ),
  ...etcdRows('16,000 watches of one key, and a put', async (client) => {
    const key = Buffer.from('watched');
    const count = watches - (watches % 1000);
    const responses = client.stream(
      'Watch',
      times(count, () => ({ create_request: { key } })),
    );
    await many(count, 1, async () => expectAt((await responses.next()).value, 'created', true));
    await client.ask('Put', { key });
    await expectEvents(responses, count);
  }),
];

export const KEY_KINDS: readonly Kind[] = [...ONE_KEY, ...TRANSACTIONS, ...RANGES, ...WATCHES];

async function countOf(messages: AsyncIterator<unknown>): Promise<number> {
  let count = 0;
  while ((await messages.next()).done !== true) count += 1;
  return count;
}
