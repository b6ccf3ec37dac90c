/** Keeps a connection that pipelines many HTTP/1.1 requests from blocking the event loop. */
import { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { FairQueue } from './fair-queue.ts';

/** Pause the socket after this many pipelined requests: about one read's worth of small ones. */
const PIPELINED_IN_TURN = 256;
const pipelining = new WeakMap<Socket, FairQueue>();
const paused = new WeakSet<Socket>();
const closing = new WeakSet<Socket>();

/**
 * The `IncomingMessage` class of both ports. When a connection closes, Node destroys all its queued
 * requests at once, and thousands of them would delay heartbeats. This class time-slices that work.
 */
export class PacedRequest extends IncomingMessage {
  override destroy(error?: Error): this {
    const intake = pipelining.get(this.socket);
    if (intake === undefined || !this.socket.destroyed) return super.destroy(error);
    // Without a listener Node discards the error, but only after formatting its stack trace.
    const reported = this.listenerCount('error') > 0 ? error : undefined;
    intake.run(this.socket, () => super.destroy(reported));
    return this;
  }
}

/** Backpressure, called per pipelined request. Node would otherwise parse 2 MB in one turn. */
export function pacePipelined(intake: FairQueue, socket: Socket, count: number): void {
  pipelining.set(socket, intake);
  if (count % PIPELINED_IN_TURN !== 0) return;
  if (paused.has(socket)) return;
  paused.add(socket);
  pauseBefore(intake, socket, () => {
    paused.delete(socket);
    socket.resume();
  });
}

/**
 * Closes a connection that has pipelined too many requests. The close is deferred, because this
 * event loop turn has already parsed hundreds. Callers must drop requests while `isClosing`.
 */
export function closeFlooded(intake: FairQueue, socket: Socket): void {
  if (closing.has(socket)) return;
  closing.add(socket);
  pipelining.set(socket, intake);
  pauseBefore(intake, socket, () => socket.destroy());
}

export function isClosing(socket: Socket): boolean {
  return closing.has(socket);
}

/** Pauses the socket. Runs `next` in its own event loop turn, after the requests already read. */
function pauseBefore(intake: FairQueue, socket: Socket, next: () => void): void {
  const pause = (): void => void socket.pause();
  const end = (): void => {
    socket.off('resume', pause);
    next();
  };
  // Keep pausing: Node resumes the socket after each request it parses and each response it sends.
  socket.on('resume', pause);
  process.nextTick(pause);
  setTimeout(() => intake.run(socket, () => void setTimeout(end)));
}
