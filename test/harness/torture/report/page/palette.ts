/**
 * The colours of the style sheet and the charts, light and dark. Nothing is shown by colour alone:
 * each outcome has its own shape, and each series its own dashes.
 */
export type Shades = readonly [light: string, dark: string];

export const PALETTE = {
  page: ['#f4f5f7', '#0d1117'],
  card: ['#ffffff', '#151b23'],
  text: ['#1b1f24', '#e6edf3'],
  muted: ['#57606a', '#9aa7b4'],
  line: ['#d0d7de', '#343d48'],
  grid: ['#e6e9ed', '#222a33'],
  accent: ['#0b5cad', '#6cb2ff'],
  overlay: ['#0b5cad1f', '#6cb2ff29'],
  passed: ['#18713a', '#4cc38a'],
  finding: ['#c21d2b', '#ff7b72'],
  doubtful: ['#8a5300', '#e0b25a'],
  ok: ['#3a7fc4', '#5aa2ea'],
  failed: ['#a92c86', '#f07ac8'],
  unknown: ['#c05a06', '#f09a3c'],
  /** Behind everything that happened during a fault. */
  fault: ['#9e761421', '#f0c86e1c'],
  faultEdge: ['#9e761473', '#f0c86e66'],
  faultBar: ['#8a6410', '#d2ab52'],
  /** Text on one of the strong colours. */
  onColour: ['#ffffff', '#0d1117'],
} as const satisfies Record<string, Shades>;

export interface LineStyle {
  readonly shades: Shades;
  readonly dash: number[];
}

/** For calls and replicas. */
export const LINES: readonly LineStyle[] = [
  { shades: ['#1f6fb5', '#5aa7f0'], dash: [] },
  { shades: ['#b8500a', '#f09a3c'], dash: [6, 3] },
  { shades: ['#18713a', '#4cc38a'], dash: [2, 2] },
  { shades: ['#7b3fe4', '#b794f6'], dash: [9, 3, 2, 3] },
  { shades: ['#a92c86', '#f07ac8'], dash: [12, 4] },
  { shades: ['#7a5a00', '#d9b44a'], dash: [4, 4] },
  { shades: ['#0e7480', '#3fc6d0'], dash: [1, 3] },
  { shades: ['#5b6470', '#a8b3bf'], dash: [9, 2, 2, 2, 2, 2] },
];

/** Grey for the index -1 of something unknown. */
export function lineStyle(index: number): LineStyle {
  return LINES[index % LINES.length] ?? { shades: PALETTE.muted, dash: [] };
}
