/**
 * Runs one life of a replica's process: its timers, which follow its own clock, and everything that
 * arrives for it. A stopped process does nothing. When it resumes, its overdue timers fire first,
 * each once, and then it handles what has arrived, in order. After `end`, nothing of this life runs
 * any more.
 */
import type { Scheduler } from '../../../../src/runtime/clock.ts';
import type { ReplicaClock } from './replica-clock.ts';
import type { VirtualTime } from './virtual-time.ts';

/** Thrown when a process ends itself, so that the code that is running stops there. */
export class ProcessEnded extends Error {
  override readonly name = 'ProcessEnded';
}

interface Timer {
  readonly intervalMs: number;
  readonly run: () => void;
  /** By the replica's clock. */
  dueAtMs: number;
  /** Counts the callbacks scheduled in virtual time for this timer. Only the last one is valid. */
  appointment: number;
}

export class Processor implements Scheduler {
  readonly #time: VirtualTime;
  readonly #clock: ReplicaClock;
  readonly #timers = new Set<Timer>();
  readonly #overdue = new Set<Timer>();
  #arrived: (() => void)[] = [];
  #stoppedAtMs = 0;
  #stoppedUntilMs = 0;
  #isEnded = false;

  constructor(time: VirtualTime, clock: ReplicaClock) {
    this.#time = time;
    this.#clock = clock;
  }

  end(): void {
    this.#isEnded = true;
    this.#arrived = [];
    this.#timers.clear();
    this.#overdue.clear();
  }

  /** The number of active timers. */
  get timers(): number {
    return this.#timers.size;
  }

  get isStopped(): boolean {
    return this.#time.nowMs() < this.#stoppedUntilMs;
  }

  /** For how long the process has been stopped. 0: it is running. */
  get stoppedForMs(): number {
    return this.isStopped ? this.#time.nowMs() - this.#stoppedAtMs : 0;
  }

  /** Stops the process for this much true time. */
  stop(forMs: number): void {
    if (!this.isStopped) this.#stoppedAtMs = this.#time.nowMs();
    this.#stoppedUntilMs = Math.max(this.#stoppedUntilMs, this.#time.nowMs() + forMs);
    if (Number.isFinite(forMs)) this.#time.after(forMs, () => this.#resume());
  }

  /** Resumes the process now, however long it should have been stopped. */
  resume(): void {
    this.#stoppedUntilMs = 0;
    this.#time.after(0, () => this.#resume());
  }

  /** Handles something that has arrived: now, or when the process resumes. */
  take(run: () => void): void {
    if (this.#isEnded) return;
    if (this.isStopped) this.#arrived.push(run);
    else enter(run);
  }

  defer(run: () => void): void {
    this.#time.after(0, () => this.take(run));
  }

  every(intervalMs: number, run: () => void): () => void {
    const timer: Timer = { intervalMs, run, dueAtMs: 0, appointment: 0 };
    this.#timers.add(timer);
    this.#arm(timer);
    return () => {
      this.#timers.delete(timer);
      this.#overdue.delete(timer);
    };
  }

  /** Reschedules the timers after the clock has jumped or changed its rate. */
  clockChanged(): void {
    for (const timer of this.#timers) this.#appoint(timer);
  }

  #arm(timer: Timer): void {
    timer.dueAtMs = this.#clock.nowMs() + timer.intervalMs;
    this.#appoint(timer);
  }

  #appoint(timer: Timer): void {
    timer.appointment += 1;
    const { appointment } = timer;
    const leftMs = Math.max(0, timer.dueAtMs - this.#clock.nowMs());
    this.#time.after(this.#clock.trueMs(leftMs), () => {
      if (!this.#timers.has(timer) || timer.appointment !== appointment) return;
      if (this.isStopped) this.#overdue.add(timer);
      else this.#fire(timer);
    });
  }

  #fire(timer: Timer): void {
    enter(timer.run);
    if (this.#timers.has(timer)) this.#arm(timer);
  }

  #resume(): void {
    if (this.isStopped) return;
    const overdue = [...this.#overdue];
    this.#overdue.clear();
    for (const timer of overdue) if (this.#timers.has(timer)) this.#fire(timer);
    const arrived = this.#arrived;
    this.#arrived = [];
    for (const run of arrived) if (!this.#isEnded) enter(run);
  }
}

function enter(run: () => void): void {
  try {
    run();
  } catch (error) {
    if (!(error instanceof ProcessEnded)) throw error;
  }
}
