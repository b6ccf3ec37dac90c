/** A rate-limited log for one subject, which reports how many lines it has suppressed. */
import type { LogFields } from '../logger.ts';

export type WriteLine = (fields: LogFields, text: string) => void;

export const LINES_PER_PERIOD = 10;
export const PERIOD_MS = 60_000;

export class BoundedLog {
  readonly #subject: string;
  readonly #write: WriteLine;
  #endsAtMs = Number.NEGATIVE_INFINITY;
  /** Lines in the current period, including suppressed ones. */
  #lines = 0;

  /** `subject` names what is logged, as a plural such as `slow requests`. */
  constructor(subject: string, write: WriteLine) {
    this.#subject = subject;
    this.#write = write;
  }

  /** Logs a line unless the rate limit is reached, in which case `line` is not called. */
  add(nowMs: number, line: () => { readonly fields: LogFields; readonly text: string }): void {
    this.tick(nowMs);
    if (this.#lines === 0) this.#endsAtMs = nowMs + PERIOD_MS;
    this.#lines += 1;
    if (this.#lines > LINES_PER_PERIOD) return;
    const { fields, text } = line();
    this.#write(fields, text);
  }

  /** Once the rate limit's period is over, resets it and logs how many lines were suppressed. */
  tick(nowMs: number): void {
    if (nowMs < this.#endsAtMs) return;
    const leftOut = this.#lines - LINES_PER_PERIOD;
    this.#lines = 0;
    if (leftOut <= 0) return;
    this.#write({ leftOut }, `${this.#subject} not logged in the last minute: ${leftOut}`);
  }
}
