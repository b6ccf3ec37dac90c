/**
 * Tracks where each epoch starts in the log. A chosen slot belongs to the latest epoch that has a
 * record for it; records for that slot from earlier epochs are void.
 */
import type { Slot } from '../../paxos/command.ts';
import type { Epoch } from '../../paxos/membership.ts';
import type { TrimRange } from './trim-floor-keeper.ts';

/** An epoch's lowest slot in the log. */
export interface EpochStart {
  readonly epoch: Epoch;
  readonly from: Slot;
}

export class EpochStarts {
  /** The first slot of each epoch, in epoch order. */
  #starts: readonly EpochStart[];

  constructor(starts: readonly EpochStart[]) {
    this.#starts = starts;
  }

  /** Records a write to a slot of the latest epoch, which may lower that epoch's start. */
  note(epoch: Epoch, slot: Slot): void {
    const last = this.#starts.at(-1);
    if (last?.epoch === epoch && last.from <= slot) return;
    const earlier = this.#starts.filter((start) => start.epoch < epoch);
    this.#starts = [...earlier, { epoch, from: slot }];
  }

  /** Returns the epoch under which a chosen slot is stored. */
  epochAt(slot: Slot, latest: Epoch): Epoch {
    return this.#starts.findLast(({ from }) => from <= slot)?.epoch ?? latest;
  }

  /** Returns the start of the first later epoch that has slots in the log. */
  after(epoch: Epoch): EpochStart | undefined {
    return this.#starts.find((start) => start.epoch > epoch);
  }

  /**
   * Returns each epoch's highest trimmable slot, latest epoch first. The log's last slot is never
   * trimmable, because the hash chain records of later batches may be keyed by that slot.
   */
  pieces(latest: Epoch, highestSlot: Slot): readonly TrimRange[] {
    const pieces = this.#starts.map(({ epoch }, index): TrimRange => {
      const next = this.#starts[index + 1];
      if (next !== undefined) return { epoch, upTo: next.from - 1 };
      return { epoch, upTo: epoch < latest ? Infinity : highestSlot - 1 };
    });
    return pieces.toReversed();
  }
}
