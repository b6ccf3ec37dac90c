/** Parses and formats human-readable durations and numbers. */
import { durationMs } from '../client/duration.ts';
import { UsageError } from '../process/exit-status.ts';

const LONG_UNITS = [
  ['d', 86_400],
  ['h', 3600],
  ['min', 60],
  ['s', 1],
] as const;

/** Rounds an API duration for display: `18856ms` becomes `18.9 s`. */
export function roundedDuration(text: string): string {
  const ms = durationMs(text);
  if (Number.isNaN(ms)) return text;
  if (ms < 1000) return `${ms} ms`;
  const tenths = Math.round(ms / 100);
  if (tenths < 600) return `${tenths / 10} s`;
  let left = Math.round(ms / 1000);
  const parts = LONG_UNITS.map(([unit, seconds]) => {
    const count = Math.floor(left / seconds);
    left -= count * seconds;
    return { count, unit };
  });
  const first = parts.findIndex(({ count }) => count > 0);
  const shown = parts.slice(first, first + 2).filter(({ count }) => count > 0);
  return shown.map(({ count, unit }) => `${count} ${unit}`).join(' ');
}

/** Parses a positive duration into milliseconds. `option` is used in the error message. */
export function parseDuration(option: string, text: string): number {
  const ms = durationMs(text);
  if (ms > 0) return ms;
  throw new WrongDuration(option, text);
}

export class WrongDuration extends UsageError {
  /** The flag, argument or variable that has the text. */
  readonly option: string;
  readonly text: string;

  constructor(option: string, text: string) {
    super(`${option}: "${text}" is not a duration; write it like 500ms, 10s, 5m, 1h or 30d`);
    this.option = option;
    this.text = text;
  }
}

/** Parses a wait time into milliseconds. Unlike other durations, it may be 0. */
export function parseWait(option: string, text: string): number {
  return text === '0' || durationMs(text) === 0 ? 0 : parseDuration(option, text);
}

export function parseWhole(option: string, text: string, least = 0): number {
  const isWhole = /^(?:\d+|[1-9]\d{0,2}(?:,\d{3})+)$/.test(text);
  const number = isWhole ? Number(text.replaceAll(',', '')) : Number.NaN;
  if (number >= least && number <= Number.MAX_SAFE_INTEGER) return number;
  throw new UsageError(`${option}: "${text}" is not a whole number of at least ${least}`);
}
