/**
 * Storage errors. None is ever retried: the process exits with the message, or the replica restarts
 * without the damaged data (host/lifecycle.ts), or once there is room (server/waiting-server.ts).
 */
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { Incarnation } from '../../paxos/membership.ts';

export class StorageError extends Error {
  override readonly name: string = 'StorageError';
}

/** A backup or archive has a format that only a later version of Synod knows. */
export class NewerFormatError extends StorageError {
  override readonly name = 'NewerFormatError';

  constructor(what: string) {
    super(`${what} was written by a newer version of Synod: upgrade Synod on this machine`);
  }
}

/**
 * A write failed because the disk is full, and was never acknowledged as durable. This is the only
 * write failure after which the log can safely be reopened.
 */
export class DiskFullError extends StorageError {
  override readonly name = 'DiskFullError';
}

/** As worded by LevelDB with glibc, musl or macOS, and by Node, which has no name for EDQUOT before 22. */
const FULL_TEXT = /no space left on device|quota exceeded|EDQUOT|system error -122\b/i;

/** Goes by the text, which is all that LevelDB reports, and which our own errors repeat. */
export function isDiskFullError(error: unknown): error is Error {
  return (
    error instanceof DiskFullError || (error instanceof Error && FULL_TEXT.test(error.message))
  );
}

/**
 * Error codes for media failures: EIO or ENODATA for a bad sector, and EBADMSG (74) or EUCLEAN
 * (117) for file system corruption. Node reports the last two only by number.
 */
const MEDIA_CODE = /^(?:EIO|ENODATA|EBADMSG|EUCLEAN|Unknown system error -(?:74|117))$/;
/** Matches media errors in LevelDB's messages, as worded by glibc or musl. */
const MEDIA_TEXT =
  /: (?:Input\/output error|I\/O error|No data available|Bad message|Structure needs cleaning)$/;

/**
 * Whether a read failed because the disk has lost the data. False for permission errors and
 * descriptor exhaustion, where the data is still intact.
 */
export function isMediaError(error: unknown): error is Error {
  if (!(error instanceof Error)) return false;
  return ('code' in error && MEDIA_CODE.test(String(error.code))) || MEDIA_TEXT.test(error.message);
}

/** Wraps a write error in a `DiskFullError` if the disk is full; otherwise returns it as is. */
export function asWriteError(cause: Error): Error {
  return isDiskFullError(cause)
    ? new DiskFullError(`the disk is full: ${cause.message}`, { cause })
    : cause;
}

/** The data is intact, but another version wrote it in a format that this one must not read. */
export class OtherFormatError extends StorageError {
  override readonly name = 'OtherFormatError';
}

/** A record exists but its bytes are not what was written. Never treat this as a missing record. */
export class DamagedRecordError extends StorageError {
  override readonly name = 'DamagedRecordError';

  constructor(record: string, problem: string) {
    super(`damaged record: ${record}: ${problem}`);
  }
}

/**
 * Only the key-value state is damaged, and peers usually have a copy. The replica moves it aside
 * and fetches a new one; promises and accepted proposals are not in doubt.
 */
export class DamagedStateError extends DamagedRecordError {}

/** A damaged item. Its message names the key, so only the process log may show that. */
export class DamagedItemError extends DamagedStateError {
  /** What clients may be told instead of the message. */
  readonly withoutKey: string;

  constructor(key: string, problem: string, revision?: number) {
    const when = revision === undefined ? '' : ` of revision ${revision}`;
    super(`the item of key ${JSON.stringify(key)}${when}`, problem);
    this.withoutKey = `damaged record: the item of a key${when}: ${problem}`;
  }
}

/** Thrown when the state belongs to another replica. Neither it nor the log is damaged. */
export class ForeignStateError extends StorageError {
  override readonly name = 'ForeignStateError';

  constructor(replicaId: ReplicaId, incarnation: Incarnation, clusterId: string) {
    super(
      `this is the state of another replica: it belongs to replica ${replicaId}, incarnation ` +
        `${incarnation}, of cluster ${clusterId}. Put each directory back where it was.`,
    );
  }
}

/** Synced batches of the acceptor's log are missing, completely or in part. */
export class BrokenChainError extends StorageError {
  override readonly name = 'BrokenChainError';

  constructor(problem: string) {
    super(`the log lost synced writes: ${problem}`);
  }
}

/**
 * Whether the log is damaged, so that votes may be lost. Damage to the state is reported as a
 * `DamagedStateError`, which callers check for first.
 */
export function isLogDamage(
  error: Error | undefined,
): error is BrokenChainError | DamagedRecordError {
  return error instanceof BrokenChainError || error instanceof DamagedRecordError;
}

/**
 * Returns a `StorageError` as a value. Any other exception is a bug of ours and is thrown again.
 */
export function caught<T>(read: () => T): T | StorageError {
  try {
    return read();
  } catch (error) {
    if (error instanceof StorageError) return error;
    throw error;
  }
}
