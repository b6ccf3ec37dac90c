/// <reference types="node" />
/**
 * A `fetch` built on `node:http`. It accepts certificates, and it aborts reliably: the built-in
 * `fetch` of Node 20 and 22 can lose the abort signal to garbage collection
 * (https://github.com/nodejs/undici/issues/4627). The server would then believe that the client is
 * still watching, or waiting for a lock.
 *
 * Node's modules are loaded at run time rather than imported, to keep them out of browser bundles.
 */
import type {
  Agent,
  AgentOptions,
  ClientRequest,
  IncomingMessage,
  RequestOptions,
} from 'node:http';
import { unsent } from './attempt.ts';
import { bunOrDenoFetch } from './bun-deno.ts';
import {
  type Fetch,
  fetchOf,
  type OwnFetch,
  type PlainResponse,
  type Transport,
  transportOf,
} from './transport.ts';

/** TLS certificates and keys, as PEM strings. */
export interface TlsOptions {
  /** The CAs to trust, instead of the default ones. Deno trusts both. */
  readonly ca?: string | readonly string[] | undefined;
  /** The certificate of this client, and its key. */
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

/**
 * Idle timeout for pooled connections. It must be below the server's, because a request that races
 * the server's close has an unknown outcome. Replicas and most proxies close after 60 s. Node
 * lowers this timeout if the `Keep-Alive` header gives a shorter one.
 */
const KEPT_OPEN = { keepAlive: true, timeout: 30_000 } as const;

const REREAD_MS = 1_000;

/** Creates a `fetch` for Node, Bun or Deno. Returns `undefined` if the global one should be used. */
export function nodeFetch(tls: TlsOptions): OwnFetch | undefined {
  const { ca, cert, key } = tls;
  const pems = { ...(ca && { ca: [ca].flat() }), ...(cert && key && { cert, key }) };
  const other = bunOrDenoFetch(pems, () => httpFetch(tls, { keepAlive: false }).fetch);
  if (other !== undefined) return other;
  const { process } = globalThis;
  if (process?.getBuiltinModule !== undefined && !('deno' in process.versions)) {
    return httpFetch(tls, KEPT_OPEN);
  }
  if (ca === undefined && cert === undefined && key === undefined) return undefined;
  throw new TypeError('`ca`, `cert` and `key` need Node 20.16, 22.3 or later, Bun or Deno 2');
}

/** Like `nodeFetch`, but switches to renewed certificates, if it can `reread` them. */
export function renewingFetch(first: TlsOptions, reread?: () => TlsOptions): OwnFetch | undefined {
  const own = nodeFetch(first);
  if (own === undefined || reread === undefined) return own;
  let current = { tls: first, send: transportOf(own.fetch) };
  const opened = [own];
  const renew = (): void => {
    const tls = reread();
    const isSame = (['ca', 'cert', 'key'] as const).every(
      (name) => tls[name] === current.tls[name],
    );
    if (isSame || tls.ca === '') return;
    // This throws if the certificate is new and its key is not yet.
    process.getBuiltinModule('node:tls').createSecureContext({ cert: tls.cert, key: tls.key });
    const next = nodeFetch(tls) ?? own;
    // Watches that are open keep their connections.
    opened.push(next);
    current = { tls, send: transportOf(next.fetch) };
  };
  let readAtMs = performance.now();
  const send: Transport = (url, request) => {
    if (performance.now() - readAtMs >= REREAD_MS) {
      readAtMs = performance.now();
      try {
        renew();
      } catch {
        // A file is being replaced, so the certificates stay as they are.
      }
    }
    return current.send(url, request);
  };
  return { fetch: fetchOf(send), close: () => opened.forEach(({ close }) => close?.()) };
}

function httpFetch({ ca, cert, key }: TlsOptions, pooling: AgentOptions): OwnFetch {
  const { process } = globalThis;
  const http = process.getBuiltinModule('node:http');
  // As in Go and curl, an intermediate CA can be trusted without its root.
  const trusted = ca === undefined ? {} : { ca: [ca].flat(), allowPartialTrustChain: true };
  const own = { ...(cert === undefined ? {} : { cert }), ...(key === undefined ? {} : { key }) };
  const plain = new http.Agent(pooling);
  let secure: Agent | undefined;
  // Load `node:https` lazily, because TLS is slow to load.
  const requestTo = (url: string, options: RequestOptions): ClientRequest => {
    if (!url.startsWith('https:')) return http.request(url, { ...options, agent: plain });
    const https = process.getBuiltinModule('node:https');
    secure ??= new https.Agent({ ...trusted, ...own, ...pooling });
    return https.request(url, { ...options, agent: secure });
  };
  const send: Transport = (url, { body, headers, method, signal }) =>
    new Promise((resolve, reject) => {
      // Unlike `fetch`, Node sends no `User-Agent`, and firewalls such as AWS WAF demand one.
      const request = requestTo(url, { method, headers: { 'user-agent': 'synod', ...headers } });
      if (signal) markUntilConnected(request, signal);
      const abort = (): void => void request.destroy(new Error('the request was aborted'));
      if (signal?.aborted === true) abort();
      signal?.addEventListener('abort', abort);
      request.once('close', () => signal?.removeEventListener('abort', abort));
      request.once('response', (message) => resolve(responseOf(message)));
      // Wrap errors the same way as the platform's `fetch`.
      request.on('error', (cause) => reject(new TypeError('fetch failed', { cause })));
      request.end(body ?? undefined);
    });
  const close = (): void => {
    plain.destroy();
    secure?.destroy();
  };
  return { fetch: fetchOf(send), close };
}

function markUntilConnected(request: ClientRequest, signal: AbortSignal): void {
  if (request.reusedSocket) return;
  unsent.add(signal);
  const connected = (): void => void unsent.delete(signal);
  const event = request.protocol === 'https:' ? 'secureConnect' : 'connect';
  request.once('socket', (socket) => {
    if (socket.connecting) socket.once(event, connected);
    else if (!socket.destroyed) connected();
  });
}

/** Returns a `fetch` with these TLS options. Throws if the platform cannot provide one. */
export function fetchWith(options: TlsOptions): Fetch {
  const node = nodeFetch(options);
  if (node === undefined) throw new TypeError('this needs Node 20.16, 22.3 or later');
  return node.fetch;
}

/** HTTP statuses whose responses have no body. */
const EMPTY: ReadonlySet<number> = new Set([204, 304]);

function responseOf(message: IncomingMessage): PlainResponse {
  const { headersDistinct: fields, statusCode: status = 500 } = message;
  if (EMPTY.has(status)) message.resume();
  return {
    status,
    headers: {
      get: (name) => fields[name]?.join(', ') ?? null,
      forEach(each) {
        for (const [name, values = []] of Object.entries(fields)) each(values.join(', '), name);
      },
    },
    get body() {
      return EMPTY.has(status) ? null : bodyOf(message);
    },
    arrayBuffer: async () => (EMPTY.has(status) ? new ArrayBuffer(0) : wholeBodyOf(message)),
  };
}

/** Reads the body through events, because a stream's iterator takes milliseconds on first use. */
function wholeBodyOf(message: IncomingMessage): Promise<ArrayBuffer> {
  return new Promise((resolve, reject) => {
    const pieces: Uint8Array[] = [];
    const fail = (): void => reject(message.errored ?? new Error('the response was cut off'));
    if (message.destroyed) return fail();
    message.on('data', (piece: Uint8Array) => pieces.push(piece));
    message.once('end', () => resolve(new Uint8Array(Buffer.concat(pieces)).buffer));
    message.on('error', reject).once('close', () => message.readableEnded || fail());
  });
}

/** Wraps the body in a web stream that reads on demand, preserving backpressure. */
function bodyOf(message: IncomingMessage): ReadableStream<Uint8Array> {
  const pieces = message[Symbol.asyncIterator]();
  return new ReadableStream({
    async pull(controller) {
      const { done, value } = await pieces.next();
      if (done === true) controller.close();
      else controller.enqueue(value);
    },
    cancel() {
      message.destroy();
    },
  });
}
