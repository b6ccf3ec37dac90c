/**
 * Page contents decoded into byte strings. This is the slow, simple way to change a page, used for
 * the rare cases: splits, merges and prefix changes.
 */

export const PAGE_BYTES = 4096;
export const OFFSET_BYTES = 2;
/** Key suffixes of at least this length need a two-byte length field. */
export const LONG_SUFFIX = 0x80;

export interface Cell {
  /** The full key, with its client/system tag byte (probe.ts). */
  readonly key: string;
  /** The encoded index entry. Empty in an inner page. */
  readonly entry: string;
}

export function commonLength(a: string, b: string): number {
  const most = Math.min(a.length, b.length);
  let length = 0;
  while (length < most && a.charCodeAt(length) === b.charCodeAt(length)) length += 1;
  return length;
}

/** The common key prefix of these sorted cells. */
export function prefixOf(cells: readonly Cell[]): string {
  const first = cells[0]?.key ?? '';
  return first.slice(0, commonLength(first, cells.at(-1)?.key ?? ''));
}

/** Returns the shortest separator key such that `below` < separator <= `above`. */
export function separatorOf(below: string, above: string): string {
  return above.slice(0, commonLength(below, above) + 1);
}

export function lengthBytes(suffixLength: number): number {
  return suffixLength < LONG_SUFFIX ? 1 : 2;
}

export function fitInPage(cells: readonly Cell[]): boolean {
  const prefixLength = prefixOf(cells).length;
  let bytes = prefixLength + OFFSET_BYTES;
  for (const { entry, key } of cells) {
    const suffixLength = key.length - prefixLength;
    bytes += OFFSET_BYTES + lengthBytes(suffixLength) + suffixLength + entry.length;
  }
  return bytes <= PAGE_BYTES;
}

/**
 * Picks the split point of a page that overflowed by one cell: the closest to `wanted` at which
 * both halves fit. Such a point always exists: any two cells fit in a page, and a new key that
 * shortens the common prefix (enlarging every cell) sorts first or last, so it can be split off.
 */
export function cutOf(cells: readonly Cell[], wanted: number): number {
  let cut = Math.max(1, Math.min(wanted, cells.length - 1));
  while (!fitInPage(cells.slice(0, cut))) cut -= 1;
  while (!fitInPage(cells.slice(cut))) cut += 1;
  return cut;
}
