/**
 * Exits the process even if its disk hangs. `process.exit` waits for every thread that is in a
 * system call, and I/O on a hung disk never returns. So this file polls the threads first, and
 * kills the process if one of them is stuck.
 *
 * Even SIGKILL waits for an uninterruptible system call, and the process holds its files and ports
 * until then. That is why the ports are closed first.
 */
import { spawn } from 'node:child_process';
import fs from 'node:fs';
import { Worker } from 'node:worker_threads';

/** How long threads may take to return from a system call. */
const RETURN_MS = 1000;
const MS_PER_S = 1000;
const POLL_MS = 10;
const LAST_WORDS_MS = 100;
const TASKS = '/proc/self/task';

/**
 * The system calls in which an idle thread waits: `futex`, `epoll_wait` and `epoll_pwait`. A
 * `futex` with a timeout becomes `restart_syscall` when the process is stopped and continued.
 */
const GENERIC_IDLE_CALLS: ReadonlySet<string> = new Set(['98', '22', '128']);
const IDLE_CALLS: Readonly<Partial<Record<NodeJS.Architecture, ReadonlySet<string>>>> = {
  x64: new Set(['202', '232', '281', '219']),
  arm64: GENERIC_IDLE_CALLS,
  riscv64: GENERIC_IDLE_CALLS,
  loong64: GENERIC_IDLE_CALLS,
};

/** Exits with this status, or by SIGKILL if a thread does not return from a system call in time. */
export function exitInTime(status: number, returnMs = RETURN_MS): never {
  // Without /proc, as on macOS, the threads cannot be inspected.
  if (!fs.existsSync(TASKS)) killFromOutside();
  const untilMs = performance.now() + returnMs;
  const blockedPolls = new Map<string, number>();
  for (let polls = 1; ; polls += 1) {
    const threads = busyThreads();
    if (threads.length === 0) process.exit(status);
    for (const { id, isBlocked } of threads) {
      if (isBlocked) blockedPolls.set(id, (blockedPolls.get(id) ?? 0) + 1);
    }
    if (performance.now() >= untilMs) {
      // A thread that was blocked in most polls is stuck, not just busy, so kill the process.
      if (threads.some(({ id }) => (blockedPolls.get(id) ?? 0) > polls / 2)) killNow();
      // No thread is stuck, but its next system call may hang, so arrange a delayed kill.
      killFromOutside();
      process.exit(status);
    }
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
  }
}

/**
 * Spawns a shell that kills this process after a delay. A worker thread cannot do this, because
 * `process.exit` stops all workers before it waits. Needs /bin/sh, and has no effect on PID 1 of a
 * container.
 */
function killFromOutside(): void {
  const script = `sleep ${RETURN_MS / MS_PER_S}; kill -KILL ${process.pid}`;
  const options = { cwd: '/', detached: true, env: {}, stdio: 'ignore' } as const;
  spawn('/bin/sh', ['-c', script], options).on('error', () => undefined);
}

/**
 * Kills the process after `afterMs`, even if this thread is blocked, and writes `lastWords` to
 * standard error. Call the returned function to cancel this.
 */
export function killLater(afterMs: number, lastWords = ''): () => void {
  // Pass the worker's code as a string, because a hung disk would block loading it from a file.
  const source = `
    const fs = require('node:fs');
    const { Worker, workerData } = require('node:worker_threads');
    ${sleepScript(afterMs)}
    (${closeSockets.toString()})(fs);
    // Standard error may be on the disk that hangs, or its reader may have stopped.
    new Worker(${JSON.stringify(sleepScript(LAST_WORDS_MS) + KILL_SCRIPT)}, { eval: true });
    try { fs.writeSync(2, workerData); } catch {}
    ${KILL_SCRIPT}`;
  try {
    const bare = { eval: true, env: {}, execArgv: [], trackUnmanagedFds: false };
    const worker = new Worker(source, { ...bare, workerData: lastWords });
    worker.on('error', () => undefined).unref();
    return () => void worker.terminate();
  } catch {
    // No thread could be created. The process still exits as long as the main thread is not stuck.
    return () => undefined;
  }
}

/**
 * Code with which a worker thread kills the process. PID 1 of a container ignores its own SIGKILL,
 * and workers lack `process.abort`, so the fallback makes V8 abort by requesting an impossible
 * amount of address space. It closes stderr first, because V8's crash report could block on it.
 */
const KILL_SCRIPT = `
  process.kill(process.pid, 'SIGKILL');
  try { require('node:fs').closeSync(2); } catch {}
  const impossible = { eval: true, resourceLimits: { codeRangeSizeMb: 2 ** 30 } };
  new (require('node:worker_threads').Worker)('', impossible);`;

function sleepScript(ms: number): string {
  return `Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${ms});`;
}

/**
 * Closes all ports and all connections. After this, the process sends nothing more, and another
 * process can use the ports. The event loop must not run again.
 */
export function closePorts(): void {
  closeSockets(fs);
}

/**
 * Closes all sockets except the standard streams. `killLater` runs this function's source in a
 * worker thread, so it must not use anything else from this file.
 */
function closeSockets({ closeSync, readdirSync, readlinkSync }: typeof fs): void {
  const folder = '/proc/self/fd';
  try {
    for (const name of readdirSync(folder)) {
      try {
        const isSocket = readlinkSync(`${folder}/${name}`).startsWith('socket:');
        if (isSocket && Number(name) > 2) closeSync(Number(name));
      } catch {
        // The descriptor was closed in the meantime.
      }
    }
  } catch {
    // There is no /proc. The ports are closed when the process ends.
  }
}

interface BusyThread {
  readonly id: string;
  /** Whether the thread is in a system call or waiting for a page from disk. */
  readonly isBlocked: boolean;
}

/** The other threads of this process, except idle ones. */
function busyThreads(): BusyThread[] {
  return threadIds().flatMap((id) => {
    const state = stateOf(id);
    return state === 'idle' ? [] : [{ id, isBlocked: state === 'blocked' }];
  });
}

function threadIds(): string[] {
  try {
    return fs.readdirSync(TASKS).filter((id) => id !== String(process.pid));
  } catch {
    return [];
  }
}

function stateOf(id: string): 'idle' | 'running' | 'blocked' {
  const idleCalls = IDLE_CALLS[process.arch];
  try {
    // Ignore the kernel's io_uring threads: exiting does not wait for them.
    if (fs.readFileSync(`${TASKS}/${id}/comm`, 'utf8').startsWith('iou-')) return 'idle';
    if (idleCalls === undefined) return stateByLetter(id);
    const [call = ''] = fs.readFileSync(`${TASKS}/${id}/syscall`, 'utf8').split(/\s/);
    if (idleCalls.has(call)) return 'idle';
    return call === 'running' ? 'running' : 'blocked';
  } catch (error) {
    // EAGAIN means that the thread resumed while the kernel was inspecting it.
    const isRunning = error instanceof Error && 'code' in error && error.code === 'EAGAIN';
    return isRunning ? 'running' : stateByLetter(id);
  }
}

/**
 * Reads a thread's state from /proc, as a fallback if its current system call is not reported.
 * State `D` is uninterruptible sleep, which usually means disk I/O.
 */
function stateByLetter(id: string): 'idle' | 'blocked' {
  try {
    return /\) D /.test(fs.readFileSync(`${TASKS}/${id}/stat`, 'utf8')) ? 'blocked' : 'idle';
  } catch {
    return 'idle';
  }
}

function killNow(): never {
  process.kill(process.pid, 'SIGKILL');
  // Only reached by PID 1 of a container, which ignores a SIGKILL that it sends to itself.
  process.abort();
}
