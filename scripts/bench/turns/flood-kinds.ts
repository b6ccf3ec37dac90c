/** Small requests on one connection: as many as the ports allow, and more. */
import { connect } from 'node:net';

import { binaryCodecOf } from '../../../src/etcd/protocol/binary.ts';
import { grpcPathOf } from '../../../src/etcd/protocol/methods.ts';
import { DEFAULT_HTTP_LIMITS } from '../../../src/http/limits.ts';
import { type Kind, many, type Site, times } from './site.ts';
import { expectThat } from './turn-clients.ts';

const FLOOD = 20_000;
const RANGE = { key: Buffer.from('a') };
const { pipelinedRequests: PIPELINED } = DEFAULT_HTTP_LIMITS;

const FRAME = { data: 0, headers: 1, settings: 4, ping: 6, windowUpdate: 8 } as const;
/** The payload of a PING after all streams. Its echo shows that the replica has read them. */
const LAST_PING = 'the last';
const END_STREAM = 1;
const END_HEADERS = 4;
/** In HPACK: a header that is added to the table, and the newest header of the table. */
const NEW_FIELD = 0x40;
const NEWEST_HEADER = 0x80 + 62;

function frameOf(type: number, flags: number, stream: number, body: Uint8Array): Buffer {
  const head = Buffer.of(0, 0, 0, type, flags, 0, 0, 0, 0);
  head.writeUIntBE(body.length, 0, 3);
  head.writeUInt32BE(stream, 5);
  return Buffer.concat([head, body]);
}

function streamsOf({ token }: Site): Buffer {
  const headers = Object.entries({
    ':method': 'POST',
    ':scheme': 'http',
    ':authority': '127.0.0.1',
    ':path': grpcPathOf('Range'),
    'content-type': 'application/grpc',
    token,
  });
  const texts = headers.map((header) =>
    header.map((text) => String.fromCodePoint(text.length) + text),
  );
  const first = Buffer.concat(
    texts.map((pair) => Buffer.of(NEW_FIELD, ...Buffer.from(pair.join('')))),
  );
  const again = Buffer.from(times(headers.length, (n) => NEWEST_HEADER + n).toReversed());
  const range = binaryCodecOf('RangeRequest').frame(RANGE);
  return Buffer.concat([
    Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
    frameOf(FRAME.settings, 0, 0, Buffer.of()),
    frameOf(FRAME.windowUpdate, 0, 0, Buffer.of(0x40, 0, 0, 0)),
    ...times(FLOOD, (n) => [
      frameOf(FRAME.headers, END_HEADERS, 2 * n + 1, n === 0 ? first : again),
      frameOf(FRAME.data, END_STREAM, 2 * n + 1, range),
    ]).flat(),
    frameOf(FRAME.ping, 0, 0, Buffer.from(LAST_PING)),
  ]);
}

/** Sends the bytes in one write. Resolves to what comes back, until the end or until `isAll`. */
function flood(
  url: string | undefined,
  bytes: Buffer,
  isAll = (_text: string) => false,
): Promise<string> {
  const { hostname, port } = new URL(url ?? '');
  const socket = connect(Number(port), hostname).setEncoding('latin1');
  let text = '';
  socket.on('data', (chunk: string) => {
    text += chunk;
    if (isAll(text)) socket.destroy();
  });
  // A replica that closes a connection with unread bytes resets it.
  socket.on('error', () => undefined).write(bytes);
  return new Promise((resolve) => socket.on('close', () => resolve(text)));
}

function pipelinedRows(api: Kind['api'], line: string, body = ''): readonly Kind[] {
  const send = async ({ replicas: [replica], token }: Site, count: number): Promise<number> => {
    const head = `Host: 127.0.0.1\r\nAuthorization: Bearer ${token}\r\nContent-Length: ${body.length}`;
    const requests = Buffer.from(`${line} HTTP/1.1\r\n${head}\r\n\r\n${body}`.repeat(count));
    const url = api === '/v1' ? replica?.clientUrl : replica?.etcdUrl;
    const text = await flood(url, requests, (all) => all.split('HTTP/1.1 ').length > count);
    return text.split('HTTP/1.1 200').length - 1;
  };
  return [
    {
      what: `${PIPELINED.toLocaleString('en')} pipelined requests`,
      api,
      run: async (site) => expectThat(await send(site, PIPELINED), PIPELINED, 'responses'),
    },
    {
      what: 'refused: 20,000 pipelined requests',
      api,
      run: async (site) => expectThat((await send(site, FLOOD)) < FLOOD, true, 'cut off'),
    },
  ];
}

export const FLOOD_KINDS: readonly Kind[] = [
  {
    what: '20,000 calls at once on one connection',
    api: 'gRPC',
    run: (site) => many(FLOOD, FLOOD, () => site.etcd('gRPC').ask('Range', RANGE)),
  },
  {
    what: 'refused: 20,000 new streams in one write',
    api: 'gRPC',
    run: async (site) => {
      const response = await flood(site.replicas[0]?.etcdUrl, streamsOf(site), (all) =>
        all.includes(LAST_PING),
      );
      expectThat(response.codePointAt(3), FRAME.settings, 'the first frame');
    },
  },
  ...pipelinedRows('/v1', 'GET /v1/kv?prefix=none&consistency=local'),
  ...pipelinedRows('JSON', 'POST /v3/kv/range', '{"key":"YQ==","serializable":true}'),
];
