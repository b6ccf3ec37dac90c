/**
 * The witness file stores the number of the log's last durable batch outside the log's database. If
 * the log's tail is lost, LevelDB sees only a shorter log, and the acceptor would silently forget
 * votes. Comparing the log with this file detects this.
 *
 * The file is updated only after a batch is durable, and is never fsynced. After a crash it may
 * hold any number written to it, or none. So it can lag behind the log, but is never ahead unless
 * the disk has lost fsynced data.
 */
import type { Slot } from '../../paxos/command.ts';

export interface Witness {
  /** The marks that it had when it was opened. */
  readonly foundChosen: readonly ChosenMark[];
  noteChosen(mark: ChosenMark): void;
  /** The sequence number in the witness file when it was opened, or `undefined` if it had none. */
  readonly found: number | undefined;
  /** Records that all batches up to this sequence number are durable. Does not block. */
  note(sequence: number): void;
}

/** Slots that were chosen after the log's last batch, which could not say so itself. */
export interface ChosenMark {
  readonly upTo: Slot;
  /** The checksum of that batch's chain record. In any other log the mark means nothing. */
  readonly after: Buffer;
}

export const NO_WITNESS: Witness = {
  foundChosen: [],
  noteChosen: () => undefined,
  found: undefined,
  note: () => undefined,
};
