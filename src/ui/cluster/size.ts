const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
const STEP = 1024;

/** Formats a byte count, such as `12 B` or `1.5 MiB`. */
export function sizeText(bytes: number): string {
  const power = Math.max(
    0,
    UNITS.findLastIndex((_, at) => bytes >= STEP ** at),
  );
  const amount = (bytes / STEP ** power).toLocaleString('en', { maximumFractionDigits: 1 });
  return `${amount} ${UNITS[power]}`;
}
