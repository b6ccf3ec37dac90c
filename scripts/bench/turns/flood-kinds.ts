/** Small requests that arrive on one connection, all in one write. No client library sends so fast. */
import { connect } from 'node:net';

import { binaryCodecOf } from '../../../src/etcd/protocol/binary.ts';
import { grpcPathOf } from '../../../src/etcd/protocol/methods.ts';
import { DEFAULT_HTTP_LIMITS } from '../../../src/http/limits.ts';
import { type Kind, type Site, times } from './site.ts';
import { expectThat } from './turn-clients.ts';

const STREAMS = 20_000;
const { pipelinedRequests: PIPELINED } = DEFAULT_HTTP_LIMITS;
const PIPELINED_ROW = `${PIPELINED.toLocaleString('en')} pipelined requests`;

const FRAME = { data: 0, headers: 1, settings: 4, windowUpdate: 8 } as const;
const FRAME_HEAD_BYTES = 9;
const END_STREAM = 1;
const END_HEADERS = 4;
/** In HPACK: a field that is added to the table, and the newest field of the table. */
const NEW_FIELD = 0x40;
const NEWEST_FIELD = 0x80 + 62;

function frameOf(type: number, flags: number, stream: number, body: Uint8Array): Buffer {
  const head = Buffer.of(0, 0, 0, type, flags, 0, 0, 0, 0);
  head.writeUIntBE(body.length, 0, 3);
  head.writeUInt32BE(stream, 5);
  return Buffer.concat([head, body]);
}

function streamsOf({ token }: Site): Buffer {
  const fields = Object.entries({
    ':method': 'POST',
    ':scheme': 'http',
    ':authority': '127.0.0.1',
    ':path': grpcPathOf('Range'),
    'content-type': 'application/grpc',
    token,
  });
  const texts = fields.map((field) =>
    field.map((text) => String.fromCodePoint(text.length) + text),
  );
  const first = Buffer.concat(
    texts.map((pair) => Buffer.of(NEW_FIELD, ...Buffer.from(pair.join('')))),
  );
  const again = Buffer.from(times(fields.length, (n) => NEWEST_FIELD + n).toReversed());
  const range = binaryCodecOf('RangeRequest').frame({ key: Buffer.from('a') });
  return Buffer.concat([
    Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
    frameOf(FRAME.settings, 0, 0, Buffer.of()),
    frameOf(FRAME.windowUpdate, 0, 0, Buffer.of(0x40, 0, 0, 0)),
    ...times(STREAMS, (n) => [
      frameOf(FRAME.headers, END_HEADERS, 2 * n + 1, n === 0 ? first : again),
      frameOf(FRAME.data, END_STREAM, 2 * n + 1, range),
    ]).flat(),
  ]);
}

/** Sends the bytes, and passes on what comes back until `isAll` says so. */
async function flood(url: string, bytes: Buffer, isAll: (chunk: Buffer) => boolean): Promise<void> {
  const { hostname, port } = new URL(url);
  const socket = connect(Number(port), hostname);
  socket.write(bytes);
  const chunks: AsyncIterable<Buffer> = socket;
  for await (const chunk of chunks) if (isAll(chunk)) return;
  throw new Error('the connection was closed');
}

/** Each stream must get its status. Beyond the limit of requests in flight, that is a refusal. */
function floodStreams(site: Site): Promise<void> {
  let rest = Buffer.of();
  let ended = 0;
  return flood(site.replicas[0]?.etcdUrl ?? '', streamsOf(site), (chunk) => {
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= FRAME_HEAD_BYTES) {
      const end = FRAME_HEAD_BYTES + rest.readUIntBE(0, 3);
      if (end > rest.length) break;
      if (rest[3] === FRAME.headers && (rest.readUInt8(4) & END_STREAM) !== 0) ended += 1;
      rest = rest.subarray(end);
    }
    return ended === STREAMS;
  });
}

async function floodRequests(url: string, token: string, line: string, body = ''): Promise<void> {
  const head = `Host: 127.0.0.1\r\nAuthorization: Bearer ${token}\r\nContent-Length: ${body.length}`;
  const requests = Buffer.from(`${line} HTTP/1.1\r\n${head}\r\n\r\n${body}`.repeat(PIPELINED));
  let text = '';
  const count = (start: string): number => text.split(start).length - 1;
  await flood(url, requests, (chunk) => {
    text += chunk.toString('latin1');
    return count('HTTP/1.1 ') === PIPELINED;
  });
  expectThat(count('HTTP/1.1 200'), PIPELINED, 'answers');
}

export const FLOOD_KINDS: readonly Kind[] = [
  { what: '20,000 new streams on one connection', api: 'gRPC', covers: [], run: floodStreams },
  {
    what: PIPELINED_ROW,
    api: '/v1',
    covers: [],
    run: ({ replicas: [replica], token }) =>
      floodRequests(replica?.clientUrl ?? '', token, 'GET /v1/kv?prefix=none&consistency=local'),
  },
  {
    what: PIPELINED_ROW,
    api: 'JSON',
    covers: [],
    run: ({ replicas: [replica], token }) =>
      floodRequests(replica?.etcdUrl ?? '', token, 'POST /v3/kv/range', '{"key":"YQ=="}'),
  },
];
