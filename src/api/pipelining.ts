/** Keeps a connection that pipelines many HTTP/1.1 requests from blocking the event loop. */
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { Intake } from './intake.ts';

/** Pipelined requests between two pauses: about as many short ones as one socket read holds. */
const PIPELINED_IN_TURN = 256;
const flooded = new WeakSet<Socket>();
const paused = new WeakSet<Socket>();
const closing = new WeakSet<Socket>();

/** The requests of a connection that wait behind another. */
interface Waiting {
  readonly count: number;
  readonly requests: () => readonly IncomingMessage[];
}

/** Backpressure, called per pipelined request. Node would otherwise parse 2 MB in one turn. */
export function pacePipelined(intake: Intake, socket: Socket, { count, requests }: Waiting): void {
  if (count % PIPELINED_IN_TURN !== 0) return;
  if (!flooded.has(socket)) closeCheaply(socket, requests);
  if (paused.has(socket)) return;
  paused.add(socket);
  pauseBefore(intake, socket, () => {
    paused.delete(socket);
    socket.resume();
  });
}

/**
 * Closes a connection that has pipelined too many requests, in a later turn: this one has parsed
 * hundreds of them, and Node ends all that wait at once. Serve none that arrives until then.
 */
export function closeFlooded(intake: Intake, socket: Socket): void {
  if (closing.has(socket)) return;
  closing.add(socket);
  pauseBefore(intake, socket, () => socket.destroy());
}

export function isClosing(socket: Socket): boolean {
  return closing.has(socket);
}

/** Pauses the socket, and runs `next` in its own turn after the requests already read. */
function pauseBefore(intake: Intake, socket: Socket, next: () => void): void {
  const pause = (): void => void socket.pause();
  const end = (): void => {
    socket.off('resume', pause);
    next();
  };
  // Node resumes the socket after each request of this read, and when it has sent a response.
  socket.on('resume', pause);
  process.nextTick(pause);
  setTimeout(() => intake.run(socket, () => void setTimeout(end)));
}

/**
 * When a connection closes, Node makes an error for each request that waits, and destroys the
 * request with it. That would take more than a turn may, and nobody listens for these errors.
 */
function closeCheaply(socket: Socket, requests: Waiting['requests']): void {
  const { stackTraceLimit } = Error;
  flooded.add(socket);
  socket.prependOnceListener('close', () => {
    Error.stackTraceLimit = 0;
    for (const request of requests()) request.destroyed = true;
  });
  socket.once('close', () => (Error.stackTraceLimit = stackTraceLimit));
}
