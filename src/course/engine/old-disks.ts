/**
 * Lets replicas notice an old copy of their disk, as `src/repair/lost-writes.ts` does in the
 * server: every message carries two counts of writes, and the server's rule compares them.
 */
import { hasLostWrites } from '../../repair/rejoin-rules.ts';
import type { Disk } from './replica-disk.ts';

export interface WriteCounts {
  /** The sender's own writes. */
  readonly sequence: number;
  /** The receiver's writes, as far as the sender knows. */
  readonly witnessed: number;
}

/** The disk has `have` writes, but a peer knows of `need`. */
export interface Loss {
  readonly have: number;
  readonly need: number;
}

export function countsFor({ peerWrites, writes }: Disk, to: string): WriteCounts {
  return { sequence: writes, witnessed: peerWrites.get(to) ?? 0 };
}

export function withPeerCount(disk: Disk, from: string, { sequence }: WriteCounts): Disk {
  if (sequence <= (disk.peerWrites.get(from) ?? 0)) return disk;
  return { ...disk, peerWrites: new Map(disk.peerWrites).set(from, sequence) };
}

/** The loss that a message reveals, unless the replica is a suspect already. */
export function lossOf({ isSuspect, writes }: Disk, { witnessed }: WriteCounts): Loss | undefined {
  if (isSuspect || !hasLostWrites(writes, witnessed)) return undefined;
  return { have: writes, need: witnessed };
}
