/**
 * How much room a disk or the memory has left, in three levels. Each level ends once the room is an
 * eighth above its watermark, so that a store right at the mark does not flap.
 */
import type { RoomLevel } from '../paxos/messages.ts';

/** Free bytes. `hardBytes` must not exceed `softBytes`. */
export interface Watermarks {
  readonly softBytes: number;
  readonly hardBytes: number;
}

/** The level for this much room, given the level before. */
export function roomLevelOf(roomBytes: number, before: RoomLevel, marks: Watermarks): RoomLevel {
  const { hardBytes, softBytes } = marks;
  if (isBelow(roomBytes, hardBytes, before === 'full')) return 'full';
  return isBelow(roomBytes, softBytes, before !== 'ok') ? 'low' : 'ok';
}

function isBelow(roomBytes: number, markBytes: number, wasBelow: boolean): boolean {
  return roomBytes < (wasBelow ? markBytes + Math.floor(markBytes / 8) : markBytes);
}
