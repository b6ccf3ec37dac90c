/**
 * Runs the user's program for `lock`, `elect`, `watch`, `exec` and `register`: passes signals, exits
 * and time to the supervisor, and carries out what it decides.
 */
import { Lock } from '../../client/lease.ts';
import { CERTAIN } from '../../client/renewal.ts';
import { shellCommand } from '../../client/shell-words.ts';
import { endBy, statusOf } from '../../process/first-process.ts';
import type { Output } from '../output.ts';
import { ProcessFamily } from './process-family.ts';
import {
  type Change,
  type Effect,
  ENDING,
  type Input,
  type Ran,
  Supervisor,
  type Version,
} from './supervisor.ts';

export interface Program {
  readonly words: readonly string[];
  readonly environment: Version['environment'];
  /** Data for the program's standard input, which is inherited by default. */
  readonly input?: Uint8Array;
  /** The time from SIGTERM to SIGKILL. */
  readonly graceMs: number;
  /** The program is stopped if this lock is lost, and is gone before its lease can end. */
  readonly lock?: Lock;
  readonly isService?: boolean;
  /** Runs when `synod` is told to stop. The program gets its signal afterwards. */
  readonly beforeStop?: () => Promise<void>;
  /** For a program that restarts: `name` is that of `environment`, and `follow` reports changes. */
  readonly changes?: {
    readonly name: string;
    readonly follow: (change: (change: Change) => void) => void;
  };
}

const SIGNALS: readonly NodeJS.Signals[] = [...ENDING, 'SIGUSR1', 'SIGUSR2', 'SIGWINCH'];
const LONGEST_TIMER_MS = 2 ** 31 - 1;
/** A `synod` that runs is to stop the program before the watchdog, which signals all processes at once. */
const HEAD_START_MS = 250;
export const NOT_FOUND = 127;
const NOT_EXECUTABLE = 126;

/**
 * Lets `work` run programs one after another, and forwards signals to the current one. Signal
 * listeners stay installed throughout, because Node drops a pending signal when one is removed. A
 * signal between programs ends the process, after `beforeEnd` if there is one.
 */
export async function withPrograms<T>(
  out: Output,
  work: (run: (program: Program) => Promise<Ran>) => Promise<T>,
  beforeEnd?: () => Promise<void>,
): Promise<T> {
  let running: Run | undefined;
  const take = (signal: NodeJS.Signals): void => {
    if (running !== undefined) return running.take(signal);
    if (!ENDING.includes(signal)) return;
    if (beforeEnd === undefined) endBy(signal);
    void beforeEnd().then(() => endBy(signal));
  };
  for (const name of SIGNALS) process.on(name, take);
  try {
    return await work(async (program) => {
      running = new Run(program, out);
      return running.toItsEnd().finally(() => (running = undefined));
    });
  } finally {
    for (const name of SIGNALS) process.off(name, take);
  }
}

class Run {
  readonly #program: Program;
  readonly #out: Output;
  readonly #supervisor: Supervisor;
  #family: ProcessFamily | undefined;
  #timer: NodeJS.Timeout | undefined;
  #settle: { resolve(ran: Ran): void; reject(error: unknown): void } | undefined;

