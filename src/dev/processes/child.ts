/** Child processes that do not outlive this one. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { atExit } from './at-exit.ts';

/** The exit code, or the signal that ended the process. */
export type ExitStatus = number | NodeJS.Signals;

export interface ChildOptions {
  /** Where stdout and stderr go: a file to append to, or a function that receives each line. */
  readonly output: string | ((line: string) => void);
  /** The child's whole environment. Defaults to this process's environment. */
  readonly environment?: NodeJS.ProcessEnv;
  /**
   * Runs the child in its own process group, so Ctrl-C does not reach it. Unlike other children, it
   * is not killed when this process exits: it must exit when its IPC channel closes.
   */
  readonly detached?: boolean;
  /** The uid and gid to run the child as. Requires root. */
  readonly user?: number;
}

export interface Child {
  /** The child's pid, or 0 if it could not be started. */
  readonly pid: number;
  /** Resolves when the process has exited and all its output has been read. */
  readonly ended: Promise<ExitStatus>;
  isRunning(): boolean;
  /** Sends a signal, unless the process has already exited. */
  signal(name: NodeJS.Signals): void;
}

/** The exit status that shells use for a command that cannot be started. */
const NOT_STARTED = 127;
const killedAtExit = new Set<ChildProcess>();
let isGuarded = false;

export function startChild(command: string, args: readonly string[], options: ChildOptions): Child {
  const { output, detached = false, environment: env = process.env } = options;
  const target = typeof output === 'string' ? openSync(output, 'a') : 'pipe';
  const child = spawn(command, args, {
    detached,
    env,
    uid: options.user,
    gid: options.user,
    stdio: ['ignore', target, target, ...(detached ? (['ipc'] as const) : [])],
  });
  if (typeof target === 'number') closeSync(target);
  if (typeof output === 'function') readLines(child, output);
  if (!detached) killAtExit(child);
  let isRunning = true;
  const ended = new Promise<ExitStatus>((resolve) => {
    const end = (status: ExitStatus): void => {
      isRunning = false;
      killedAtExit.delete(child);
      resolve(status);
    };
    child.on('error', (error) => {
      const text = `${command}: ${error.message}`;
      if (typeof output === 'function') output(text);
      else console.error(text);
      if (child.pid === undefined) end(NOT_STARTED);
    });
    child.once('close', (code, signal) => end(code ?? signal ?? 0));
  });
  return {
    pid: child.pid ?? 0,
    ended,
    isRunning: () => isRunning,
    signal: (name) => {
      if (isRunning) child.kill(name);
    },
  };
}

function readLines({ stdout, stderr }: ChildProcess, onLine: (line: string) => void): void {
  for (const input of [stdout, stderr]) {
    if (input !== null) createInterface({ input, crlfDelay: Infinity }).on('line', onLine);
  }
}

function killAtExit(child: ChildProcess): void {
  killedAtExit.add(child);
  if (isGuarded) return;
  isGuarded = true;
  atExit(() => {
    for (const one of killedAtExit) one.kill('SIGKILL');
  });
}
