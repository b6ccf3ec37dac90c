/**
 * Executes the core's fetches of chosen slots. When a peer stays silent, the core asks another one,
 * so several requests may be open. The first response that begins to arrive gets the link to itself:
 * the others are aborted at their first bytes, and the core waits for as long as that one moves.
 */
import type { ReplicaId } from '../paxos/ballot.ts';
import { commandBytes } from '../paxos/command.ts';
import type { Input } from '../paxos/effects.ts';
import type { ChosenRequest, ChosenResponse, Network } from '../transport/network.ts';
import type { GroupCommit } from './group-commit.ts';

export interface ChosenFetcherOptions {
  readonly network: Pick<Network, 'fetchChosen'>;
  readonly commit: Pick<GroupCommit, 'hold'>;
  readonly catchUpBytes: number;
  readonly isStopped: () => boolean;
  /** Passes an input to the core in the next turn. */
  readonly post: (input: Input) => void;
}

/** A response is never limited to less than `catchUpBytes` divided by this. */
const MAX_DIVISOR = 64;
/** Backpressure: one batch of this size may be fetched while the previous one is being written. */
const BATCH_BYTES = 2 * 1024 * 1024;

export class ChosenFetcher {
  readonly #options: ChosenFetcherOptions;
  /** Open fetches that are still wanted. The first to receive bytes cancels the others. */
  #wanted: readonly ChosenRequest[] = [];
  /**
   * Shortens the responses after one was cut off, until the replica has caught up. Versions up to
   * 0.4.0 end a response after 10 s, and some links do not keep a connection for long.
   */
  #divisor = 1;
  /** The current batch follows write number `after`, and waits for the earlier write `needs`. */
  #batch = { bytes: 0, after: 0, needs: 0 };

  constructor(options: ChosenFetcherOptions) {
    this.#options = options;
  }

  /** `writes`: the number of the core's latest write. */
  request(to: ReplicaId, wanted: Omit<ChosenRequest, 'maxBytes'>, writes: number): void {
    const { after, bytes } = this.#batch;
    if (bytes >= BATCH_BYTES) this.#batch = { bytes: 0, after: writes, needs: after };
    this.#options.commit.hold(this.#batch.needs, () => this.#send(to, wanted), 'fetch');
  }

  #send(to: ReplicaId, { epoch, from }: Omit<ChosenRequest, 'maxBytes'>): void {
    const { catchUpBytes, isStopped, network, post } = this.#options;
    if (isStopped()) return;
    const request = { epoch, from, maxBytes: Math.ceil(catchUpBytes / this.#divisor) };
    this.#wanted = [...this.#wanted.filter((other) => other.from === from), request];
    let hasBegun = false;
    const onProgress = (): boolean => {
      if (isStopped() || !this.#wanted.includes(request)) return false;
      this.#wanted = [request];
      hasBegun = true;
      post({ type: 'fetchProgress', from: to });
      return true;
    };
    const done = (response: ChosenResponse | undefined): void => {
      this.#wanted = this.#wanted.filter((other) => other !== request);
      const slots = response?.type === 'chosenSlots' ? response : undefined;
      if (response === undefined && hasBegun)
        this.#divisor = Math.min(MAX_DIVISOR, 4 * this.#divisor);
      if (slots !== undefined && from + slots.proposals.length > slots.chosenUpTo)
        this.#divisor = 1;
      for (const { command } of slots?.proposals ?? []) this.#batch.bytes += commandBytes(command);
      const floor = response?.type === 'trimmed' ? response.floor : undefined;
      post({ type: 'fetched', from: to, proposals: slots?.proposals, floor });
    };
    network.fetchChosen(to, request, done, onProgress);
  }
}
