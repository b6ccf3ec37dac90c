/**
 * Decides which of a program's processes get which signal, when, and when the program starts again.
 * It has no I/O and no clock: `run-program.ts` tells it what happened, and carries out its effects.
 *
 * - SIGTERM goes to the program, and to any other process only once its parent is gone. So a server
 *   stops its own workers. Only a shell's children get it sooner: they hold up the shell's trap.
 * - When `synod` itself stops the program, whatever is left after the grace period gets SIGKILL.
 * - A program starts only when nothing of the last one is left, and never after an order to stop.
 */
import { isDeepStrictEqual } from 'node:util';

export interface Rules {
  readonly graceMs: number;
  /** A service takes SIGHUP as a command, and may survive SIGINT and SIGQUIT. */
  readonly isService: boolean;
  /** The program shares the terminal, and gets Ctrl-C from it. */
  readonly isForeground: boolean;
  /** Whether the grace period also limits a stop that the user has asked for. */
  readonly limitsStop: boolean;
  /** Whether SIGTERM and SIGINT are held back from the effect `announce` until `announced`. */
  readonly announcesStop: boolean;
}

export interface Version {
  /** For messages, such as "revision 12". */
  readonly name: string;
  /** `undefined` removes an inherited variable. */
  readonly environment: Readonly<NodeJS.ProcessEnv>;
}

export interface Change {
  readonly version: Version;
  /** How long a running program is left alone first. */
  readonly delayMs: number;
  /** If the new program fails within this time, the change is to blame. */
  readonly trialMs: number;
}

export interface Member {
  readonly pid: number;
  readonly parent: number;
  readonly isShell: boolean;
}

export type Input =
  | ({ readonly type: 'change' } & Change)
  | { readonly type: 'signal'; readonly signal: NodeJS.Signals; readonly isShell: boolean }
  | { readonly type: 'announced' }
  /** The lock is lost, and its lease can end after `withinMs`. */
  | { readonly type: 'lost'; readonly withinMs: number }
  | { readonly type: 'exit'; readonly status: number; readonly isBySignal: boolean }
  /** The program's processes that are left. Due at `dueAtMs`. */
  | { readonly type: 'look'; readonly program: number; readonly members: readonly Member[] };

export type Target = 'program' | 'group' | 'all' | number;

export interface Ran {
  readonly status: number;
  /** The termination signal that `synod` received while the program ran, if any. */
  readonly endedBy: NodeJS.Signals | undefined;
}

export type Effect =
  | { readonly type: 'start'; readonly version: Version }
  | { readonly type: 'signal'; readonly signal: NodeJS.Signals; readonly to: Target }
  | { readonly type: 'announce' }
  | { readonly type: 'note'; readonly text: string }
  | ({ readonly type: 'end' } & Ran);

export const ENDING: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'];
/** The terminal sends these to the program too. */
const FROM_TERMINAL: readonly NodeJS.Signals[] = ['SIGINT', 'SIGQUIT', 'SIGWINCH'];
/** How long a signal other than SIGTERM may take to have its effect. */
const EFFECT_MS = 5_000;
/** The part of a long grace period that is kept for a shell's children, and then its trap. */
const TRAP_MS = 2_500;
const POLL_MS = 50;

/** One start of the program, until nothing of it is left. */
class Run {
  status: number | undefined;
  /** Why the program got its first SIGTERM. */
  stop: 'asked' | 'lost' | 'restart' | undefined;
  isFailed = false;
  /** When the other processes have had time to act on a signal that reached them all. */
  spareUntilMs = 0;
  shellsAtMs = Infinity;
  killAtMs = Infinity;
  killedAtMs: number | undefined;
  readonly terminated = new Set<number>();
  readonly version: Version;
  /** Until then, a failure is blamed on the version. */
  readonly trialUntilMs: number;
  readonly trialMs: number;

  constructor(version: Version, nowMs: number, trialMs: number) {
    this.version = version;
    this.trialMs = trialMs;
    this.trialUntilMs = nowMs + trialMs;
  }
}

export class Supervisor {
  readonly #rules: Rules;
  #effects: Effect[] = [];
  #nowMs = 0;
  #lookedAtMs = -Infinity;
  #run: Run | undefined;
  #next: (Change & { readonly atMs: number }) | undefined;
  /** The last version that outlasted its trial. The first one has none. */
  #worked: Version | undefined;
  #lastStatus = 0;
  #endedBy: NodeJS.Signals | undefined;
  /** A service that still runs then was not told to stop: Java prints its threads on SIGQUIT. */
  #survivedAtMs = Infinity;
  #heldBack: (Input & { readonly type: 'signal' })[] | 'passed' = [];
  #isLost = false;
  #isOver = false;

  constructor(rules: Rules) {
    this.#rules = rules;
  }

