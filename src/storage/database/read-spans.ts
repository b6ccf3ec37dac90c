/**
 * Joins ranges that are close to each other in a file. Handing a read to one of libuv's threads
 * costs about as much as copying 100 KiB, so it is cheaper to read the bytes between them too.
 */
import type { FileRange } from './files.ts';

const MAX_GAP_BYTES = 32 * 1024;
/** Maximum size of a coalesced read. A single range may exceed it. */
const MAX_SPAN_BYTES = 1024 * 1024;

/** Nearby file ranges, coalesced into one read system call. */
export interface Span extends FileRange {
  readonly members: readonly Member[];
}

interface Member {
  readonly range: FileRange;
  /** The range's index in the caller's list. */
  readonly index: number;
}

export function spansOf(ranges: readonly FileRange[]): Span[] {
  const spans: { name: string; position: number; length: number; members: Member[] }[] = [];
  for (const member of ranges.map((range, index) => ({ range, index })).toSorted(byPlace)) {
    const { name, position, length } = member.range;
    const last = spans.at(-1);
    if (last === undefined || !canJoin(last, member.range)) {
      spans.push({ name, position, length, members: [member] });
      continue;
    }
    last.length = Math.max(last.length, position + length - last.position);
    last.members.push(member);
  }
  return spans;
}

/** Splits a coalesced read into the requested ranges, copying so that none pins its buffer. */
export function distribute(span: Span, bytes: Buffer, parts: Buffer[]): void {
  for (const { range, index } of span.members) {
    const start = range.position - span.position;
    const isAlone = span.members.length === 1;
    parts[index] = isAlone ? bytes : Buffer.from(bytes.subarray(start, start + range.length));
  }
}

function canJoin(span: FileRange, next: FileRange): boolean {
  return (
    span.name === next.name &&
    next.position - (span.position + span.length) <= MAX_GAP_BYTES &&
    next.position + next.length - span.position <= MAX_SPAN_BYTES
  );
}

function byPlace({ range: one }: Member, { range: other }: Member): number {
  if (one.name === other.name) return one.position - other.position;
  return one.name < other.name ? -1 : 1;
}
