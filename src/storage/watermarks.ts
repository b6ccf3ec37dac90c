/**
 * How much room a disk or the memory has left, in three levels. Each level ends once the room is an
 * eighth above its watermark, so that a store right at the mark does not flap.
 */
import type { CapacityLevel } from '../paxos/messages.ts';

/** Free bytes. `hardBytes` must not exceed `softBytes`. */
export interface Watermarks {
  readonly softBytes: number;
  readonly hardBytes: number;
}

/** The level for this much room, given the level before. */
export function roomLevelOf(
  roomBytes: number,
  before: CapacityLevel,
  marks: Watermarks,
): CapacityLevel {
  const { hardBytes, softBytes } = marks;
  if (isBelow(roomBytes, hardBytes, before === 'full')) return 'full';
  return isBelow(roomBytes, softBytes, before !== 'ok') ? 'low' : 'ok';
}

function isBelow(roomBytes: number, spanBytes: number, wasBelow: boolean): boolean {
  return roomBytes < (wasBelow ? spanBytes + Math.floor(spanBytes / 8) : spanBytes);
}
