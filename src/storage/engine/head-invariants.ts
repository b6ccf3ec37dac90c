/** Asserts F1 to F4 of flusher.ts, so that a bug ends the process before it reaches the disk. */
import { assert } from '../../paxos/assert.ts';
import type { Head } from './head.ts';
import { neededBelow, type Segments } from './segments.ts';

export function assertNextHead(
  before: Head,
  head: Head,
  segments: Pick<Segments, 'all' | 'written'>,
): void {
  const { checkpoint, end, meta } = head;
  let offset = 0;
  let replayedBytes = 0;
  for (const { length, liveBytes, place } of head.segments) {
    assert(place >= offset, 'F1: segments ascend and do not overlap');
    assert(liveBytes >= 0 && liveBytes <= length, 'F1: live bytes are a part of their segment');
    offset = place + length;
    replayedBytes += Math.max(0, offset - Math.max(place, checkpoint.from));
  }
  assert(offset <= end && end <= segments.written, 'F1: a head names only durable records');

  assert(end >= before.end, 'F2: the end never goes back');
  assert(meta.appliedUpTo >= before.meta.appliedUpTo, 'F2: the slot never goes back');
  assert(meta.revision >= before.meta.revision, 'F2: the revision never goes back');
  assert(meta.oldestRevision >= before.meta.oldestRevision, 'F2: history never comes back');
  assert(checkpoint.from >= before.checkpoint.from, 'F2: the checkpoint never goes back');

  assert(replayedBytes === end - checkpoint.from, 'F3: a head names all that a start replays');

  const named = new Set(head.segments.map(({ place }) => place));
  for (const segment of segments.all) {
    if (segment.place >= end || named.has(segment.place)) continue;
    assert(segment.liveBytes === 0, 'F4: nothing lives in a dropped segment');
    assert(neededBelow(segment) <= meta.oldestRevision, 'F4: no history is in a dropped segment');
  }
}
