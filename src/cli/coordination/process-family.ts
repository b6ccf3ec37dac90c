/**
 * Tracks a program and all its descendants. A process group is not enough: on a terminal the
 * program shares `synod`'s group, and `timeout`, `setsid` and shells create new ones.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';

interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /** The pid plus the start time, because pids are reused. */
  readonly identity: string;
  readonly environment: () => string;
}

/**
 * The environment variable that tags a program's descendants, so even orphans can be found. It
 * starts with an underscore because a replica rejects unknown `SYNOD_*` variables.
 */
const MARKS = '_SYNOD_MARKS';

/**
 * Watchdog shell script that kills the program and its descendants when its stdin closes. Its
 * arguments are the descendants' tag and the grace period in seconds. It starts before the program,
 * and then reads its pid or process group; if that never comes, the tag alone finds the program.
 */
const GUARD = `read -r target; read -r line
for signal in TERM KILL; do
  kill -s $signal -- $target $(grep -ls "$1" /proc/[0-9]*/environ | cut -d/ -f3)
  [ $signal = KILL ] || sleep "$2"
done`;

export class ProcessFamily {
  /** A foreground program gets Ctrl-C directly. Any other runs in its own process group. */
  static get isForeground(): boolean {
    return process.stdin.isTTY;
  }

  readonly child: ChildProcess;
  readonly #mark = randomUUID();
  readonly #known = new Set<string>();
  readonly #guard: ChildProcess | undefined;

  /**
   * The program's standard input is a pipe if `hasInput`, and is inherited otherwise. With
   * `graceMs`, a watchdog ends the process tree if `synod` dies.
   */
  constructor(
    words: readonly string[],
    variables: NodeJS.ProcessEnv,
    hasInput: boolean,
    graceMs?: number,
  ) {
    const [command = '', ...args] = words;
    const marks = `${process.env[MARKS] ?? ''} ${this.#mark}`.trim();
    this.#guard = graceMs === undefined ? undefined : startGuard(this.#mark, graceMs);
    try {
      this.child = spawn(command, args, {
        env: { ...process.env, ...variables, [MARKS]: marks },
        stdio: [hasInput ? 'pipe' : 'inherit', 'inherit', 'inherit'],
        detached: !ProcessFamily.isForeground,
      });
    } catch (error) {
      this.dismissGuard();
      throw error;
    }
    this.#guard?.stdin?.write(`${this.#target ?? ''}\n`);
  }

  /** Returns the pids of the program and its descendants that are still running. */
  members(): readonly number[] {
    const pids = this.#find().map(({ pid }) => pid);
    // Without `/proc` and `ps`, only the program itself is known.
    const { pid } = this.child;
    return pids.length === 0 && pid !== undefined && this.#isRunning ? [pid] : pids;
  }

  /** Forwards a signal to the program, or to its process group if it has its own. */
  forward(signal: NodeJS.Signals): void {
    if (this.#target !== undefined && this.#isRunning) send(this.#target, signal);
  }

  /** Sends a signal once to the program and to each of its descendants. */
  signalAll(signal: NodeJS.Signals): void {
    // List descendants before signalling: once a parent exits, the link to its children is lost.
    const members = this.#find();
    const target = this.#target;
    const isReached = ({ group, pid }: Process): boolean => pid === target || -group === target;
    if (target !== undefined && (this.#isRunning || members.some(isReached))) send(target, signal);
    for (const member of members) if (!isReached(member)) send(member.pid, signal);
  }

  /** Ends the watchdog, and leaves the program's descendants alone. */
  dismissGuard(): void {
    if (this.#guard?.pid !== undefined) this.#guard.kill('SIGKILL');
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

function startGuard(mark: string, graceMs: number): ChildProcess {
  const args = ['-c', GUARD, 'synod-guard', mark, `${Math.ceil(graceMs / 1000)}`];
  const shell = spawn('/bin/sh', args, { stdio: ['pipe', 'ignore', 'ignore'], detached: true });
  // Ignore a missing shell: a container without one usually stops when `synod` exits anyway.
  shell.stdin?.on('error', () => undefined);
  return shell.on('error', () => undefined);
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
