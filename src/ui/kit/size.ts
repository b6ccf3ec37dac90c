import { SIZE_UNITS } from '../app/amounts.ts';

/** Formats a byte count, such as `12 B` or `1.5 MiB`. */
export function sizeText(bytes: number): string {
  const [name, unit] = Object.entries(SIZE_UNITS).findLast(([, one]) => bytes >= one) ?? ['B', 1];
  return `${(bytes / unit).toLocaleString('en', { maximumFractionDigits: 1 })} ${name}`;
}
