/**
 * The witness file stores the number of the log's last durable batch outside the log's database. If
 * the log's tail is lost, LevelDB sees only a shorter log, and the acceptor would silently forget
 * votes. Comparing the log with this file detects this.
 *
 * The file is updated only after a batch is durable, and is never fsynced. After a crash it may
 * hold any number written to it, or none. So it can lag behind the log, but is never ahead unless
 * the disk has lost fsynced data.
 */
export interface Witness {
  /** The sequence number in the witness file when it was opened, or `undefined` if it had none. */
  readonly found: number | undefined;
  /** Records that all batches up to this sequence number are durable. Does not block. */
  note(sequence: number): void;
}

export const NO_WITNESS: Witness = { found: undefined, note: () => undefined };