  constructor(program: Program, out: Output) {
    const { beforeStop, graceMs, isService = false, lock } = program;
    this.#program = program;
    this.#out = out;
    this.#supervisor = new Supervisor({
      graceMs,
      isService,
      isForeground: ProcessFamily.isForeground,
      limitsStop: lock === undefined && !isService,
      announcesStop: beforeStop !== undefined,
    });
  }

  take(signal: NodeJS.Signals): void {
    this.#step({ type: 'signal', signal, isShell: this.#family?.isShell === true });
  }

  async toItsEnd(): Promise<Ran> {
    const { changes, environment, lock } = this.#program;
    const lose = (): void => this.#step({ type: 'lost', withinMs: lock?.expiresInMs ?? 0 });
    // Install the Ctrl-Z handler first, so the program never runs without it.
    if (!ProcessFamily.isForeground) process.on('SIGTSTP', this.#suspend);
    if (lock !== undefined) Lock.onRenewal(lock, () => this.#limit());
    lock?.signal.addEventListener('abort', lose);
    try {
      return await new Promise<Ran>((resolve, reject) => {
        this.#settle = { resolve, reject };
        if (lock?.signal.aborted === true) lose();
        const version = { name: changes?.name ?? '', environment };
        this.#step({ type: 'change', version, delayMs: 0, trialMs: 0 });
        changes?.follow((change) => this.#step({ type: 'change', ...change }));
      });
    } finally {
      this.#settle = undefined;
      if (lock !== undefined) Lock.onRenewal(lock, undefined);
      clearTimeout(this.#timer);
      this.#family?.watchdog?.dismiss();
      lock?.signal.removeEventListener('abort', lose);
      process.off('SIGTSTP', this.#suspend);
    }
  }

  #step(input: Input): void {
    if (this.#settle === undefined) return;
    try {
      for (const effect of this.#supervisor.step(performance.now(), input)) this.#carryOut(effect);
    } catch (error) {
      return this.#settle.reject(error);
    }
    clearTimeout(this.#timer);
    const waitMs = this.#supervisor.dueAtMs - performance.now();
    this.#timer = setTimeout(this.#look, Math.max(0, Math.min(waitMs, LONGEST_TIMER_MS)));
  }

  #carryOut(effect: Effect): void {
    switch (effect.type) {
      case 'start':
        return this.#start(effect.version);
      case 'signal':
        return this.#family?.signal(effect.signal, effect.to);
      case 'announce': {
        const announced = (): void => this.#step({ type: 'announced' });
        return void this.#program.beforeStop?.().then(announced, announced);
      }
      case 'note':
        return this.#out.note(effect.text);
      case 'end':
        return this.#settle?.resolve({ status: effect.status, endedBy: effect.endedBy });
    }
  }

  #start({ environment }: Version): void {
    const { graceMs, input, isService = false, lock, words } = this.#program;
    const guard = lock !== undefined || isService ? { graceMs, limit: this.#limit } : undefined;
    this.#family?.watchdog?.dismiss();
    this.#family = new ProcessFamily(words, environment, input !== undefined, guard);
    // The watchdog knows the program's pid now, and its timers are to use it.
    this.#limit();
    const { child } = this.#family;
    child.stdin?.on('error', () => undefined).end(input);
    child.once('exit', (code, signal) => {
      const status = signal === null ? (code ?? 0) : statusOf(signal);
      this.#step({ type: 'exit', status, isBySignal: signal !== null });
    });
    child.once('error', (error) => this.#notStarted(error));
  }

  #notStarted(error: NodeJS.ErrnoException): void {
    const [command = ''] = this.#program.words;
    if (error.code === 'ENOENT') {
      this.#out.note(`synod: there is no command "${command}"`);
      const shell = shellCommand(['sh', '-c', command]);
      if (/\s/.test(command)) this.#out.note(`  to run a shell command line, use:  ${shell}`);
    } else if (error.code === 'EACCES')
      this.#out.note(`synod: "${command}" cannot be run: it is not executable`);
    else return this.#settle?.reject(error);
    const status = error.code === 'ENOENT' ? NOT_FOUND : NOT_EXECUTABLE;
    this.#step({ type: 'exit', status, isBySignal: false });
  }

  readonly #look = (): void => {
    const family = this.#family;
    this.#step({ type: 'look', program: family?.child.pid ?? 0, members: family?.members() ?? [] });
  };

  readonly #limit = (watchdog = this.#family?.watchdog): void => {
    const { graceMs, lock } = this.#program;
    if (lock === undefined) return;
    const { expiresInMs } = lock;
    const lostInMs = expiresInMs - graceMs * CERTAIN;
    watchdog?.limit(lostInMs + Math.min(graceMs / 4, HEAD_START_MS), expiresInMs);
  };

  /** On Ctrl-Z, suspends the child program too, since a suspended `synod` cannot renew its lock. */
  readonly #suspend = (): void => {
    this.#family?.signal('SIGSTOP', 'all');
    process.once('SIGCONT', () => this.#family?.signal('SIGCONT', 'all'));
    process.kill(process.pid, 'SIGSTOP');
  };
}
