/** Asserts invariants F1 to F4 of flusher.ts, so that an invalid manifest is never written. */
import { assert } from '../../runtime/assert.ts';
import type { Manifest } from './manifest.ts';
import { neededBelow, type Segments } from './segments.ts';

export function assertNextManifest(
  before: Manifest,
  manifest: Manifest,
  segments: Pick<Segments, 'all' | 'written'>,
): void {
  const { checkpoint, end, meta } = manifest;
  let previousEnd = 0;
  let replayedBytes = 0;
  for (const { length, liveBytes, offset } of manifest.segments) {
    assert(offset >= previousEnd, 'F1: segments ascend and do not overlap');
    assert(liveBytes >= 0 && liveBytes <= length, 'F1: live bytes fit within their segment');
    previousEnd = offset + length;
    replayedBytes += Math.max(0, previousEnd - Math.max(offset, checkpoint.from));
  }
  assert(
    previousEnd <= end && end <= segments.written,
    'F1: a manifest covers only durable records',
  );

  assert(end >= before.end, 'F2: the end never goes back');
  assert(meta.appliedUpTo >= before.meta.appliedUpTo, 'F2: the slot never goes back');
  assert(meta.revision >= before.meta.revision, 'F2: the revision never goes back');
  assert(meta.oldestRevision >= before.meta.oldestRevision, 'F2: oldestRevision never goes back');
  assert(checkpoint.from >= before.checkpoint.from, 'F2: the checkpoint never goes back');

  assert(replayedBytes === end - checkpoint.from, 'F3: a manifest covers all records to replay');

  const named = new Set(manifest.segments.map(({ offset }) => offset));
  for (const segment of segments.all) {
    if (segment.offset >= end || named.has(segment.offset)) continue;
    assert(segment.liveBytes === 0, 'F4: a dropped segment has no live items');
    assert(neededBelow(segment) <= meta.oldestRevision, 'F4: no history is in a dropped segment');
  }
}
