import { isMajority, type Vote, voteText } from './roles.ts';

/** Counts acceptors' votes to determine which values are chosen. */
export class Tally {
  readonly chosen = new Set<string>();
  readonly #voters = new Map<string, Set<string>>();
  readonly #acceptors: number;

  constructor(acceptors: number) {
    this.#acceptors = acceptors;
  }

  /** Records a vote, and returns whether its proposal now has a majority. */
  add(from: string, vote: Vote): boolean {
    const voters = this.#voters.get(voteText(vote)) ?? new Set();
    this.#voters.set(voteText(vote), voters.add(from));
    const isChosen = isMajority(voters.size, this.#acceptors);
    if (isChosen) this.chosen.add(vote.value);
    return isChosen;
  }
}
