/** Progress reporting: a line updated in place on a terminal, and an occasional line otherwise. */
import { sizeText } from '../runtime/size-text.ts';
import type { Reporter } from '../backup/reporter.ts';
import type { Output } from './output.ts';

const TERMINAL_MS = 200;
const ELSEWHERE_MS = 10_000;
const MS_PER_S = 1000;

export interface Work {
  /** The unit of progress, such as `keys`. Byte counts are scaled to larger units for display. */
  readonly unit: string;
  /** The total amount of work, if known. */
  readonly total?: number | undefined;
}

export class Progress {
  readonly #out: Output;
  readonly #work: Work;
  readonly #startMs = performance.now();
  #shownMs = performance.now();

  constructor(out: Output, work: Work) {
    this.#out = out;
    this.#work = work;
  }

  at(done: number): void {
    const nowMs = performance.now();
    const isTerminal = this.#out.hasNotesOnTerminal;
    if (nowMs - this.#shownMs < (isTerminal ? TERMINAL_MS : ELSEWHERE_MS)) return;
    this.#shownMs = nowMs;
    const text = this.#line(done, (nowMs - this.#startMs) / MS_PER_S);
    if (isTerminal) this.#out.progress(text);
    else this.#out.note(text);
  }

  /** Clears the progress line. */
  end(): void {
    if (this.#out.hasNotesOnTerminal) this.#out.progress('');
  }

  #line(done: number, seconds: number): string {
    const { total, unit } = this.#work;
    const rate = done / seconds;
    const parts = [amount(done, unit), `${amount(rate, unit)}/s`];
    if (total !== undefined && total > 0) {
      const left = Math.max(0, Math.ceil((total - done) / rate));
      parts.push(`${Math.min(100, Math.floor((100 * done) / total))}%`, `${left} s left`);
    }
    return parts.join('  ');
  }
}

export function reporterOf(out: Output): Reporter {
  return {
    note: (text) => out.note(text),
    meter: (unit, total) => new Progress(out, { unit, total }),
  };
}

export function keyCount(keys: number): string {
  return amount(keys, keys === 1 ? 'key' : 'keys');
}

export function amount(number: number, unit: string): string {
  if (unit === 'bytes') return sizeText(number, 1000);
  // `toLocaleString` would load the data of locales, which slows a short command.
  return `${String(Math.round(number)).replaceAll(/\B(?=(\d{3})+$)/g, ',')} ${unit}`;
}
