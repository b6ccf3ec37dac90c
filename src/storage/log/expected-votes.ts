/**
 * Checks the votes listed in chain records against the votes found in the log. The log is read
 * backwards, so both arrive newest first.
 */
import { type Ballot, formatBallot, isSame } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import type { Epoch } from '../../paxos/membership.ts';
import { PROMISE_SLOT } from './chain-record.ts';
import { BrokenChainError } from '../database/storage-error.ts';

interface Listed {
  readonly slot: Slot;
  readonly ballot: Ballot;
}

export class ExpectedVotes {
  /** Votes listed in chain records but not yet found in the log, keyed by epoch and slot. */
  readonly #listed = new Map<string, Listed>();
  readonly #found = new Set<string>();

  /** How many listed votes have not been found yet. */
  get size(): number {
    return this.#listed.size;
  }

  has(epoch: Epoch, slot: Slot): boolean {
    return this.#listed.has(voteKey(epoch, slot));
  }

  /** Only the latest vote for a slot counts. Slot 0 stands for the promise of the epoch. */
  expect(epoch: Epoch, slot: Slot, ballot: Ballot): void {
    const place = voteKey(epoch, slot);
    if (!this.#found.has(place) && !this.#listed.has(place)) {
      this.#listed.set(place, { slot, ballot });
    }
  }

  /**
   * Checks off a vote read from the log; `found` is `undefined` if it has no record. Throws a
   * `BrokenChainError` if the chain lists another ballot.
   */
  found(epoch: Epoch, slot: Slot, found: Ballot | undefined): void {
    const place = voteKey(epoch, slot);
    const listed = this.#listed.get(place);
    if (listed !== undefined) check(listed, found);
    this.#listed.delete(place);
    this.#found.add(place);
  }

  /** Marks a vote as found without decoding it. Returns the ballot that the hash chain lists. */
  foundUnread(epoch: Epoch, slot: Slot): Ballot | undefined {
    const place = voteKey(epoch, slot);
    const listed = this.#listed.get(place);
    this.#listed.delete(place);
    this.#found.add(place);
    return listed?.ballot;
  }

  /** Throws a `BrokenChainError` if a listed vote is missing. Call it after the backward scan. */
  checkAllFound(): void {
    for (const listed of this.#listed.values()) check(listed, undefined);
  }
}

function voteKey(epoch: Epoch, slot: Slot): string {
  return `${epoch} ${slot}`;
}

function check({ ballot, slot }: Listed, found: Ballot | undefined): void {
  const record = slot === PROMISE_SLOT ? 'the promise' : `slot ${slot}`;
  if (found === undefined) {
    throw new BrokenChainError(`${record} with ballot ${formatBallot(ballot)} is missing`);
  }
  if (isSame(ballot, found)) return;
  const ballots = `ballot ${formatBallot(found)}, but ballot ${formatBallot(ballot)} was written last`;
  throw new BrokenChainError(`${record} has ${ballots}`);
}
