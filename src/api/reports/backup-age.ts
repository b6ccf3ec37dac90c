/** Reports the age of the cluster's last good backup, as a status, as metrics and as a warning. */
import type { ReplicaApi } from '../../host/api.ts';
import { LAST_BACKUP_KEY, type LastBackup, lastBackupIn } from '../../kv/last-backup.ts';
import { type Notice, notice } from '../../notices/notice.ts';
import { gauge, type MetricTable, MS_PER_S } from '../metrics/metrics.ts';

export interface BackupStatus {
  readonly time: string;
  readonly ageMs: number;
  readonly everyMs: number;
  readonly overdue: boolean;
}

/** Grace period: a scheduled backup is overdue after two backup intervals plus this long. */
const GRACE_MS = 120_000;
/** A backup that is dated further ahead than this has an unknown age, and counts as overdue. */
const MAX_AHEAD_MS = 120_000;

export class BackupAge {
  readonly #replica: Pick<ReplicaApi, 'store'>;
  #last: LastBackup | undefined;
  #isLoading = false;

  constructor(replica: Pick<ReplicaApi, 'store'>) {
    this.#replica = replica;
  }

  /** The time and age of the last backup; `undefined` until one has been taken. */
  get status(): BackupStatus | undefined {
    this.#refresh();
    if (this.#last === undefined || this.#last.wallMs === 0) return undefined;
    const { everyMs, wallMs } = this.#last;
    const sinceMs = Date.now() - wallMs;
    const ageMs = Math.max(0, sinceMs);
    const overdue = -sinceMs > MAX_AHEAD_MS || (everyMs > 0 && ageMs > 2 * everyMs + GRACE_MS);
    return { time: new Date(wallMs).toISOString(), ageMs, everyMs, overdue };
  }

  get warnings(): readonly Notice[] {
    const { status } = this;
    if (this.#last?.wallMs === 0) return [notice('backup_missing')];
    if (status?.overdue !== true) return [];
    const { ageMs, time } = status;
    return [notice(ageMs === 0 ? 'backup_in_future' : 'backup_overdue', { time })];
  }

  get metrics(): MetricTable {
    return {
      synod_backup_age_seconds: gauge(
        'Age of the last good backup. Absent until one has been taken.',
        () => {
          const { status } = this;
          return status && status.ageMs / MS_PER_S;
        },
      ),
      synod_backup_overdue: gauge(
        '1 if backups have stopped, the last is dated in the future, or a restored cluster has none. Otherwise 0, or absent without a schedule.',
        () => {
          const { status } = this;
          if (this.#last?.wallMs === 0 || status?.overdue === true) return 1;
          return status !== undefined && status.everyMs > 0 ? 0 : undefined;
        },
      ),
    };
  }

  /** Rereads the last backup's time from the store. A cache miss loads it in the background. */
  #refresh(): void {
    const { store } = this.#replica;
    const deferred = store.waiting.writes.get(LAST_BACKUP_KEY);
    if (deferred !== undefined || store.isInMemory(LAST_BACKUP_KEY)) {
      const item = deferred ?? store.item(LAST_BACKUP_KEY);
      if (item !== undefined) this.#last = lastBackupIn(item);
    } else if (!this.#isLoading) {
      this.#isLoading = true;
      store.load([LAST_BACKUP_KEY], () => {
        this.#refresh();
        this.#isLoading = false;
      });
    }
  }
}
