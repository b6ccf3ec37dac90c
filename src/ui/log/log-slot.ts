/** The slots of the log that the list has read, and those that it still needs. */
import type { LogEntry } from '../../client/routes/maintenance.ts';

export interface LogSlot extends LogEntry {
  /** It was applied, and has not changed between two responses. */
  readonly isSettled?: boolean;
}

export interface SlotRange {
  readonly from: number;
  readonly to: number;
}

/** What to ask for, so that everything wanted is known and up to date; `undefined` for nothing. */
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

/** The wanted slots, the newest first. */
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
