/** Estimates the disk space and memory that a migration needs, and formats them for operators. */
import type { Capacity } from '../../state/state.ts';
import type { LegacySize } from '../state-size.ts';

/** The engine's overhead per key in the index, and per record on disk. */
const INDEX_BYTES = 48;
const RECORD_BYTES = 64;
/** Checkpoints on disk at once: a new one is written before the old one is deleted. */
const CHECKPOINTS = 2;
/** Safety factor for tombstones and for writes during the migration. */
export const MARGIN = 1.25;
const MIN_ITEM_BYTES = 16;
const MIB = 1024 * 1024;

export function needsOf(
  { keyBytes, records: keys, valueBytes }: LegacySize,
  historyBytes: number,
): Capacity {
  const memoryBytes = keyBytes + keys * INDEX_BYTES;
  // Assume that keys and items in the history have the same average size as current ones.
  const itemBytes = Math.max(MIN_ITEM_BYTES, valueBytes / Math.max(1, keys));
  const records = keys + historyBytes / itemBytes;
  const besideItems = records * (RECORD_BYTES + keyBytes / Math.max(1, keys));
  const diskBytes = valueBytes + historyBytes + besideItems + CHECKPOINTS * memoryBytes;
  return times(MARGIN, { diskBytes, memoryBytes });
}

export function times(factor: number, { diskBytes, memoryBytes }: Capacity): Capacity {
  return { diskBytes: Math.ceil(factor * diskBytes), memoryBytes: Math.ceil(factor * memoryBytes) };
}

export function fits(needs: Capacity, room: Capacity): boolean {
  const hasDisk = room.diskBytes > 0 && needs.diskBytes <= room.diskBytes;
  return hasDisk && needs.memoryBytes <= room.memoryBytes;
}

export function needsText({ diskBytes, memoryBytes }: Capacity): string {
  const [disk, memory] = [diskBytes, memoryBytes].map((bytes) => Math.ceil(bytes / MIB) || 1);
  return `about ${disk} MiB of disk space and ${memory} MiB of memory`;
}

export function capacityText({ diskBytes, memoryBytes }: Capacity): string {
  const [disk, memory] = [diskBytes, memoryBytes].map((bytes) => Math.floor(bytes / MIB));
  return `${disk} MiB of disk space to spare and ${memory} MiB of memory for keys`;
}
