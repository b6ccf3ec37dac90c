/** Parses and formats sizes in bytes, such as `100MiB`. */
import { sizeText } from '../runtime/size-text.ts';
import { UsageError } from '../process/exit-status.ts';

const SIZE = /^(\d+) ?B?$|^(\d+(?:\.\d+)?) ?([KMGT])(B|iB?)$/i;
const POWERS = ' KMGT';

/** `MB` is decimal, and `MiB` or `Mi` binary. A bare `M` is refused, since tools disagree on it. */
export function parseSize(option: string, text: string): number {
  const [, plain, number = plain, power = ' ', unit = ''] = SIZE.exec(text) ?? [];
  const base = /i/i.test(unit) ? 1024 : 1000;
  const bytes = Math.round(Number(number) * base ** POWERS.indexOf(power.toUpperCase()));
  if (Number.isSafeInteger(bytes)) return bytes;
  throw new UsageError(`${option}: "${text}" is not a size; write it like 4096, 500kB or 100MiB`);
}

/** Rounds a size, in the kind of unit in which `limit` was probably given. */
export function limitText(bytes: number, limit = bytes): string {
  return sizeText(bytes, limit % 1000 === 0 && limit % 2 ** 20 !== 0 ? 1000 : 1024);
}
