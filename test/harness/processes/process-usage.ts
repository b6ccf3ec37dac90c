/** The memory and CPU time of other processes, from /proc: `NaN` on systems without it. */
import { readdirSync, readFileSync } from 'node:fs';

const KIB_PER_MIB = 1024;
const TICKS_PER_SECOND = 100;
const NS_PER_MS = 1_000_000;

/** The memory of a process that is in RAM now. */
export function residentMiB(pid: number): number {
  return memoryMiB(pid, /VmRSS:\s+([0-9]+) kB/);
}

/** The same without mapped files, whose pages the system takes back when it needs them. */
export function anonymousMiB(pid: number): number {
  return memoryMiB(pid, /RssAnon:\s+([0-9]+) kB/);
}

/** Includes sockets. */
export function openFiles(pid: number): number {
  return unlessGone(() => readdirSync(`/proc/${pid}/fd`).length) ?? Number.NaN;
}

export function processorSeconds(pid: number): number {
  try {
    // The name of the program comes first, and may contain spaces.
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').replace(/^.*\) /, '');
    const [user, system] = fields.split(' ').slice(11, 13);
    return (Number(user) + Number(system)) / TICKS_PER_SECOND;
  } catch {
    return Number.NaN;
  }
}

/** The CPU time of the main thread alone. */
export function mainThreadMs(pid: number): number {
  return scheduledMs(`/proc/${pid}`);
}

/** The CPU time of the threads that exist now. Unlike `processorSeconds`, it is not rounded. */
export function threadsMs(pid: number): number {
  const threads = unlessGone(() => readdirSync(`/proc/${pid}/task`));
  const timesMs = threads?.map((id) => scheduledMs(`/proc/${pid}/task/${id}`) || 0);
  return timesMs?.reduce((sum, ms) => sum + ms, 0) ?? Number.NaN;
}

function scheduledMs(thread: string): number {
  const figures = unlessGone(() => readFileSync(`${thread}/schedstat`, 'utf8'));
  return Number(figures?.split(' ')[0]) / NS_PER_MS;
}

/** How often the main thread has gone to sleep, and so had to be woken. */
export function wakeUps(pid: number): number {
  return statusFigure(pid, /^voluntary_ctxt_switches:\s+([0-9]+)/m);
}

function memoryMiB(pid: number, line: RegExp): number {
  return statusFigure(pid, line) / KIB_PER_MIB;
}

function statusFigure(pid: number, line: RegExp): number {
  try {
    return Number(line.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
  } catch {
    return Number.NaN;
  }
}

/** A running process may close or delete a file, or end, at any moment. */
export function unlessGone<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
