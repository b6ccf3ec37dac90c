import { isMajority, type Vote, voteText } from './roles.ts';

/** Counts votes, to tell which values they choose. */
export class Tally {
  readonly chosen = new Set<string>();
  readonly #voters = new Map<string, Set<string>>();
  readonly #acceptors: number;

  constructor(acceptors: number) {
    this.#acceptors = acceptors;
  }

  /** Returns whether the proposal has a majority now. */
  add(from: string, vote: Vote): boolean {
    const voters = this.#voters.get(voteText(vote)) ?? new Set();
    this.#voters.set(voteText(vote), voters.add(from));
    const isChosen = isMajority(voters.size, this.#acceptors);
    if (isChosen) this.chosen.add(vote.value);
    return isChosen;
  }
}
