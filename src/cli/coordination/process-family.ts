/**
 * A program with everything that it has started. A process group is not enough to find them: on a
 * terminal the program shares that of `synod`, and `timeout`, `setsid` and shells make new ones.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';

interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /** With the start time, because the system uses a number again. */
  readonly identity: string;
  readonly environment: () => string;
}

/** It is inherited, so it also finds a process whose parent has ended. Replicas refuse `SYNOD_*`. */
const MARKS = '_SYNOD_MARKS';

/** Waits for the end of its input. Its arguments: what to kill, the mark, and the seconds of grace. */
const GUARD = `read -r line
for signal in TERM KILL; do
  kill -s $signal -- "$1" $(grep -ls "$2" /proc/[0-9]*/environ | cut -d/ -f3)
  [ $signal = KILL ] || sleep "$3"
done`;

export class ProcessFamily {
  /** Then Ctrl-C reaches it without our help. Otherwise it has a process group of its own. */
  static get isForeground(): boolean {
    return process.stdin.isTTY;
  }

  readonly child: ChildProcess;
  readonly #mark = randomUUID();
  readonly #known = new Set<string>();

  /** Standard input is a pipe if it `hasInput`, and else that of this process. */
  constructor(words: readonly string[], variables: NodeJS.ProcessEnv, hasInput: boolean) {
    const [command = '', ...args] = words;
    const marks = `${process.env[MARKS] ?? ''} ${this.#mark}`.trim();
    this.child = spawn(command, args, {
      env: { ...process.env, ...variables, [MARKS]: marks },
      stdio: [hasInput ? 'pipe' : 'inherit', 'inherit', 'inherit'],
      detached: !ProcessFamily.isForeground,
    });
  }

  /** The ids of those that still run. */
  members(): readonly number[] {
    const pids = this.#find().map(({ pid }) => pid);
    // Without `/proc` and `ps`, only the program itself is known.
    const { pid } = this.child;
    return pids.length === 0 && pid !== undefined && this.#isRunning ? [pid] : pids;
  }

  /** To the program, or to its group if it has one. */
  forward(signal: NodeJS.Signals): void {
    if (this.#target !== undefined && this.#isRunning) send(this.#target, signal);
  }

  /** To each of them once. */
  signalAll(signal: NodeJS.Signals): void {
    // First, because parents that end no longer lead to their children.
    const members = this.#find();
    const target = this.#target;
    const isReached = ({ group, pid }: Process): boolean => pid === target || -group === target;
    if (target !== undefined && (this.#isRunning || members.some(isReached))) send(target, signal);
    for (const member of members) if (!isReached(member)) send(member.pid, signal);
  }

  /** Starts a shell that ends them if this process is killed. The result sends it away. */
  guard(graceMs: number): () => void {
    if (this.#target === undefined) return () => undefined;
    const args = ['synod-guard', `${this.#target}`, this.#mark, `${Math.ceil(graceMs / 1000)}`];
    const shell = spawn('/bin/sh', ['-c', GUARD, ...args], {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
    });
    // An image may have no shell. There the end of `synod` is usually that of the container.
    shell.on('error', () => undefined);
    return () => void (shell.pid === undefined || shell.kill('SIGKILL'));
  }

  get #isRunning(): boolean {
    return this.child.exitCode === null && this.child.signalCode === null;
  }

  /** As `kill` takes it. `undefined` if the program could not be started. */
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
    // The loop also visits what it adds.
    for (const { identity, pid } of found) {
      this.#known.add(identity);
      for (const other of all) if (other.parent === pid) found.add(other);
    }
    return [...found];
  }
}

function send(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    // It has just ended, or belongs to another user. Whoever waits for its end will notice.
    const code = error instanceof Error && 'code' in error ? error.code : undefined;
    if (code !== 'ESRCH' && code !== 'EPERM') throw error;
  }
}

/** Linux. Zombies are left out: they have ended, and in a container nobody may ever collect them. */
function processesOfProc(): readonly Process[] {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name));
  return pids.flatMap((pid) => {
    const stat = procFile(pid, 'stat');
    // The name in parentheses may contain anything. The start is field 22 in proc(5).
    const [state, parent, group, ...rest] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    if (stat === '' || state === 'Z') return [];
    const ids = { pid: Number(pid), parent: Number(parent), group: Number(group) };
    return { ...ids, identity: `${pid} ${rest[16]}`, environment: () => procFile(pid, 'environ') };
  });
}

/** Empty if the process has ended, or belongs to another user. */
function procFile(pid: string, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'latin1');
  } catch {
    return '';
  }
}

/** macOS and the BSDs. */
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
