/**
 * Safely closes `node:http2` streams and sessions, which only our clients use. Call these helpers
 * instead of `destroy` and `close`.
 *
 * Node runs listeners, and the promises and ticks they trigger, while nghttp2 is still reading a
 * frame. Resetting a stream or closing a session at that point is a use-after-free (CVE-2026-56848,
 * not fixed in Node 20). Code cannot detect that state, but `setImmediate` callbacks are safe.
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
    // Also destroy the stream, because `close` alone would hang if the peer stops reading.
    stream.destroy();
  });
}

/** Defers closing a gRPC library's client, since that also ends its HTTP/2 sessions. */
export function closeSoon(client: { close(): void }): void {
  setImmediate(() => client.close());
}
