const UNITS = {
  1000: ['B', 'kB', 'MB', 'GB', 'TB'],
  1024: ['B', 'KiB', 'MiB', 'GiB', 'TiB'],
} as const;

/** Rounds a byte count for display, such as `12 B` or `1.5 MiB`. */
export function sizeText(bytes: number, base: keyof typeof UNITS = 1024): string {
  const power = UNITS[base].findLastIndex((_, at) => at === 0 || bytes >= base ** at);
  return `${Number((bytes / base ** power).toFixed(1))} ${UNITS[base][power]}`;
}
