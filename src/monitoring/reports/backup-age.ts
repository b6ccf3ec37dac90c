/** Reports the age of the cluster's backups, as a status, as metrics and as warnings. */
import type { ReplicaApi } from '../../host/api.ts';
import {
  type Destination,
  DESTINATIONS_KEY,
  destinationsIn,
  isLastOf,
  LAST_BACKUP_KEY,
  type LastBackup,
  lastBackupIn,
} from '../../kv/last-backup.ts';
import { type Notice, notice } from '../../notices/notice.ts';
import { gauge, labelled, type MetricTable, MS_PER_S } from '../metrics/metrics.ts';

export interface BackupStatus {
  readonly time: string;
  readonly ageMs: number;
  readonly everyMs: number;
  readonly overdue: boolean;
}

interface DestinationStatus extends BackupStatus {
  readonly name: string;
  readonly hasBackup: boolean;
}

/** Grace period: a scheduled backup is overdue after two backup intervals plus this long. */
const GRACE_MS = 120_000;
/** A schedule begins with a backup, so its first one is not awaited for two long intervals. */
const FIRST_BACKUP_MS = 3_600_000;
/** A backup that is dated further ahead than this has an unknown age, and counts as overdue. */
const MAX_AHEAD_MS = 120_000;
const KEYS = [LAST_BACKUP_KEY, DESTINATIONS_KEY];
const BY_DESTINATION = { type: 'gauge', label: 'destination' } as const;

export class BackupAge {
  readonly #replica: Pick<ReplicaApi, 'store'>;
  readonly #wallMs: () => number;
  #last: LastBackup | undefined;
  #destinations: readonly Destination[] = [];
  #isLoading = false;

  constructor(replica: Pick<ReplicaApi, 'store'>, wallMs = (): number => Date.now()) {
    this.#replica = replica;
    this.#wallMs = wallMs;
  }

  /** The time and age of the last backup; `undefined` until one has been taken. */
  get status(): BackupStatus | undefined {
    this.#refresh();
    if (this.#last === undefined || this.#last.wallMs === 0) return undefined;
    return statusOf(this.#destinationOfLast ?? this.#last, this.#wallMs());
  }

  get destinations(): readonly DestinationStatus[] {
    this.#refresh();
    return this.#destinations
      .toSorted((a, b) => (a.name < b.name ? -1 : 1))
      .map((one) => ({
        name: Buffer.from(one.name, 'latin1').toString(),
        hasBackup: one.isGood,
        ...statusOf(one, this.#wallMs(), one.isGood ? Infinity : FIRST_BACKUP_MS),
      }));
  }

  get warnings(): readonly Notice[] {
    const { destinations, status } = this;
    const warnings = destinations.filter(({ overdue }) => overdue).map(warningAbout);
    if (this.#last?.wallMs === 0) return [notice('backup_missing'), ...warnings];
    if (status?.overdue !== true || this.#destinationOfLast !== undefined) return warnings;
    const { ageMs, time } = status;
    return [notice(ageMs === 0 ? 'backup_in_future' : 'backup_overdue', { time }), ...warnings];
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
        '1 if backups to any destination have stopped, the last is dated in the future, or a restored cluster has none. Otherwise 0, or absent without a schedule.',
        () => {
          if (this.warnings.length > 0) return 1;
          const isScheduled =
            (this.#last?.everyMs ?? 0) > 0 || this.#destinations.some(({ isGood }) => isGood);
          return isScheduled ? 0 : undefined;
        },
      ),
    };
  }

  /** These name destinations, so an open probe port must not show them. */
  get destinationMetrics(): MetricTable {
    return {
      synod_backup_destination_age_seconds: labelled(
        BY_DESTINATION,
        'Age of the last good backup at a scheduled destination. Absent until it has one.',
        () =>
          this.destinations
            .filter(({ hasBackup }) => hasBackup)
            .map(({ ageMs, name }) => [name, ageMs / MS_PER_S]),
      ),
      synod_backup_destination_overdue: labelled(
        BY_DESTINATION,
        '1 if the backups to a scheduled destination have stopped or never worked, otherwise 0.',
        () => this.destinations.map(({ name, overdue }) => [name, Number(overdue)]),
      ),
    };
  }

  get #destinationOfLast(): Destination | undefined {
    const last = this.#last;
    return last && this.#destinations.find((one) => isLastOf(one, last));
  }

  /** Rereads the records from the store. A cache miss loads them in the background. */
  #refresh(): void {
    const { store } = this.#replica;
    if (store === undefined) return;
    const deferred = store.waiting.writes;
    if (KEYS.every((key) => deferred.has(key) || store.isInMemory(key))) {
      const [last, destinations] = KEYS.map((key) => deferred.get(key) ?? store.item(key));
      // A replica that fetches a new state has neither for a while.
      if (last === undefined && destinations === undefined) return;
      this.#last = last && lastBackupIn(last);
      this.#destinations = destinationsIn(destinations);
    } else if (!this.#isLoading) {
      this.#isLoading = true;
      store.load(KEYS, () => {
        this.#refresh();
        this.#isLoading = false;
      });
    }
  }
}

function statusOf(
  { everyMs, wallMs }: LastBackup,
  nowMs: number,
  atMostMs = Infinity,
): BackupStatus {
  const sinceMs = nowMs - wallMs;
  const ageMs = Math.max(0, sinceMs);
  const isLate = everyMs > 0 && ageMs > Math.min(2 * everyMs, atMostMs) + GRACE_MS;
  const overdue = isLate || -sinceMs > MAX_AHEAD_MS;
  return { time: new Date(wallMs).toISOString(), ageMs, everyMs, overdue };
}

function warningAbout({ ageMs, hasBackup, name, time }: DestinationStatus): Notice {
  const values = { destination: name, time };
  if (!hasBackup) return notice('destination_failing', values);
  return notice(ageMs === 0 ? 'destination_in_future' : 'destination_overdue', values);
}
