/** The processor time of a replica, by thread, from /proc: `NaN` on systems without it. */
import { readdirSync, readFileSync } from 'node:fs';

import { processorSeconds } from '../../test/harness/processes/process-usage.ts';

export const THREAD_GROUPS = [
  'main thread',
  "V8's helpers",
  "libuv's and LevelDB's threads",
  'unnamed threads',
] as const;
export type ThreadGroup = (typeof THREAD_GROUPS)[number];

export interface ProcessorTime {
  readonly total: number;
  readonly threads: Readonly<Record<ThreadGroup, number>>;
}

interface Thread {
  readonly isMain: boolean;
  readonly name: string;
  readonly seconds: number;
}

const TICKS_PER_SECOND = 100;
const US_PER_S = 1_000_000;
/** LevelDB's own thread has this name as well, because it is started by one of libuv's. */
const LIBUV = 'libuv-worker';
/** The kernel keeps 15 characters of a name. */
const V8 = new Set(['V8Worker', 'DelayedTaskSche', 'SignalInspector']);

/** In seconds since the process started. */
export function processorTime(pid: number): ProcessorTime {
  return { total: processorSeconds(pid), threads: groupThreads(threadsOf(pid)) };
}

/** In microseconds for each request. */
export function timePerRequest(
  before: ProcessorTime,
  after: ProcessorTime,
  requests: number,
): ProcessorTime {
  const toUs = US_PER_S / Math.max(requests, 1);
  const threads = byGroup((group) => (after.threads[group] - before.threads[group]) * toUs);
  return { total: (after.total - before.total) * toUs, threads };
}

/**
 * Node 24 names all its threads. Node 22 names those of libuv, so the others are V8's. Node 20
 * names none, so only the main thread can be told apart.
 */
export function groupThreads(threads: readonly Thread[]): ProcessorTime['threads'] {
  const isLibuvNamed = threads.some(({ name }) => name === LIBUV);
  const groupOf = ({ isMain, name }: Thread): ThreadGroup => {
    if (isMain) return 'main thread';
    if (name === LIBUV) return "libuv's and LevelDB's threads";
    return isLibuvNamed || V8.has(name) ? "V8's helpers" : 'unnamed threads';
  };
  return byGroup((group) =>
    threads
      .filter((thread) => groupOf(thread) === group)
      .reduce((sum, { seconds }) => sum + seconds, 0),
  );
}

function byGroup(figure: (group: ThreadGroup) => number): ProcessorTime['threads'] {
  return {
    'main thread': figure('main thread'),
    "V8's helpers": figure("V8's helpers"),
    "libuv's and LevelDB's threads": figure("libuv's and LevelDB's threads"),
    'unnamed threads': figure('unnamed threads'),
  };
}

function threadsOf(pid: number): readonly Thread[] {
  try {
    return readdirSync(`/proc/${pid}/task`).flatMap((id) => threadOf(pid, id) ?? []);
  } catch {
    return [];
  }
}

/** `undefined` if the thread has ended. */
function threadOf(pid: number, id: string): Thread | undefined {
  try {
    return parseThread(pid, readFileSync(`/proc/${pid}/task/${id}/stat`, 'utf8'));
  } catch {
    return undefined;
  }
}

/** The line has the thread's id, its name in parentheses, and then numbers. */
export function parseThread(pid: number, stat: string): Thread {
  const nameEnd = stat.lastIndexOf(')');
  const nameStart = stat.indexOf('(');
  const [user, system] = stat
    .slice(nameEnd + 2)
    .split(' ')
    .slice(11, 13);
  return {
    isMain: Number(stat.slice(0, nameStart)) === pid,
    name: stat.slice(nameStart + 1, nameEnd),
    seconds: (Number(user) + Number(system)) / TICKS_PER_SECOND,
  };
}
