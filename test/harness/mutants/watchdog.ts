/**
 * Watches a seed process from a separate thread, since a planted bug can cause an endless loop. It
 * ends the process if a seed takes too much CPU time, if it uses too much memory, or if its
 * parent is gone. Time in which a busy machine runs other processes does not count.
 */
import { workerData } from 'node:worker_threads';

/** The data that the thread is started with. */
export interface Watch {
  /** Incremented whenever a seed begins or ends. */
  readonly changes: Int32Array;
  readonly seedMs: number;
}

const POLL_MS = 500;
const MAX_BYTES = 1536 * 1024 * 1024;
const parent = process.ppid;
const { changes, seedMs }: Watch = workerData;
let seen = 0;
let sinceUs = 0;

function usedUs(): number {
  const { system, user } = process.cpuUsage();
  return system + user;
}

setInterval(() => {
  if (process.ppid !== parent) process.kill(process.pid, 'SIGKILL');
  if (process.memoryUsage.rss() > MAX_BYTES) process.kill(process.pid, 'SIGUSR2');
  const now = Atomics.load(changes, 0);
  if (now !== seen) [seen, sinceUs] = [now, usedUs()];
  if (usedUs() - sinceUs > 1_000 * seedMs) process.kill(process.pid, 'SIGXCPU');
}, POLL_MS);
