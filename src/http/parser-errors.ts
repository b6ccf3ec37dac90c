/**
 * Responds to requests that Node's HTTP parser refused, or that did not arrive in time. There is no
 * response object for them, so the response is written to the socket directly, after the responses to
 * earlier requests on the connection. Then the connection is closed.
 */
import { randomUUID } from 'node:crypto';
import { STATUS_CODES } from 'node:http';
import type { Duplex } from 'node:stream';
import type { Connection } from './connections.ts';
import type { HttpContext } from './context.ts';
import type { HttpLimits } from './limits.ts';
import { withEncodedUrl } from './mistakes/meant-command.ts';
import { Problem, PROBLEM_TYPE, renderProblem, tooLarge } from './problem.ts';
import { METHODS } from './route-spec.ts';

/** Node's error code for a request that takes too long to arrive. */
const REQUEST_TIMEOUT = 'ERR_HTTP_REQUEST_TIMEOUT';
const INVALID_URL = 'HPE_INVALID_URL';

export function refuseBrokenStream(
  context: HttpContext,
  connection: Connection,
  socket: Duplex,
  { code, rawPacket }: { readonly code: string; readonly rawPacket?: unknown },
): void {
  if (connection.failure !== undefined) return;
  const plain = problemOf(code, context.limits);
  const hasUrl = code === INVALID_URL && Buffer.isBuffer(rawPacket);
  const problem = hasUrl ? withEncodedUrl(plain, rawPacket, socket) : plain;
  connection.failure = problem;
  if (code === 'ECONNRESET' || !socket.writable) socket.destroy();
  else if (!refuseBrokenBody(context, connection, socket))
    afterResponses(connection, () => writeAndClose(context, socket, problem));
}

/** Refuses the current request if its body can no longer arrive. Returns whether it did. */
export function refuseBrokenBody(
  context: HttpContext,
  connection: Connection,
  socket: Duplex,
): boolean {
  const { exchange, failure, isReadingBody, response } = connection;
  if (failure === undefined || !isReadingBody || response?.headersSent === true) return false;
  exchange?.abandon();
  writeAndClose(context, socket, failure, exchange?.headers.idempotencyKey !== undefined);
  return true;
}

/**
 * Closes a connection that has been idle for too long. If a body was still arriving, the client
 * gets a 408.
 */
export function endIdle(context: HttpContext, connection: Connection, socket: Duplex): void {
  if (connection.isReadingBody)
    refuseBrokenStream(context, connection, socket, { code: REQUEST_TIMEOUT });
  else socket.destroy();
}

/** Calls `run` once all earlier complete requests on the connection have had their responses. */
function afterResponses(connection: Connection, run: () => void): void {
  if (connection.isBusy) {
    connection.response?.once('close', () => afterResponses(connection, run));
  } else if (connection.waiting.length > 0) {
    setImmediate(() => afterResponses(connection, run));
  } else {
    run();
  }
}

function problemOf(code: string, { chunkExtensionBytes, headerBytes }: HttpLimits): Problem {
  switch (code) {
    case 'HPE_HEADER_OVERFLOW':
      return new Problem(
        'headers_too_large',
        `the request line and the headers are too long: together, at most ${headerBytes} ` +
          'bytes are allowed (`headerBytes`)',
      );
    case 'HPE_CHUNK_EXTENSIONS_OVERFLOW': {
      // Node's parser aborts at the size limit, so the size in our error is only a lower bound.
      const actual = chunkExtensionBytes + 1;
      return tooLarge('value_too_large', 'chunkExtensionBytes', chunkExtensionBytes, actual);
    }
    case REQUEST_TIMEOUT:
      return new Problem('request_timeout', 'the rest of the request did not arrive in time');
    case INVALID_URL:
      return new Problem('malformed_request', 'the URL must begin with / and be percent-encoded');
    case 'HPE_INVALID_METHOD':
      return new Problem(
        'malformed_request',
        'an HTTP request must begin with a method in capitals, as in curl -X PUT',
      );
    default:
      return new Problem('malformed_request', `this is not a valid HTTP/1.1 request (${code})`);
  }
}

function writeAndClose(
  context: HttpContext,
  socket: Duplex,
  problem: Problem,
  hasIdempotencyKey = false,
): void {
  if (!socket.writable) {
    socket.destroy();
    return;
  }
  // The sender is unauthenticated, so hide cluster details if access control is on.
  const isPrivate = context.access.isOn;
  const requestId = isPrivate ? randomUUID() : context.nextRequestId();
  const leader = isPrivate ? undefined : context.leaderUrl;
  const body = renderProblem(problem, requestId, leader, hasIdempotencyKey);
  const head = isPrivate
    ? context.privateHeadOf(requestId)
    : context.headOf(requestId, context.replica.revision);
  head.push('Content-Type', PROBLEM_TYPE, 'Content-Length', `${Buffer.byteLength(body)}`);
  head.push('Date', new Date().toUTCString(), 'Connection', 'close', ...problem.headers);
  let text = `HTTP/1.1 ${problem.status} ${STATUS_CODES[problem.status] ?? ''}\r\n`;
  for (let i = 0; i < head.length; i += 2) text += `${head[i] ?? ''}: ${head[i + 1] ?? ''}\r\n`;
  socket.end(`${text}\r\n${body}`);
  // Closing at once could reset the connection because of unread bytes, and lose the response.
  const timer = setTimeout(() => socket.destroy(), context.limits.lingerMs);
  socket.once('close', () => clearTimeout(timer));
}

/** CONNECT has no path, so `Allow` lists the methods of all paths. */
export function refuseConnect(context: HttpContext, socket: Duplex): void {
  const headers = ['Allow', METHODS.join(', ')];
  const detail = 'CONNECT is not supported: this server is not a proxy';
  writeAndClose(context, socket, new Problem('method_not_allowed', detail, { headers }));
}
