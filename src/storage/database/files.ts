/**
 * Plain files beside the records of a database. There are two implementations: disk-files.ts and
 * test/harness/memory-storage.
 *
 * A crash may do anything to bytes that were not synced: they may be missing, partly there, zeros
 * or garbage, and a file that was never synced may be gone. Operations that are in progress at the
 * same time take effect in any order. Once a sync has failed, every later one fails too, for
 * the reason that database.ts gives.
 *
 * Callbacks are never called synchronously. A full disk is reported as a `DiskFullError`, and a
 * missing required file as a `DamagedStateError`.
 */

/** The subfolder of a database that holds its files. The first write creates it. */
export const FILES_FOLDER = 'segments';

export interface FileRange {
  readonly name: string;
  readonly position: number;
  readonly length: number;
  /** A buffer of this length, which a read may fill instead of allocating one. */
  readonly into?: Buffer;
}

export type FileDone = (error: Error | undefined) => void;
export type ListDone = (error: Error | undefined, bytesByName: ReadonlyMap<string, number>) => void;
export type ReadDone = (error: Error | undefined, parts: readonly Buffer[]) => void;

export interface Files {
  list(done: ListDone): void;
  /**
   * Writes to a file, creating it if needed. The data is not durable until `sync`, and the buffers
   * must not change until `done` is called. A failed write may be partly applied.
   */
  write(name: string, position: number, parts: readonly Uint8Array[], done: FileDone): void;
  /** Fsyncs the file: its directory entry and all writes that completed before this call. */
  sync(name: string, done: FileDone): void;
  /**
   * Reads one buffer per range, in order. A buffer is short if the file ends early, and empty if
   * the file is missing. The caller may keep the buffers.
   */
  read(ranges: readonly FileRange[], done: ReadDone): void;
  /** Like `read`, but blocks the event loop. Throws a `StorageError` if the disk fails. */
  readNow(range: FileRange): Buffer;
  /** Sets the length of a file that exists, and syncs it. */
  truncate(name: string, length: number, done: FileDone): void;
  /** Deletes a file durably. A missing file is not an error. */
  remove(name: string, done: FileDone): void;
}
