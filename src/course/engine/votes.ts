/**
 * A global tally of all acceptors' votes, hidden from the simulated processes. A value is chosen as
 * soon as a majority accepts it in one ballot, before any process learns it (PMS 2.3).
 */
import type { Choice } from './processes.ts';

export interface Vote {
  readonly voter: string;
  readonly ballot: string;
  readonly value: string;
  /** The log slot. Absent in single-decree Paxos. */
  readonly slot?: number;
}

export class Votes {
  readonly #voters = new Map<string, Set<string>>();
  /** The values chosen in each slot. More than one value in a slot is a safety violation. */
  readonly #chosen = new Map<number, readonly string[]>();

  /** Counts a vote. Returns the newly chosen value, if any. */
  add({ ballot, slot, value, voter }: Vote, quorum: number): Choice | undefined {
    // Count votes per value too: a proposer that lost its disk can use one ballot for two values.
    const key = `${slot ?? 0} in ${ballot} for ${value}`;
    const voters = this.#voters.get(key) ?? new Set<string>();
    if (voters.has(voter)) return undefined;
    this.#voters.set(key, voters.add(voter));
    const before = this.chosenIn(slot);
    if (voters.size < quorum || before.includes(value)) return undefined;
    this.#chosen.set(slot ?? 0, [...before, value]);
    const choice = { value, isSecond: before.length > 0, firstValue: before[0] ?? value };
    return slot === undefined ? choice : { ...choice, slot };
  }

  chosenIn(slot: number | undefined): readonly string[] {
    return this.#chosen.get(slot ?? 0) ?? [];
  }
}
