/** Tracks which log slots the list has cached, and which it still has to fetch. */
import type { LogEntry } from '../../client/routes/maintenance.ts';

export interface LogSlot extends LogEntry {
  /** True once the slot is applied and unchanged between two polls, so it is not refetched. */
  readonly isSettled?: boolean;
}

export interface SlotRange {
  readonly from: number;
  readonly to: number;
}

/** Returns the range of slots that are uncached or may still change; `undefined` if none. */
export function missingRange(
  known: readonly LogSlot[],
  { from, to }: SlotRange,
): SlotRange | undefined {
  const settled = new Set(known.filter(({ isSettled }) => isSettled).map(({ slot }) => slot));
  const wanted = Array.from({ length: Math.max(0, to - from + 1) }, (_, at) => from + at);
  const missing = wanted.filter((slot) => !settled.has(slot));
  const [first, last] = [missing[0], missing.at(-1)];
  return first === undefined || last === undefined ? undefined : { from: first, to: last };
}

/** Merges fetched log slots into the cache. Returns slots `from` to `to`, newest first. */
export function withNews(
  known: readonly LogSlot[],
  news: readonly LogSlot[],
  { from, to }: SlotRange,
): readonly LogSlot[] {
  const bySlot = new Map(known.map((one) => [one.slot, one]));
  for (const one of news) {
    const before = bySlot.get(one.slot);
    bySlot.set(one.slot, { ...one, isSettled: before !== undefined && isUnchanged(before, one) });
  }
  return [...bySlot.values()]
    .filter(({ slot }) => slot >= from && slot <= to)
    .toSorted((a, b) => b.slot - a.slot);
}

function isUnchanged(before: LogSlot, now: LogSlot): boolean {
  const isApplied = before.state === 'applied' && now.state === 'applied';
  return isApplied && before.acceptedBy.length === now.acceptedBy.length;
}
