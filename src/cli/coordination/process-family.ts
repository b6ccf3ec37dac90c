/**
 * Tracks a program and all its descendants. A process group is not enough: on a terminal the
 * program shares `synod`'s group, and `timeout`, `setsid` and shells create new ones.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import type { Member, Target } from './supervisor.ts';
import { Watchdog } from './watchdog.ts';

interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /** The pid plus the start time, because pids are reused. */
  readonly identity: string;
  readonly environment: () => string;
}

interface Guard {
  readonly graceMs: number;
  /** Sets the watchdog's time limits before the program starts: `synod` may be paused right then. */
  readonly limit?: (watchdog: Watchdog) => void;
}

/**
 * The environment variable that tags a program's descendants, so even orphans can be found. It
 * starts with an underscore because a replica rejects unknown `SYNOD_*` variables.
 */
const MARKS = '_SYNOD_MARKS';

const SHELL = /(^|\/)((ba|da|k|mk|z|a)?sh|busybox)( \(deleted\))?$/;

export class ProcessFamily {
  /** A foreground program gets Ctrl-C directly. Any other runs in its own process group. */
  static get isForeground(): boolean {
    return process.stdin.isTTY;
  }

  readonly child: ChildProcess;
  readonly watchdog: Watchdog | undefined;
  readonly #mark = randomUUID();
  readonly #known = new Set<string>();

  /**
   * The program's standard input is a pipe if `hasInput`, and is inherited otherwise. With
   * `guard`, a watchdog ends the process tree if `synod` dies.
   */
  constructor(
    words: readonly string[],
    variables: NodeJS.ProcessEnv,
    hasInput: boolean,
    guard?: Guard,
  ) {
    const [command = '', ...args] = words;
    const marks = `${process.env[MARKS] ?? ''} ${this.#mark}`.trim();
    this.watchdog = guard && new Watchdog(this.#mark, guard.graceMs);
    if (this.watchdog !== undefined) guard?.limit?.(this.watchdog);
    try {
      this.child = spawn(command, args, {
        env: { ...process.env, ...variables, [MARKS]: marks },
        stdio: [hasInput ? 'pipe' : 'inherit', 'inherit', 'inherit'],
        detached: !ProcessFamily.isForeground,
      });
    } catch (error) {
      this.watchdog?.dismiss();
      throw error;
    }
    if (this.#target !== undefined) this.watchdog?.watch(this.#target);
  }

  /** Asked anew each time, because a wrapper may replace itself with `exec`. */
  get isShell(): boolean {
    return this.child.pid !== undefined && isShell(this.child.pid);
  }

  /** The program and its descendants that are still running. */
  members(): readonly Member[] {
    return this.#find().map(({ parent, pid }) => ({ pid, parent, isShell: isShell(pid) }));
  }

  signal(signal: NodeJS.Signals, to: Target): void {
    if (signal === 'SIGTERM' && this.watchdog?.claimStop() === false) return;
    if (typeof to === 'number') return send(to, signal);
    // List descendants before signalling: once a parent exits, the link to its children is lost.
    const members = this.#find();
    const target = to === 'program' ? this.child.pid : this.#target;
    const isReached = ({ group, pid }: Process): boolean => pid === target || -group === target;
    if (target !== undefined && (this.#isRunning || members.some(isReached))) send(target, signal);
    if (to === 'all')
      for (const member of members) if (!isReached(member)) send(member.pid, signal);
  }

  get #isRunning(): boolean {
    return this.child.exitCode === null && this.child.signalCode === null;
  }

  /** The pid or negated group id to pass to `kill`; `undefined` if the program did not start. */
  get #target(): number | undefined {
    const { pid } = this.child;
    return pid === undefined || ProcessFamily.isForeground ? pid : -pid;
  }

  #find(): readonly Process[] {
    const all = existsSync('/proc/self/stat') ? processesOfProc() : processesOfPs();
    const found = new Set(
      all.filter(
        ({ environment, group, identity, pid }) =>
          (this.#isRunning && pid === this.child.pid) ||
          -group === this.#target ||
          this.#known.has(identity) ||
          environment().includes(this.#mark),
      ),
    );
    // Set iteration visits entries added along the way, so this finds all descendants.
    for (const { identity, pid } of found) {
      this.#known.add(identity);
      for (const other of all) if (other.parent === pid) found.add(other);
    }
    return [...found];
  }
}

function isShell(pid: number): boolean {
  try {
    return SHELL.test(readlinkSync(`/proc/${pid}/exe`));
  } catch {
    const { stdout } = spawnSync('ps', ['-o', 'comm=', '-p', `${pid}`], { encoding: 'utf8' });
    return SHELL.test((stdout ?? '').trim());
  }
}

function send(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    // Ignore a process that just exited or is another user's. We wait for its exit either way.
    const code = error instanceof Error && 'code' in error ? error.code : undefined;
    if (code !== 'ESRCH' && code !== 'EPERM') throw error;
  }
}

/** Lists processes on Linux. Skips zombies, which may never be reaped in a container. */
function processesOfProc(): readonly Process[] {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  return pids.flatMap((pid) => {
    const stat = procFile(pid, 'stat');
    // Skip the process name, which may contain anything. The start time is field 22 in proc(5).
    const [state, parent, group, ...rest] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    if (stat === '' || state === 'Z') return [];
    const ids = { pid: Number(pid), parent: Number(parent), group: Number(group) };
    return { ...ids, identity: `${pid} ${rest[16]}`, environment: () => procFile(pid, 'environ') };
  });
}

/** Reads a file in `/proc`. Returns '' if the process has exited or belongs to another user. */
function procFile(pid: string, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'latin1');
  } catch {
    return '';
  }
}

/** Lists processes with `ps`, for macOS and the BSDs. */
export function processesOfPs(): readonly Process[] {
  const columns = ['pid', 'ppid', 'pgid', 'stat', 'lstart'].flatMap((name) => ['-o', `${name}=`]);
  const { stdout } = spawnSync('ps', ['-A', ...columns], { encoding: 'utf8' });
  return (stdout ?? '').split('\n').flatMap((line) => {
    const [pid, parent, group, state = 'Z', ...start] = line.trim().split(/\s+/);
    if (state.startsWith('Z')) return [];
    const ids = { pid: Number(pid), parent: Number(parent), group: Number(group) };
    return { ...ids, identity: [pid, ...start].join(' '), environment: () => '' };
  });
}
