/** Spans of time, and how the visible one moves within the whole run. */
export interface Span {
  readonly fromUs: number;
  readonly toUs: number;
}

export const SHORTEST_US = 50;

/** Stays within the run, and long enough to distinguish operations. */
export function centered(whole: Span, middleUs: number, wantedUs: number): Span {
  const lengthUs = Math.min(Math.max(wantedUs, SHORTEST_US), whole.toUs);
  const fromUs = Math.min(Math.max(middleUs - lengthUs / 2, 0), whole.toUs - lengthUs);
  return { fromUs, toUs: fromUs + lengthUs };
}

/** The time `aroundUs` keeps its position. A `factor` above 1 shows more. */
export function zoomed(whole: Span, span: Span, factor: number, aroundUs: number): Span {
  const lengthUs = span.toUs - span.fromUs;
  const possible = Math.min(Math.max(factor, SHORTEST_US / lengthUs), whole.toUs / lengthUs);
  const middleUs = aroundUs + (span.fromUs + lengthUs / 2 - aroundUs) * possible;
  return centered(whole, middleUs, lengthUs * factor);
}
