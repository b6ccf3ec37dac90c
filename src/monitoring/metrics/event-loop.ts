/**
 * Measures the event loop by how late the replica's own timers fire: every tick under load, and
 * rarely in a rest. Node's `monitorEventLoopDelay` would wake an idle replica a hundred times a
 * second.
 */
import type { Clock, Scheduler } from '../../runtime/clock.ts';
import { Spans } from './spans.ts';

export interface EventLoopOptions {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** How long the event loop has waited for events since the process started. */
  readonly idleMs: () => number;
  readonly onDelay: (delayMs: number, nowMs: number) => void;
}

/** Minimum lateness that counts as a stall. Timers normally fire a millisecond or two late. */
const MIN_STALL_MS = 5;
/** Minimum sampling interval for event loop utilization. */
const BUSY_SAMPLE_MS = 50;

/** Wraps a scheduler to measure how late its timers fire. */
export class MeasuredScheduler implements Scheduler {
  readonly #options: EventLoopOptions;
  readonly #timers = new Set<{ dueAtMs: number }>();
  readonly #stalls = new Spans();
  readonly #busy = new Spans();
  #measuredAtMs = Number.NEGATIVE_INFINITY;
  #sample: { readonly atMs: number; readonly idleMs: number };

  constructor(options: EventLoopOptions) {
    this.#options = options;
    this.#sample = { atMs: options.clock.nowMs(), idleMs: options.idleMs() };
  }

  defer(run: () => void): void {
    this.#options.scheduler.defer(run);
  }

  every(intervalMs: number, run: () => void): () => void {
    const { clock, scheduler } = this.#options;
    const timer = { dueAtMs: clock.nowMs() + intervalMs };
    this.#timers.add(timer);
    const stop = scheduler.every(intervalMs, () => {
      const nowMs = clock.nowMs();
      this.#fired(timer.dueAtMs, nowMs);
      timer.dueAtMs = nowMs + intervalMs;
      run();
    });
    return () => {
      stop();
      if (!this.#timers.delete(timer)) return;
      // Record the delay of an overdue timer on cancellation: it may be the only sign of a stall.
      const nowMs = clock.nowMs();
      if (nowMs - timer.dueAtMs >= MIN_STALL_MS) this.#fired(timer.dueAtMs, nowMs);
    };
  }

  /** How long timers were overdue since `sinceMs`, including a stall that has only just ended. */
  stalledMsSince(sinceMs: number): number {
    const nowMs = this.#options.clock.nowMs();
    for (const { dueAtMs } of this.#timers) this.#noteStall(dueAtMs, nowMs);
    return this.#stalls.msSince(sinceMs);
  }

  /** How long the event loop was busy since `sinceMs`, in long turns or in many short ones. */
  busyMsSince(sinceMs: number): number {
    this.#noteBusy(this.#options.clock.nowMs());
    return this.#busy.msSince(sinceMs);
  }

  #fired(ownDueAtMs: number, nowMs: number): void {
    // Overdue timers fire in any order, so measure the stall from the earliest due time.
    let dueAtMs = ownDueAtMs;
    for (const timer of this.#timers) dueAtMs = Math.min(dueAtMs, timer.dueAtMs);
    this.#noteStall(dueAtMs, nowMs);
    this.#noteBusy(nowMs);
    // One stall delays several timers, so report only the delay since the last measurement.
    const delayMs = nowMs - Math.max(dueAtMs, this.#measuredAtMs);
    if (dueAtMs <= this.#measuredAtMs && delayMs < MIN_STALL_MS) return;
    this.#measuredAtMs = nowMs;
    this.#options.onDelay(Math.max(0, delayMs), nowMs);
  }

  #noteStall(dueAtMs: number, nowMs: number): void {
    if (nowMs - dueAtMs >= MIN_STALL_MS) this.#stalls.add(dueAtMs, nowMs);
  }

  #noteBusy(nowMs: number): void {
    const last = this.#sample;
    if (nowMs - last.atMs < BUSY_SAMPLE_MS) return;
    this.#sample = { atMs: nowMs, idleMs: this.#options.idleMs() };
    const idleShare = (this.#sample.idleMs - last.idleMs) / (nowMs - last.atMs);
    this.#busy.add(last.atMs, nowMs, Math.max(0, 1 - idleShare));
  }
}
