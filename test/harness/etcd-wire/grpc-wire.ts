/**
 * gRPC on Node's HTTP/2 client. A gRPC library reconnects and queues calls by itself, and so hides
 * whether a request was sent, and which process answered it.
 */
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  constants,
  type IncomingHttpHeaders,
} from 'node:http2';
import { destroySoon, resetSoon } from '../../../src/cli/keys/copy/http2-teardown.ts';
import { decodeResponse, encodeRequest, type Rpc, RPCS } from './rpcs.ts';
import {
  CONNECT_MS,
  type Exchange,
  Malformed,
  NotSent,
  StatusError,
  type Wire,
  type WireOptions,
} from './wire.ts';

/** A message starts with a flag for compression, and its length. */
const PREFIX_BYTES = 5;
/** Large enough that no response waits for the client, as with etcd's own client. */
const WINDOW_BYTES = 16 * 1024 * 1024;

export class GrpcWire implements Wire {
  readonly #url: string;
  readonly #connectsOnce: boolean;
  #session: ClientHttp2Session | undefined;
  #connected: Promise<ClientHttp2Session> | undefined;

  constructor(url: string, { connectsOnce = false }: WireOptions = {}) {
    this.#url = url;
    this.#connectsOnce = connectsOnce;
  }

  async *exchange(exchange: Exchange): AsyncIterable<unknown> {
    const { message, repeated, rpc, signal } = exchange;
    const stream = await this.#open(exchange);
    let last: IncomingHttpHeaders = {};
    // An error without any message comes in the first headers.
    stream.on('response', (headers) => (last = headers));
    stream.on('trailers', (headers: IncomingHttpHeaders) => (last = headers));
    stream.write(frameOf(rpc, message));
    if (repeated === undefined) stream.end();
    const repeating =
      repeated && setInterval(() => stream.write(frameOf(rpc, repeated.message)), repeated.everyMs);
    const cancel = (): void => resetSoon(stream, constants.NGHTTP2_CANCEL);
    signal.addEventListener('abort', cancel);
    try {
      signal.throwIfAborted();
      const chunks = stream.iterator({ destroyOnReturn: false });
      for await (const bytes of messagesOf(chunks)) yield decoded(rpc, bytes);
      signal.throwIfAborted();
      mustBeOk(last);
    } catch (error) {
      signal.throwIfAborted();
      throw error;
    } finally {
      clearInterval(repeating);
      signal.removeEventListener('abort', cancel);
      if (!stream.destroyed) cancel();
    }
  }

  close(): Promise<void> {
    destroySoon(this.#session);
    return new Promise((destroyed) => setImmediate(destroyed));
  }

  async #open({ deadlineMs, rpc }: Exchange): Promise<ClientHttp2Stream> {
    const headers = {
      ':method': 'POST',
      ':path': RPCS[rpc].grpcPath,
      'content-type': 'application/grpc',
      te: 'trailers',
      ...(deadlineMs === undefined ? {} : { 'grpc-timeout': `${deadlineMs}m` }),
    };
    try {
      const session = await this.#connection();
      // Node 26 does not throw for this, but fails the stream as if the request had been sent.
      if (session.closed || session.destroyed) throw new Error('the connection is closed');
      const stream = session.request(headers);
      // Whoever reads the stream gets the error. One that comes later is of no interest.
      return stream.on('error', () => undefined);
    } catch (cause) {
      throw new NotSent(String(cause), { cause });
    }
  }

  #connection(): Promise<ClientHttp2Session> {
    const isOver = this.#session?.closed === true || this.#session?.destroyed === true;
    if (this.#connected === undefined || (isOver && !this.#connectsOnce)) {
      this.#session = connect(this.#url, { settings: { initialWindowSize: WINDOW_BYTES } });
      this.#connected = untilConnected(this.#session);
    }
    return this.#connected;
  }
}

function untilConnected(session: ClientHttp2Session): Promise<ClientHttp2Session> {
  return new Promise((resolve, reject) => {
    const late = setTimeout(
      () => destroySoon(session, new Error('no connection in time')),
      CONNECT_MS,
    );
    session.on('error', reject);
    session.on('close', () => {
      clearTimeout(late);
      reject(new Error('the connection is closed'));
    });
    session.on('connect', () => {
      clearTimeout(late);
      if (!session.destroyed) session.setLocalWindowSize(WINDOW_BYTES);
      resolve(session);
    });
  });
}

function frameOf(rpc: Rpc, message: object): Buffer {
  const bytes = encodeRequest(rpc, message);
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt32BE(bytes.length, 1);
  return Buffer.concat([prefix, bytes]);
}

async function* messagesOf(chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
  let rest = Buffer.alloc(0);
  for await (const chunk of chunks) {
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= PREFIX_BYTES) {
      const end = PREFIX_BYTES + rest.readUInt32BE(1);
      if (rest.length < end) break;
      yield rest.subarray(PREFIX_BYTES, end);
      rest = rest.subarray(end);
    }
  }
}

function decoded(rpc: Rpc, bytes: Buffer): unknown {
  try {
    return decodeResponse(rpc, bytes);
  } catch (cause) {
    throw new Malformed(`not a response to ${rpc}: ${bytes.toString('hex')}`, { cause });
  }
}

function mustBeOk({ 'grpc-status': status, 'grpc-message': text = '' }: IncomingHttpHeaders): void {
  if (status === undefined) throw new Error('the stream broke before its status');
  if (status !== '0') throw new StatusError(Number(status), decodeURIComponent(String(text)));
}
