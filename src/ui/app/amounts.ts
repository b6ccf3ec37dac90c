/**
 * Parses counts, sizes and durations as the web UI prints them, in either language. A comma only
 * groups thousands, and a fraction has at most two digits: `1,5` and `1.500` mean different numbers
 * in different countries, so they are refused. Each parser returns `undefined` for such a text.
 */
import { durationMs } from '../../client/duration.ts';

export const SIZE_UNITS = { B: 1, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30, TiB: 2 ** 40 } as const;
/** The web UI does not print these, but the CLI does. */
export const DECIMAL_UNITS = { kB: 1e3, MB: 1e6, GB: 1e9, TB: 1e12 } as const;

const WHOLE = String.raw`(?:[1-9]\d{0,2}(?:,\d{3})+|\d+)`;
const DECIMAL = String.raw`${WHOLE}(?:\.\d{1,2})?`;
const COUNT = new RegExp(`^${WHOLE}$`);
const SIZE = new RegExp(`^(${DECIMAL}) *([a-z]*)$`, 'i');
const DURATION_PART = new RegExp(String.raw`(${DECIMAL}) *(\p{L}+) *`, 'guy');

/** The names of each unit, from the largest. The first name is the API's. */
const DURATION_UNITS = [
  ['d', 'day', 'days', '天'],
  ['h', '小时'],
  ['m', 'min', '分钟'],
  ['s', '秒'],
  ['ms', '毫秒'],
].map((names) => ({ names, ms: durationMs(`1${names[0]}`) }));

/** Chinese input methods type full-width digits, commas and spaces. */
function plain(text: string): string {
  return text.normalize('NFKC').trim();
}

function numberOf(digits: string): number {
  return Number(digits.replaceAll(',', ''));
}

function ifSafe(value: number): number | undefined {
  return Number.isSafeInteger(value) ? value : undefined;
}

/** Parses a whole number, such as `10000` or `10,000`. */
export function parseCount(text: string): number | undefined {
  return COUNT.test(plain(text)) ? ifSafe(numberOf(plain(text))) : undefined;
}

/** The bytes of the unit that a size names, if it names one. */
export function unitIn(text: string): number | undefined {
  const name = SIZE.exec(plain(text))?.[2]?.toLowerCase();
  const units = Object.entries({ ...SIZE_UNITS, ...DECIMAL_UNITS });
  return units.find(([one]) => one.toLowerCase() === name)?.[1];
}

/** Parses a size, such as `1.5 MiB`, to the nearest byte. A bare number counts `bareUnit`. */
export function parseSize(text: string, bareUnit = 1): number | undefined {
  const [, digits, name] = SIZE.exec(plain(text)) ?? [];
  const unit = name === '' ? bareUnit : unitIn(text);
  if (digits === undefined || unit === undefined) return undefined;
  return ifSafe(unit === 1 ? numberOf(digits) : Math.round(numberOf(digits) * unit));
}

/** Parses a duration, such as `30s`, `2 h 5 min` or `12 天`. Its units must get smaller. */
export function parseDurationMs(text: string): number | undefined {
  let [total, length, larger] = [0, 0, Infinity];
  for (const [part, digits = '', name = ''] of plain(text).matchAll(DURATION_PART)) {
    const unit = DURATION_UNITS.find(({ names }) => names.includes(name))?.ms;
    if (unit === undefined || unit >= larger) return undefined;
    total += unit === 1 ? numberOf(digits) : Math.round(numberOf(digits) * unit);
    [length, larger] = [length + part.length, unit];
  }
  return length > 0 && length === plain(text).length ? ifSafe(total) : undefined;
}

/** A duration as the API takes it: a whole number and one unit. */
export function apiDuration(text: string): string | undefined {
  const ms = parseDurationMs(text);
  if (ms === undefined || ms === 0) return undefined;
  const unit = DURATION_UNITS.find((one) => ms % one.ms === 0);
  return unit && `${ms / unit.ms}${unit.names[0]}`;
}

/** Parses a limit with `parse`. No text, or a table's word for it, is no limit: `null`. */
export function parseLimit(
  text: string,
  parse: (text: string) => number | undefined,
): number | null | undefined {
  return ['', 'no limit', '不限'].includes(plain(text)) ? null : parse(text);
}
