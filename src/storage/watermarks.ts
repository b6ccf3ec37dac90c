/**
 * Classifies free disk space or memory as `ok`, `low` or `full`. To avoid flapping, `low` and
 * `full` clear only once free space is an eighth above their watermark (hysteresis).
 */
import type { CapacityLevel } from '../paxos/messages.ts';

/** Thresholds in free bytes. `hardBytes` must not exceed `softBytes`. */
export interface Watermarks {
  readonly softBytes: number;
  readonly hardBytes: number;
}

/** The capacity level for this many free bytes, given the previous level. */
export function capacityLevelOf(
  capacityBytes: number,
  before: CapacityLevel,
  marks: Watermarks,
): CapacityLevel {
  const { hardBytes, softBytes } = marks;
  if (isBelow(capacityBytes, hardBytes, before === 'full')) return 'full';
  return isBelow(capacityBytes, softBytes, before !== 'ok') ? 'low' : 'ok';
}

function isBelow(capacityBytes: number, watermarkBytes: number, wasBelow: boolean): boolean {
  return (
    capacityBytes < (wasBelow ? watermarkBytes + Math.floor(watermarkBytes / 8) : watermarkBytes)
  );
}
