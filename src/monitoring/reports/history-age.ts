/** Reports how far back undo reaches, and warns if a limit has made that much less than promised. */
import { type Notice, notice } from '../../notices/notice.ts';
import type { EarlyCut, StoreReader } from '../../storage/state/state.ts';
import { gauge, type MetricTable, MS_PER_S } from '../metrics/metrics.ts';

interface Source {
  readonly store:
    | Pick<StoreReader, 'timeline' | 'oldestRevision' | 'compactedRevision'>
    | undefined;
}

/** The warning has no age, because it is logged whenever its text changes. */
export function historyWarnings(replica: Source): readonly Notice[] {
  const cause = currentCut(replica)?.cause;
  if (cause === undefined) return [];
  return cause === 'disk' || cause === 'memory'
    ? [notice(`history_lacks_${cause}`)]
    : [notice('history_limited', { setting: `limits.${cause}` })];
}

export function historyMetrics(replica: Source): MetricTable {
  return {
    synod_history_age_seconds: gauge(
      'Age of the oldest change that can be undone; 0 if there is none, or it has no time.',
      () => {
        const { store } = replica;
        const wallMs = store?.timeline.wallMsOf(store.oldestRevision + 1) ?? Infinity;
        return Math.max(0, Date.now() - wallMs) / MS_PER_S;
      },
    ),
    synod_history_cut_short: gauge(
      '1 while a limit, and not a compaction, has cut the history to less than half of historyMs.',
      () => Number(currentCut(replica) !== undefined),
    ),
  };
}

function currentCut({ store }: Source): EarlyCut | undefined {
  const cut = store?.timeline.earlyCut;
  const isOver =
    store && cut && (cut.revision <= store.compactedRevision || cut.untilWallMs <= Date.now());
  return isOver ? undefined : cut;
}
