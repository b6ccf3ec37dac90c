/** Runs HTTP/2 on a socket, and routes each stream to gRPC or to the JSON gateway. */
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { CODE, Failure } from '../failures.ts';
import { Connection } from '../http2/connection.ts';
import type { Headers } from '../http2/fields.ts';
import type { Refusal } from '../http2/frames.ts';
import { encodeHeaders } from '../http2/hpack.ts';
import type { Stream } from '../http2/stream.ts';
import { GrpcExchange, grpcRefusal, isGrpc, statusOf } from './grpc-exchange.ts';
import type { HttpRequest, HttpResponse, ResponseHeaders } from './http-messages.ts';
import { foreignHostOf, type ListenerContext, serveHttp } from './http-requests.ts';

/** How long a PING ack may be delayed so that it shares a socket write with the next response. */
const PONG_MS = 40;
const UNKNOWN_METHOD = new Failure(CODE.unimplemented, 'unknown service or method');

export function serveHttp2(context: ListenerContext, socket: Socket | TLSSocket): Connection {
  const connection: Connection = new Connection(socket, {
    limits: context.port.limits,
    intake: context.port.api.intake,
    later: setImmediate,
    soon: (step) => setTimeout(step, PONG_MS).unref(),
    explain,
    holds: () => context.held.holds(connection),
    onLimit: (limit) => context.port.api.onLimit(limit, 'etcd'),
    onStream(body) {
      const { headers } = body;
      const { ':method': method, ':path': url } = headers;
      const request = { method, url, headers, socket, connection, body };
      if (isGrpc(headers)) serveGrpc(context, request, body);
      else serveHttp(context, request, new StreamResponse(body));
    },
  });
  // HTTP/2 forbids TLS renegotiation (RFC 9113, 9.2.1).
  if ('disableRenegotiation' in socket) socket.disableRenegotiation();
  socket.on('data', (chunk: Buffer) => connection.receive(chunk));
  socket.on('end', () => connection.end());
  socket.on('close', () => connection.end());
  socket.resume();
  return connection;
}

function serveGrpc(context: ListenerContext, request: HttpRequest, stream: Stream): void {
  const foreign = foreignHostOf(context.port, request);
  const route = request.method === 'POST' ? context.routes.grpc.get(request.url ?? '') : undefined;
  if (foreign !== undefined || route === undefined)
    stream.end(grpcRefusal(foreign ?? UNKNOWN_METHOD));
  else new GrpcExchange(context, route, stream, request.connection).begin(request);
}

/** Encodes an error as gRPC status headers, even for JSON, as flow control could block a body. */
function explain({ error, why }: Refusal, headers: Headers): Uint8Array {
  const isTooLarge = error === 'enhanceYourCalm';
  const failure = new Failure(isTooLarge ? CODE.resourceExhausted : CODE.internal, why);
  if (isGrpc(headers)) return grpcRefusal(failure);
  return encodeHeaders({ ':status': isTooLarge ? 431 : 400, ...statusOf(failure) });
}

/** Adapts an HTTP/2 stream to the HTTP/1.1 response interface that the JSON gateway uses. */
class StreamResponse implements HttpResponse {
  readonly socket: Stream;

  constructor(stream: Stream) {
    this.socket = stream;
  }

  get headersSent(): boolean {
    return this.socket.hasResponded;
  }

  writeHead(status: number, headers: ResponseHeaders): void {
    const date = new Date().toUTCString();
    this.socket.respond(encodeHeaders({ ':status': status, ...headers, date }));
  }

  write(piece: Uint8Array | string, done?: () => void): void {
    this.socket.write(typeof piece === 'string' ? Buffer.from(piece) : piece, done);
  }

  end(text: string, done?: () => void): void {
    if (text !== '' && this.socket.headers[':method'] !== 'HEAD') this.write(text, done);
    this.socket.end();
  }

  on(event: 'close' | 'socket', listener: () => void): void {
    if (event === 'close') this.socket.onClose = listener;
  }

  destroy(): void {
    this.socket.reset('internal');
  }
}
