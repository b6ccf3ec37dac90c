/**
 * Ends streams and sessions of Node's HTTP/2, which only clients use. Use these instead of `destroy` and `close`.
 *
 * Node runs listeners, and the promises and ticks that follow from them, while nghttp2 is still
 * reading a frame. Resetting a stream or ending a session there frees memory that nghttp2 continues
 * to use (CVE-2026-56848, not fixed in Node 20). Code cannot tell whether it runs there, but an
 * immediate never does.
 */
import type { Http2Stream } from 'node:http2';

export function destroySoon(
  target: { destroy(error?: Error): unknown } | undefined,
  error?: Error,
): void {
  setImmediate(() => target?.destroy(error));
}

export function resetSoon(stream: Http2Stream, code: number): void {
  setImmediate(() => {
    stream.close(code);
    // `close` alone would wait for a peer that does not read.
    stream.destroy();
  });
}

/** Defers closing a gRPC library's client, since that also ends its HTTP/2 sessions. */
export function closeSoon(client: { close(): void }): void {
  setImmediate(() => client.close());
}
