/**
 * Remembers, outside of the log's database, how far the acceptor's log was durable. If the end of
 * the log is lost, LevelDB reads it as a log that simply ended there. For an acceptor that means
 * forgotten votes, and only a witness can tell.
 *
 * The witness hears of a batch only after the batch is durable, and it never syncs. After a crash
 * it may report any number that it was ever told, or none. So it may lag behind the log, but on a
 * disk that keeps its promises it is never ahead.
 */
export interface Witness {
  /** The sequence number that the witness held when opened, or `undefined` if it had none. */
  readonly found: number | undefined;
  /** Records that all batches up to this sequence number are durable. Does not block. */
  note(sequence: number): void;
}

export const NO_WITNESS: Witness = { found: undefined, note: () => undefined };
