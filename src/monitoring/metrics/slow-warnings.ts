/** Warnings that the disk or the CPU is too slow. Neither makes a replica unready. */
import { type Notice, notice } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';

export type Resource = 'disk' | 'processor';

/** Total delay within `WINDOW_MS` that raises a warning. The warning clears below half of this. */
export const LOST_MS = 3_000;
export const WINDOW_MS = 30_000;

export function slowWarning(resource: Resource, self: ReplicaId): Notice {
  return notice(`${resource}_slow`, { replica: self });
}

export function isTooSlow(lostMs: number, wasTooSlow: boolean): boolean {
  return lostMs >= (wasTooSlow ? LOST_MS / 2 : LOST_MS);
}
