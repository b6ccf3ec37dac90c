/** Indexes surviving replicas' votes by slot. Votes for slots past their epoch's end are void. */
import { isHigher } from '../paxos/ballot.ts';
import type { Slot } from '../paxos/command.ts';
import type { Epoch } from '../paxos/membership.ts';
import type { Held, Survivor } from './evidence.ts';

export class SlotVotes {
  readonly #bySlot = new Map<Slot, Held[]>();
  /** The slots that have votes, in ascending order. */
  readonly #slots: readonly Slot[];
  readonly #highest = new Map<Epoch, Slot>();
  #at = 0;

  constructor(survivors: readonly Survivor[]) {
    for (const by of survivors) for (const vote of by.votes) this.#add({ by, vote });
    this.#slots = [...this.#bySlot.keys()].toSorted((a, b) => a - b);
  }

  #add(held: Held): void {
    const { epoch, slot } = held.vote;
    const others = this.#bySlot.get(slot);
    if (others === undefined) this.#bySlot.set(slot, [held]);
    else others.push(held);
    this.#highest.set(epoch, Math.max(slot, this.#highest.get(epoch) ?? 0));
  }

  /** The highest slot with a vote of this epoch or a later one. 0 if there is none. */
  highestSlot(from: Epoch): Slot {
    let highest = 0;
    for (const [epoch, slot] of this.#highest) if (epoch >= from) highest = Math.max(highest, slot);
    return highest;
  }

  /**
   * Returns a slot's votes from the latest epoch that has any, ignoring epochs before `from`. A
   * replica votes in an epoch only after the previous one has stopped, so older votes are void.
   */
  at(slot: Slot, from: Epoch): readonly Held[] {
    const held = this.#bySlot.get(slot) ?? [];
    const epoch = Math.max(from, ...held.map(({ vote }) => vote.epoch));
    return held.filter(({ vote }) => vote.epoch === epoch);
  }

  /**
   * The next slot with a vote of this epoch or a later one. Must be called with ascending slots.
   */
  nextSlot(after: Slot, epoch: Epoch): Slot {
    for (; this.#at < this.#slots.length; this.#at += 1) {
      const slot = this.#slots[this.#at] ?? 0;
      if (slot > after && this.at(slot, epoch).length > 0) return slot;
    }
    return Number.POSITIVE_INFINITY;
  }

  /** Splits a slot's votes into those possibly chosen and reconfigurations known not to be. */
  withoutDisprovedStops(held: readonly Held[]): readonly [readonly Held[], readonly Held[]] {
    const disproved = held.filter((one) => this.#isDisproved(one));
    return [held.filter((one) => !disproved.includes(one)), disproved];
  }

  #isDisproved({ vote: stop }: Held): boolean {
    if (stop.membership === undefined) return false;
    for (const [slot, held] of this.#bySlot) {
      if (slot <= stop.slot) continue;
      const isAbove = held.some(
        ({ vote }) => vote.epoch === stop.epoch && isHigher(vote.ballot, stop.ballot),
      );
      if (isAbove) return true;
    }
    return false;
  }
}
