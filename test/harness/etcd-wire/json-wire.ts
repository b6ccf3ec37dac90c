/** etcd's API as JSON over HTTP/1.1. */
import { buildConnector, Pool } from 'undici';
import { z } from 'zod';
import { authorizationOf, type Credentials, trustOf } from './credentials.ts';
import { type Rpc, RPCS } from './rpcs.ts';
import {
  CONNECT_MS,
  type Exchange,
  Malformed,
  NotSent,
  StatusError,
  type Wire,
  type WireOptions,
} from './wire.ts';

const CONNECTIONS = 64;
const STREAMS: ReadonlySet<Rpc> = new Set(['watch', 'keepAlive']);

const errorSchema = z.object({ code: z.number(), message: z.string() });
const lineSchema = z.union([
  z.object({ result: z.looseObject({}) }),
  z.object({ error: z.object({ grpc_code: z.number(), message: z.string() }) }),
]);

export class JsonWire implements Wire {
  readonly #pool: Pool;
  readonly #credentials: Credentials;

  constructor(url: string, { connectsOnce = false, credentials = {} }: WireOptions = {}) {
    this.#credentials = credentials;
    const connect = buildConnector({ timeout: CONNECT_MS, ...trustOf(credentials) });
    let wasOpened = false;
    this.#pool = new Pool(url, {
      connections: connectsOnce ? 1 : CONNECTIONS,
      bodyTimeout: 0,
      connect: (options, done) => {
        if (connectsOnce && wasOpened) return done(new NotSent('the connection is closed'), null);
        wasOpened = true;
        return connect(options, (error, socket) =>
          error === null ? done(null, socket) : done(new NotSent(String(error)), null),
        );
      },
    });
  }

  async *exchange({ message, rpc, signal }: Exchange): AsyncIterable<unknown> {
    const headers = authorizationOf(this.#credentials);
    const request = { method: 'POST', path: RPCS[rpc].jsonPath, headers, signal } as const;
    const response = await this.#pool.request({ ...request, body: JSON.stringify(message) });
    // The port gave up on a new connection that stayed silent, just as the request left.
    if (response.statusCode === 408) throw new Error(`408 ${await response.body.text()}`);
    if (response.statusCode !== 200) throw errorOf(await response.body.text());
    if (STREAMS.has(rpc)) for await (const line of linesOf(response.body)) yield resultOf(line);
    else yield jsonOf(await response.body.text());
  }

  async close(): Promise<void> {
    await this.#pool.destroy();
  }
}

/** A line that is incomplete when the stream ends does not count. */
async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncIterable<string> {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const chunk of chunks) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
    rest = lines.pop() ?? '';
    yield* lines;
  }
}

function resultOf(text: string): unknown {
  const { data: line } = lineSchema.safeParse(jsonOf(text));
  if (line === undefined) throw new Malformed(`neither a result nor an error: ${text}`);
  if ('error' in line) throw new StatusError(line.error.grpc_code, line.error.message);
  return line.result;
}

/** A stream that fails before its first message has an HTTP status, and the error of a stream. */
function errorOf(text: string): Error {
  const { data: error } = errorSchema.safeParse(jsonOf(text));
  if (error !== undefined) return new StatusError(error.code, error.message);
  resultOf(text);
  return new Malformed(`not an error: ${text}`);
}

function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new Malformed(`the response is not JSON: ${text}`, { cause });
  }
}
