/**
 * Assigns in-flight messages to parallel tracks beside their sender's lane. Messages that one event
 * sent in the same direction share a track, which shows their common cause.
 */
import type { Drawing } from './drawing.ts';

interface Bundle {
  readonly from: string;
  readonly sentAt: number;
  readonly isToTheRight: boolean;
  lastRow: number;
  track: number;
}

/** Assigns each message's arrow a vertical track beside its sender's lane. Track 0 is nearest. */
export function tracksOf({ events, lanes }: Drawing): readonly number[] {
  const order = new Map(lanes.map(({ name }, index) => [name, index]));
  const bundles = new Map<string, Bundle>();
  const keys = events.map(({ from, on, sentAt }, row) => {
    if (from === undefined || sentAt === undefined) return '';
    const isToTheRight = (order.get(on) ?? 0) > (order.get(from) ?? 0);
    const key = `${from} ${sentAt} ${isToTheRight}`;
    const bundle = bundles.get(key);
    if (bundle === undefined) {
      bundles.set(key, { from, sentAt, isToTheRight, lastRow: row, track: 0 });
    } else {
      bundle.lastRow = row;
    }
    return key;
  });
  giveTracks([...bundles.values()].toSorted((a, b) => a.sentAt - b.sentAt));
  return keys.map((key) => bundles.get(key)?.track ?? 0);
}

function giveTracks(bundles: readonly Bundle[]): void {
  /** For each side of each lane, the first row at which each arrow track can be reused. */
  const sides = new Map<string, number[]>();
  for (const bundle of bundles) {
    const side = `${bundle.from} ${bundle.isToTheRight}`;
    const freeFrom = sides.get(side) ?? [];
    sides.set(side, freeFrom);
    const free = freeFrom.findIndex((row) => row <= bundle.sentAt);
    bundle.track = free < 0 ? freeFrom.length : free;
    freeFrom[bundle.track] = bundle.lastRow;
  }
}
