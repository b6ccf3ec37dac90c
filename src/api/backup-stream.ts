/** Streams a backup to an HTTP or etcd client, with backpressure. */
import type { ReplicaApi } from '../host/api.ts';
import type { Backup } from '../replica/state/backup.ts';
import type { NotDoneReason } from '../replica/outcomes.ts';
import type { Capacity } from './admission/capacity.ts';
import type { ApiLimits } from './limits.ts';

export interface BackupSink {
  /** Whether to send the backup to this client. Checked once the backup is ready. */
  accepts(): boolean;
  refuse(reason: NotDoneReason): void;
  /** Called before the first chunk. The sink must call `stop` when its client is done or gone. */
  begin(backup: Pick<Backup, 'clusterId' | 'slot'>, stop: () => void): void;
  /** Sends a chunk of the backup. For backpressure, calls `next` only when it can take another. */
  write(piece: Uint8Array, next: () => void): void;
  /** Ends the stream. After an error, the client must not mistake its data for a whole backup. */
  end(error?: Error): void;
}

interface BackupSource {
  readonly capacity: Capacity;
  readonly limits: Pick<ApiLimits, 'backups' | 'requestMs'>;
  readonly replica: ReplicaApi;
}

/** Streams a backup to `sink`. Returns false, and does nothing, if too many are in progress. */
export function streamBackup(
  { capacity, limits, replica }: BackupSource,
  sink: BackupSink,
): boolean {
  if (capacity.backups >= limits.backups) return false;
  capacity.backups += 1;
  const release = (): void => void (capacity.backups -= 1);
  replica.backup({ deadlineMs: limits.requestMs }, (outcome) => {
    if (outcome.type === 'backup') return stream(outcome.backup, sink, release);
    release();
    sink.refuse(outcome.reason);
  });
  return true;
}

function stream(backup: Backup, sink: BackupSink, release: () => void): void {
  let isReading = false;
  let isOver = false;
  const stop = (): void => {
    if (isOver) return;
    isOver = true;
    release();
    // If a read is in progress, its callback closes the backup instead.
    if (!isReading) backup.close();
  };
  const next = (): void => {
    if (isOver) return;
    isReading = true;
    backup.next((error, piece) => {
      isReading = false;
      if (isOver) backup.close();
      else if (error !== undefined || piece === undefined) sink.end(error);
      else sink.write(piece, next);
    });
  };
  if (!sink.accepts()) return stop();
  sink.begin(backup, stop);
  next();
}
