/** What backups use of the machine that they run on. The simulator replaces all of it. */
import { pipeline } from 'node:stream';
import { setTimeout } from 'node:timers/promises';
import { createGzip } from 'node:zlib';
import type { Clock } from '../runtime/clock.ts';

export interface Machine extends Clock {
  /** The wall clock. It names single backups, and decides nothing. */
  wallMs(): number;
  /** Resolves after `ms`, or as soon as `signal` aborts. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
  /** Compresses a stream on another thread. */
  gzip(bytes: AsyncIterable<Buffer>): AsyncIterable<Buffer>;
}

export const THIS_MACHINE: Machine = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  sleep: (ms, signal) => setTimeout(Math.max(0, ms), undefined, { signal }).catch(() => undefined),
  // The callback can ignore errors, because iterating over the gzip stream throws them too.
  gzip: (bytes) => pipeline(bytes, createGzip({ level: 1 }), () => undefined),
};
