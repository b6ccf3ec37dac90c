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
import { authorizationOf, type Credentials, trustOf } from './credentials.ts';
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
/** The default memory limit of 10 MB would refuse the benchmark's largest requests. */
const SESSION = { maxSessionMemory: 1_000, settings: { initialWindowSize: WINDOW_BYTES } };

interface RawCall {
  readonly headers: Readonly<Record<string, string>>;
  /** One or more messages, each with its prefix. */
  readonly body: Uint8Array;
  readonly repeated?: { readonly body: Uint8Array; readonly everyMs: number } | undefined;
  readonly signal?: AbortSignal;
}

export class GrpcWire implements Wire {
  readonly #url: string;
  readonly #connectsOnce: boolean;
  readonly #credentials: Credentials;
  #session: ClientHttp2Session | undefined;
  #connected: Promise<ClientHttp2Session> | undefined;

  constructor(url: string, { connectsOnce = false, credentials = {} }: WireOptions = {}) {
    this.#credentials = credentials;
    this.#url = url;
    this.#connectsOnce = connectsOnce;
  }

  async *exchange({
    deadlineMs,
    message,
    repeated,
    rpc,
    signal,
  }: Exchange): AsyncIterable<unknown> {
    const timeout = deadlineMs === undefined ? {} : { 'grpc-timeout': `${deadlineMs}m` };
    const responses = this.call({
      headers: { ':path': RPCS[rpc].grpcPath, ...timeout },
      body: frameOf(rpc, message),
      repeated: repeated && { body: frameOf(rpc, repeated.message), everyMs: repeated.everyMs },
      signal,
    });
    for await (const bytes of responses) yield decoded(rpc, bytes);
  }

  /** Like `exchange`, but the caller encodes the request and decodes the responses. */
  async *call({ body, headers, repeated, signal }: RawCall): AsyncIterable<Buffer> {
    const stream = await this.#open(headers);
    let last: IncomingHttpHeaders = {};
    // An error without any message comes in the first headers.
    stream.on('response', (first) => (last = first));
    stream.on('trailers', (trailers: IncomingHttpHeaders) => (last = trailers));
    stream.write(body);
    if (repeated === undefined) stream.end();
    const repeating = repeated && setInterval(() => stream.write(repeated.body), repeated.everyMs);
    const cancel = (): void => resetSoon(stream, constants.NGHTTP2_CANCEL);
    signal?.addEventListener('abort', cancel);
    try {
      signal?.throwIfAborted();
      yield* messagesOf(stream.iterator({ destroyOnReturn: false }));
      signal?.throwIfAborted();
      mustBeOk(last);
    } catch (error) {
      signal?.throwIfAborted();
      throw error;
    } finally {
      clearInterval(repeating);
      signal?.removeEventListener('abort', cancel);
      if (!stream.destroyed) cancel();
    }
  }

  close(): Promise<void> {
    destroySoon(this.#session);
    return new Promise((destroyed) => setImmediate(destroyed));
  }

  async #open(own: RawCall['headers']): Promise<ClientHttp2Stream> {
    const headers = {
      ':method': 'POST',
      'content-type': 'application/grpc',
      te: 'trailers',
      ...authorizationOf(this.#credentials),
      ...own,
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
      this.#session = connect(this.#url, { ...trustOf(this.#credentials), ...SESSION });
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
  let pieces: Buffer[] = [];
  let missing = PREFIX_BYTES;
  for await (const chunk of chunks) {
    pieces.push(chunk);
    missing -= chunk.length;
    if (missing > 0) continue;
    let rest = Buffer.concat(pieces);
    for (let end = endOf(rest); end <= rest.length; end = endOf(rest)) {
      yield rest.subarray(PREFIX_BYTES, end);
      rest = rest.subarray(end);
    }
    pieces = [rest];
    missing = endOf(rest) - rest.length;
  }
}

function endOf(bytes: Buffer): number {
  return PREFIX_BYTES + (bytes.length < PREFIX_BYTES ? 0 : bytes.readUInt32BE(1));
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
