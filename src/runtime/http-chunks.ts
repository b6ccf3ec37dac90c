/** Keeps the boundaries of HTTP chunks the same on every version of Node. */
import { Writable } from 'node:stream';

/**
 * Call it before a `write` of an HTTP/1.1 message that must become a chunk of its own. Node 26 holds
 * back the writes of one tick and joins them into one chunk, unless the socket is already corked.
 * The chunks of a tick still leave in one system call.
 */
export function keepChunksApart({ socket }: { readonly socket: object | null }): void {
  if (!(socket instanceof Writable) || socket.writableCorked > 0) return;
  socket.cork();
  process.nextTick(() => socket.uncork());
}