  /** When the supervisor needs the input `look`. */
  get dueAtMs(): number {
    const run = this.#run;
    if (run === undefined || this.#isOver) return Infinity;
    const pollAtMs = this.#lookedAtMs + POLL_MS;
    if (run.killedAtMs !== undefined) return pollAtMs;
    if (run.status !== undefined) return Math.min(pollAtMs, run.killAtMs);
    const restartAtMs = this.#mayRestart(run) ? this.#next?.atMs : undefined;
    return Math.min(run.shellsAtMs, run.killAtMs, this.#survivedAtMs, restartAtMs ?? Infinity);
  }

  /** The first input is a `change`, which starts the program. */
  step(nowMs: number, input: Input): readonly Effect[] {
    if (this.#isOver) return [];
    this.#nowMs = nowMs;
    this.#effects = [];
    if (nowMs >= this.#survivedAtMs) [this.#endedBy, this.#survivedAtMs] = [undefined, Infinity];
    this.#take(input);
    if (!this.#isOver) this.#startOrRestart();
    return this.#effects;
  }

  #take(input: Input): void {
    switch (input.type) {
      case 'change':
        // Further changes do not put off a restart that is waiting.
        this.#next = { ...input, atMs: this.#next?.atMs ?? this.#nowMs + input.delayMs };
        return;
      case 'signal':
        return this.#receive(input);
      case 'announced': {
        const held = this.#heldBack;
        this.#heldBack = 'passed';
        if (held !== 'passed') for (const one of held) this.#forward(one);
        return;
      }
      case 'lost':
        this.#isLost = true;
        return this.#stop('lost', Math.min(input.withinMs, this.#rules.graceMs));
      case 'exit':
        return this.#exited(input.status, input.isBySignal);
      case 'look':
        return this.#look(input.program, input.members);
    }
  }

  #receive(input: Input & { readonly type: 'signal' }): void {
    const { announcesStop, isService } = this.#rules;
    const { signal } = input;
    const isRunning = this.#run !== undefined && this.#run.status === undefined;
    const isAnnounced = announcesStop && (signal === 'SIGTERM' || signal === 'SIGINT');
    const isFinal = this.#endedBy !== undefined && this.#survivedAtMs === Infinity;
    if (ENDING.includes(signal) && !(isService && signal === 'SIGHUP')) {
      this.#endedBy = signal;
      const maySurvive =
        isService && isRunning && this.#run?.stop === undefined && signal !== 'SIGTERM';
      const survivedAtMs = this.#nowMs + Math.max(EFFECT_MS, this.#rules.graceMs);
      this.#survivedAtMs = maySurvive && !isFinal && !isAnnounced ? survivedAtMs : Infinity;
    }
    if (!isAnnounced || this.#heldBack === 'passed') return this.#forward(input);
    if (this.#heldBack.push(input) === 1) this.#effects.push({ type: 'announce' });
  }

  #forward({ isShell, signal }: Input & { readonly type: 'signal' }): void {
    const { graceMs, isForeground, isService, limitsStop } = this.#rules;
    const run = this.#run;
    if (run === undefined || run.status !== undefined) return;
    if (signal === 'SIGTERM') {
      // Many programs take a second SIGTERM as an order to hurry, so only the user sends one.
      if (run.stop === 'asked') this.#signal(signal, 'program');
      return this.#stop('asked', limitsStop ? graceMs : Infinity);
    }
    const isDelivered = isForeground && FROM_TERMINAL.includes(signal);
    // A shell acts on these only when its child has, as it would after Ctrl-C or a hangup.
    const isForGroup = isShell && (isService ? signal === 'SIGINT' : ENDING.includes(signal));
    if (!isDelivered) this.#signal(signal, isForGroup ? 'group' : 'program');
    if (ENDING.includes(signal) && (isDelivered || isForGroup)) run.spareUntilMs = Infinity;
  }

  #stop(why: NonNullable<Run['stop']>, withinMs: number): void {
    const run = this.#run;
    if (run === undefined) return;
    const spanMs = withinMs === Infinity ? this.#rules.graceMs : withinMs;
    const shellsAtMs = this.#nowMs + spanMs - Math.min(spanMs / 2, TRAP_MS);
    run.spareUntilMs = 0;
    run.killAtMs = Math.min(run.killAtMs, this.#nowMs + withinMs);
    if (run.stop === undefined || run.shellsAtMs !== Infinity)
      run.shellsAtMs = Math.min(run.shellsAtMs, shellsAtMs);
    if (run.stop === undefined && run.status === undefined) {
      this.#signal('SIGTERM', 'program');
      // A suspended process cannot handle SIGTERM until it is resumed.
      if (withinMs > 0) this.#signal('SIGCONT', 'all');
    }
    run.stop ??= why;
  }

  #exited(status: number, isBySignal: boolean): void {
    const run = this.#run;
    if (run === undefined) return;
    const { graceMs } = this.#rules;
    run.status = this.#lastStatus = status;
    this.#survivedAtMs = Infinity;
    const isOwnEnd = run.stop === undefined && this.#endedBy === undefined;
    run.isFailed = isOwnEnd && status !== 0 && this.#nowMs < run.trialUntilMs;
    // A program that ends by itself may mean to leave a server running.
    if (isOwnEnd && !isBySignal && !run.isFailed) return this.#end();
    const spareMs = run.spareUntilMs === 0 || isOwnEnd ? 0 : Math.min(graceMs, EFFECT_MS);
    run.spareUntilMs = this.#nowMs + spareMs;
    run.killAtMs = Math.min(run.killAtMs, run.spareUntilMs + graceMs);
    run.shellsAtMs = Math.min(
      run.shellsAtMs,
      Math.max(run.spareUntilMs, run.killAtMs - Math.min(graceMs / 2, TRAP_MS)),
    );
    this.#lookedAtMs = -Infinity;
  }

  #look(program: number, members: readonly Member[]): void {
    const run = this.#run;
    if (run === undefined) return;
    this.#lookedAtMs = this.#nowMs;
    if (run.status !== undefined && members.length === 0) return this.#gone(run);
    if (this.#nowMs >= run.killAtMs) return this.#kill(run, members);
    if (run.stop !== undefined) run.terminated.add(program);
    const terminate = (isDue: (parent: Member | undefined) => boolean): boolean => {
      const due = members.filter(
        ({ parent, pid }) =>
          !run.terminated.has(pid) && isDue(members.find((one) => one.pid === parent)),
      );
      for (const { pid } of due) {
        run.terminated.add(pid);
        this.#signal('SIGTERM', pid);
        this.#signal('SIGCONT', pid);
      }
      return due.length > 0;
    };
    if (run.status !== undefined && this.#nowMs >= run.spareUntilMs)
      terminate((parent) => parent === undefined);
    if (this.#nowMs < run.shellsAtMs) return;
    // Only once, because what a shell starts later is its cleanup.
    run.shellsAtMs = Infinity;
    while (terminate((parent) => parent?.isShell === true && run.terminated.has(parent.pid)));
  }

  /** Repeats SIGKILL, to catch processes that have just started. */
  #kill(run: Run, members: readonly Member[]): void {
    this.#signal('SIGKILL', 'all');
    if (run.killedAtMs === undefined) this.#note('the command did not end in time; killing it');
    run.killedAtMs ??= this.#nowMs;
    if (run.status === undefined || this.#nowMs < run.killedAtMs + EFFECT_MS) return;
    const pids = members.map(({ pid }) => pid).join(' ');
    this.#note(`these processes of the command could not be killed; end them: ${pids}`);
    this.#gone(run);
  }

  #gone(run: Run): void {
    this.#run = undefined;
    const isToGoOn = run.isFailed || run.stop === 'restart';
    if (!isToGoOn || this.#endedBy !== undefined || this.#isLost) return this.#end();
    if (!run.isFailed) return;
    const worked = this.#worked;
    const failure = `the command exited with status ${run.status} right after its start with ${run.version.name}`;
    if (this.#next !== undefined && !isSame(this.#next.version, run.version))
      return this.#note(`${failure}; starting it with ${this.#next.version.name}`);
    this.#next = undefined;
    if (worked === undefined || isSame(worked, run.version))
      return this.#note(`${failure}; it stays stopped until the keys change`);
    this.#note(`${failure}; going back to the variables of ${worked.name} until the keys change`);
    this.#start(worked, run.trialMs);
  }

  #startOrRestart(): void {
    const [run, next] = [this.#run, this.#next];
    if (run === undefined) {
      if (this.#endedBy !== undefined || this.#isLost) return this.#end();
      this.#next = undefined;
      if (next !== undefined) this.#start(next.version, next.trialMs);
    } else if (next !== undefined && this.#mayRestart(run)) {
      if (isSame(next.version, run.version)) this.#next = undefined;
      else if (this.#nowMs >= next.atMs) {
        if (this.#nowMs >= run.trialUntilMs) this.#worked = run.version;
        this.#effects.push({
          type: 'note',
          text: `restarting the command for ${next.version.name}`,
        });
        this.#stop('restart', this.#rules.graceMs);
      }
    }
  }

  #mayRestart({ status, stop }: Run): boolean {
    return status === undefined && stop === undefined && this.#endedBy === undefined;
  }

  #start(version: Version, trialMs: number): void {
    this.#run = new Run(version, this.#nowMs, trialMs);
    this.#effects.push({ type: 'start', version });
  }

  #end(): void {
    this.#isOver = true;
    this.#effects.push({ type: 'end', status: this.#lastStatus, endedBy: this.#endedBy });
  }

  #signal(signal: NodeJS.Signals, to: Target): void {
    this.#effects.push({ type: 'signal', signal, to });
  }

  #note(text: string): void {
    this.#effects.push({ type: 'note', text: `synod: ${text}` });
  }
}

function isSame(one: Version, other: Version): boolean {
  return isDeepStrictEqual(one.environment, other.environment);
}
