/** Turns the marks of faults into time spans. */
import type { FaultMark } from '../run-record.ts';
import type { FaultSpan } from './page/payload.ts';

/** Sorted by start time. A fault without an end mark lasted until the end of the run. */
export function faultSpans(marks: readonly FaultMark[]): readonly FaultSpan[] {
  const ends = new Map(
    marks.filter(({ type }) => type === 'end').map((mark) => [mark.id, mark] as const),
  );
  return marks
    .filter(({ type }) => type !== 'end')
    .map(({ type, id, time, fault, text, replicas }) => ({
      fault,
      text,
      replicas,
      beginUs: time,
      endUs: type === 'once' ? time : (ends.get(id)?.time ?? null),
    }))
    .toSorted((a, b) => a.beginUs - b.beginUs);
}
