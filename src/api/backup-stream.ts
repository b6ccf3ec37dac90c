/** Reads a backup for a client of either port, as fast as that client takes it. */
import type { Backup, ReplicaApi } from '../host/api.ts';
import type { NotDoneReason } from '../replica/outcomes.ts';
import type { Capacity } from './capacity.ts';
import type { ApiLimits } from './limits.ts';

export interface BackupSink {
  /** Whether the client is still to be served, once the backup is ready. */
  accepts(): boolean;
  refuse(reason: NotDoneReason): void;
  /** Before the first piece. It must call `stop` when its client has everything, or has gone. */
  begin(backup: Pick<Backup, 'clusterId' | 'slot'>, stop: () => void): void;
  /** Calls `next` when there is room for another piece. */
  write(piece: Uint8Array, next: () => void): void;
  /** With an error, the client must not take what it has for a whole backup. */
  end(error?: Error): void;
}

interface BackupSource {
  readonly capacity: Capacity;
  readonly limits: Pick<ApiLimits, 'backups' | 'requestMs'>;
  readonly replica: ReplicaApi;
}

/** Returns false, and does nothing, if too many backups are being read. */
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
    // A read in progress still needs the backup.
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
