/**
 * A delete needs disk space before it frees any: one tombstone for each key. A chosen command cannot
 * be refused, so the leader refuses a range delete that could fill a disk. Small deletes always pass,
 * and `synod del` falls back to them.
 */
import { type KeyRange, rangeOfPrefix } from '../../kv/key-range.ts';
import type { Operation } from '../../kv/operation.ts';
import type { Action } from '../../kv/transactions/transaction.ts';
import type { State } from '../../storage/state/state.ts';
import type { DiskSpace } from '../ports.ts';

const ALWAYS_ACCEPTED_BYTES = 2 * 1024 * 1024;
/** Fraction of free space that tombstones may use. The rest covers GC and estimation error. */
const USABLE_SHARE = 2 / 3;

export function outgrowsDisk(
  operation: Operation,
  { memoryBytes, reclaimer }: Pick<State, 'memoryBytes' | 'reclaimer'>,
  { freeBytes, headroomBytes }: Pick<DiskSpace, 'freeBytes' | 'headroomBytes'>,
  isAnyDiskFull: boolean,
): boolean {
  const bytes = deletedBytes(operation, (range) => reclaimer.tombstoneBytes(range));
  // Peers do not report their free bytes, so estimate them for a disk reported as `full`.
  const leftBytes = Math.min(freeBytes, isAnyDiskFull ? headroomBytes + memoryBytes : Infinity);
  return bytes > Math.max(ALWAYS_ACCEPTED_BYTES, USABLE_SHARE * leftBytes);
}

/** Estimated tombstone bytes of range deletes. A transaction counts its larger branch. */
function deletedBytes(step: Operation | Action, bytesOf: (range: KeyRange) => number): number {
  if (step.type === 'deleteKeys') return bytesOf({ start: step.start, end: step.end });
  if (step.type === 'deleteRange' || step.type === 'deletePrefix')
    return bytesOf(rangeOfPrefix(step.prefix));
  if (step.type !== 'transaction') return 0;
  const sum = (actions: readonly Action[] = []): number =>
    actions.reduce((bytes, action) => bytes + deletedBytes(action, bytesOf), 0);
  return Math.max(sum(step.whenMet), sum(step.otherwise));
}
