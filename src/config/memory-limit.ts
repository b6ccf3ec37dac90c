/** How much memory a replica may use, and how much of that is for its keys. */
import { totalmem } from 'node:os';

/** What a busy replica needs beside its keys: its code, caches, buffers, and requests in flight. */
const OTHER_BYTES = 384 * 1024 * 1024;
/** With less memory than that, a replica can still serve a small store that is not busy. */
const LEAST_SHARE = 1 / 8;

/** The setting, or else the limit of the cgroup, or else the memory of the machine. */
export function memoryLimitOf(setting: number | undefined): number {
  // Where there is no limit, Node reports 0 or a huge number.
  return setting ?? Math.min(process.constrainedMemory() || Infinity, totalmem());
}

/** Half of what is left, because a replica that fetches a peer's state holds the keys of both. */
export function keyMemoryOf(limitBytes: number): number {
  return Math.floor(Math.max((limitBytes - OTHER_BYTES) / 2, limitBytes * LEAST_SHARE));
}
