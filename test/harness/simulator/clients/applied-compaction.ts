/** I29: what a replica must no longer serve, according to the model. */
import type { Host } from '../../../../src/host/host.ts';
import type { ChosenLog } from '../ghost/chosen-log.ts';

/** The revision of the last compaction among the slots that the replica has applied, or 0. */
export function appliedCompaction(log: ChosenLog, host: Host | undefined): number {
  return log.resultOf(host?.replica?.store.appliedUpTo ?? 0)?.compactedRevision ?? 0;
}
