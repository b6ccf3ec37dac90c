/**
 * The content of pages, taken out of them as byte strings. That is the slow and simple way to
 * change a page, for the rare cases: it is split, merged, or gets another prefix.
 */

export const PAGE_BYTES = 4096;
export const OFFSET_BYTES = 2;
/** From this length on, the length of a key's suffix takes two bytes. */
export const LONG_SUFFIX = 0x80;

export interface Cell {
  /** Tagged (probe.ts). */
  readonly key: string;
  /** Empty in an inner page. */
  readonly entry: string;
}

export function commonLength(a: string, b: string): number {
  const most = Math.min(a.length, b.length);
  let length = 0;
  while (length < most && a.charCodeAt(length) === b.charCodeAt(length)) length += 1;
  return length;
}

/** What all keys of these sorted cells begin with. */
export function prefixOf(cells: readonly Cell[]): string {
  const first = cells[0]?.key ?? '';
  return first.slice(0, commonLength(first, cells.at(-1)?.key ?? ''));
}

/** The shortest key that is above `below` and not above `above`. */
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
 * Where to cut the cells of a page that one cell has made too full: as near to `wanted` as lets
 * both parts fit. There is such a place, because a page has room for two of the largest cells, and
 * because a key that shortens the prefix is the first or the last.
 */
export function cutOf(cells: readonly Cell[], wanted: number): number {
  let cut = Math.max(1, Math.min(wanted, cells.length - 1));
  while (!fitInPage(cells.slice(0, cut))) cut -= 1;
  while (!fitInPage(cells.slice(cut))) cut += 1;
  return cut;
}
