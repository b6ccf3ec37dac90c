/** Warnings that the disk or the CPU is too slow. Neither makes a replica unready. */
import type { ReplicaId } from '../../paxos/ballot.ts';

export type Resource = 'disk' | 'processor';

/** Total delay within `WINDOW_MS` that raises a warning. The warning clears below half of this. */
export const LOST_MS = 3_000;
export const WINDOW_MS = 30_000;

/** The warning for a slow disk or CPU. Web UIs of all versions match its first words. */
export function slowWarning(resource: Resource, self: ReplicaId): string {
  return resource === 'disk'
    ? `the disk of replica ${self} is too slow: syncs of its log take 100 ms or more, and ` +
        'writes wait for them. Give it a faster disk, or move other programs off this one'
    : `the processor of replica ${self} is too slow: the process stalls for 100 ms or more at a ` +
        'time. Give it more CPU time or fewer requests, and check that its machine does not swap';
}

export function isTooSlow(lostMs: number, wasTooSlow: boolean): boolean {
  return lostMs >= (wasTooSlow ? LOST_MS / 2 : LOST_MS);
}
