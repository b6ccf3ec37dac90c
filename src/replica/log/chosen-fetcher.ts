/**
 * Fetches chosen slots for the core. When a peer stays silent, the core asks another, so several
 * requests may be open. The first response to start arriving wins, and the others are aborted at
 * their first bytes. The core keeps waiting as long as the winning response makes progress.
 */
import type { ReplicaId } from '../../paxos/ballot.ts';
import { commandBytes } from '../../paxos/command.ts';
import type { Input } from '../../paxos/effects.ts';
import type { ChosenRequest, ChosenResponse, Network } from '../../transport/network.ts';
import type { Forks } from '../../repair/forks.ts';
import type { GroupCommit } from './group-commit.ts';

export interface ChosenFetcherOptions {
  readonly network: Pick<Network, 'fetchChosen'>;
  readonly commit: Pick<GroupCommit, 'hold'>;
  readonly forks: Pick<Forks, 'learnable'>;
  readonly catchUpBytes: number;
  readonly isStopped: () => boolean;
  /** Makes an input and passes it to the core, in the next turn of the replica loop. */
  readonly post: (input: () => Input) => void;
}

/** Maximum factor by which the response size (`catchUpBytes`) shrinks after truncated fetches. */
const MAX_DIVISOR = 64;
/** Backpressure: one batch of this size may be fetched while the previous one is being written. */
const BATCH_BYTES = 2 * 1024 * 1024;

export class ChosenFetcher {
  readonly #options: ChosenFetcherOptions;
  /** Open fetches that are still wanted. The first to receive bytes cancels the others. */
  #wanted: readonly ChosenRequest[] = [];
  /**
   * Divisor of the fetch size. It grows after a truncated response and resets once caught up.
   * Some links drop long-lived connections.
   */
  #divisor = 1;
  /**
   * Backpressure state of the batch being fetched. `after` is the latest log write when the batch
   * began, and `needs` is the write that must be durable before fetching continues.
   */
  #batch = { bytes: 0, after: 0, needs: 0 };

  constructor(options: ChosenFetcherOptions) {
    this.#options = options;
  }

  /** Fetches slots once backpressure allows. `writes` is the number of the core's latest write. */
  request(to: ReplicaId, wanted: Omit<ChosenRequest, 'maxBytes'>, writes: number): void {
    const { after, bytes } = this.#batch;
    if (bytes >= BATCH_BYTES) this.#batch = { bytes: 0, after: writes, needs: after };
    this.#options.commit.hold(this.#batch.needs, () => this.#send(to, wanted), 'fetch');
  }

  #send(to: ReplicaId, { epoch, from }: Omit<ChosenRequest, 'maxBytes'>): void {
    const { catchUpBytes, forks, isStopped, network, post } = this.#options;
    if (isStopped()) return;
    const request = { epoch, from, maxBytes: Math.ceil(catchUpBytes / this.#divisor) };
    this.#wanted = [...this.#wanted.filter((other) => other.from === from), request];
    let hasBegun = false;
    const onProgress = (): boolean => {
      if (isStopped() || !this.#wanted.includes(request)) return false;
      this.#wanted = [request];
      hasBegun = true;
      post(() => ({ type: 'fetchProgress', from: to }));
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
      post(() => {
        const proposals = slots && forks.learnable(slots.proposals, slots.lineage);
        return { type: 'fetched', from: to, proposals, floor };
      });
    };
    network.fetchChosen(to, request, done, onProgress);
  }
}
