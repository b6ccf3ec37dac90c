/** Requests whose shape is meant to cost much, and streams that send as fast as they can. */
import { gzipSync } from 'node:zlib';

import { ETCD_LIMITS } from '../../../src/etcd/limits.ts';
import { DEFAULT_HTTP_LIMITS } from '../../../src/http/limits.ts';
import { TOKENS } from './data.ts';
import { etcdRows, type Kind, many, times, v1Row } from './site.ts';
import { expectAt, expectThat } from './turn-clients.ts';

const { requestBytes } = ETCD_LIMITS;
const JSON_BYTES = 2 * requestBytes - 100;
const FLOOD = 20_000;

/** The piece is repeated until the text is as long as it may be. */
function filled(bytes: number, [head, piece, tail]: readonly [string, string, string]): Buffer {
  const length = Math.floor((bytes - head.length - tail.length) / piece.length) * piece.length;
  return Buffer.concat([
    Buffer.from(head),
    Buffer.alloc(length, piece, 'latin1'),
    Buffer.from(tail),
  ]);
}

/** A message of gRPC that repeats these bytes, in gzip. */
function packed(hex: string): Buffer {
  const frame = Buffer.concat([
    Buffer.of(1, 0, 0, 0, 0),
    gzipSync(Buffer.alloc(requestBytes, hex, 'hex')),
  ]);
  frame.writeUInt32BE(frame.length - 5, 1);
  return frame;
}

function objectOf(n: number): string {
  return `{${times(8, (m) => `"${(8 * n + m).toString(36)}":0`).join()}}`;
}

/** As many as `/v1` lets through to its parser. The text is cut off. */
function differentNames(): Buffer {
  return Buffer.from(`{"x":[${times(1750, objectOf).join()}]`);
}

/** Each is refused as a transaction. The last is the same for gRPC, if it has such a shape. */
const SHAPES: readonly (readonly [string, (bytes: number) => Buffer, string?])[] = [
  ['nested brackets', (bytes) => filled(bytes, ['{"x":', '[', '']), '7b'],
  ['a million empty parts', (bytes) => filled(bytes, ['{"compare":[', '{},', '{}]}']), '1200'],
  ['a million unknown fields', (bytes) => filled(bytes, ['{', '"a":0,', '"a":0}']), '7800'],
  ['names that all differ', differentNames],
  ['names with escapes', (bytes) => filled(bytes, ['{', '"\\n":0,', '"a":0}'])],
  ['a string of escapes', (bytes) => filled(bytes, ['{"compare":[{"key":"', 'a\\n', '!"}]}'])],
  ['a string of quotes', (bytes) => filled(bytes, ['{"compare":[{"key":"', 'a\\"', '"}]}'])],
  ['strings without commas', (bytes) => filled(bytes, ['{"compare":[', '""', ']}'])],
  [
    'a string that is not UTF-8',
    (bytes) => filled(bytes, ['{"compare":[{"key":"', '\xff', '"}]}']),
  ],
  ['spaces', (bytes) => filled(bytes, ['', ' ', '!'])],
  ['digits', (bytes) => filled(bytes, ['{"compare":[{"key":', '1', '}]}'])],
];

function shapeRows([shape, json, hex]: (typeof SHAPES)[number]): readonly Kind[] {
  const what = `refused: ${shape}, 16 at once`;
  const v1 = v1Row(what, async (client) => {
    const body = json(DEFAULT_HTTP_LIMITS.transactionBytes);
    await many(16, 16, () => client.bytes('POST /v1/txn', { body, status: 400 }));
  });
  const etcd = etcdRows(what, async (client, _, api) => {
    const body = api === 'gRPC' ? packed(hex ?? '') : json(JSON_BYTES);
    await many(16, 16, () => client.expectError('Txn', body, /: 3 /));
  });
  return [v1, ...etcd.filter(({ api }) => api === 'JSON' || hex !== undefined)];
}

export const REFUSED_KINDS: readonly Kind[] = [
  ...SHAPES.flatMap(shapeRows),
  v1Row('refused: no token, no right', TOKENS, async (_, site) => {
    const body = filled(1_000_000, ['', '[', '']);
    await site.v1As('').bytes('POST /v1/txn', { body, status: 401 });
    await site.v1As(site.note('none')).bytes('POST /v1/txn', { body, status: 403 });
  }),
  ...etcdRows('refused: no token, no right', TOKENS, async (_, site, api) => {
    const body = api === 'gRPC' ? packed('1200') : filled(JSON_BYTES, ['', '[', '']);
    await site.etcd(api, '').expectError('Authenticate', body, /: 3 .*too large/);
    await site.etcd(api, site.note('none')).expectError('Txn', body, /: 7 /);
  }),
  ...etcdRows('20,000 renewals in one stream', async (client) => {
    const ID = 5;
    await client.ask('LeaseGrant', { ID, TTL: 3600 });
    let renewed = 0;
    for await (const response of client.stream(
      'LeaseKeepAlive',
      times(FLOOD, () => ({ ID })),
    )) {
      expectAt(response, 'TTL', 3600);
      renewed += 1;
    }
    expectThat(renewed, FLOOD, 'renewals');
    await client.ask('LeaseRevoke', { ID });
  }),
  ...etcdRows('a million empty requests in one stream', async (client) => {
    const empty = client.encode('Watch', {});
    const last = client.encode('Watch', { create_request: { key: Buffer.from('a') } });
    const responses = client.send(
      'Watch',
      Buffer.concat([Buffer.alloc(1e6 * empty.length, empty), last]),
    );
    expectAt((await responses.next()).value, 'created', true);
    await responses.return(undefined);
  }),
];
