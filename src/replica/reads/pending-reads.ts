/**
 * Reads that wait, first for a read index, then until the store has applied that index, and then
 * perhaps for the disk. Only one confirmation is in progress at a time. All reads
 * that arrived before a confirmation started share it; later ones wait for the next confirmation.
 */
import { assert } from '../../runtime/assert.ts';
import type { Slot } from '../../paxos/command.ts';
import type { StoreReader } from '../../storage/state/state.ts';
import type { Granted, NotDoneReason, ReadGrant, ReadOptions } from '../outcomes.ts';
import type { BatchTiming } from '../batch-timing.ts';
import type { Meter } from '../ports.ts';
import { ColdReads, type Loading } from './cold-reads.ts';

/** Delay before retrying a refused read index request, since the leader may not be known yet. */
const REFUSED_PAUSE_MS = 20;

export interface ReadRequest {
  readonly minRevision: number;
  readonly deadlineAtMs: number;
  /** The consistency level to report to the caller when the read is served. */
  readonly consistency: ReadOptions['consistency'];
  readonly keys?: ReadOptions['keys'];
  readonly requiresLeader?: boolean | undefined;
  readonly settle: (grant: ReadGrant) => void;
}

interface Confirmation {
  readonly nonce: number;
  readonly requests: readonly ReadRequest[];
  readonly startedAtMs: number;
}

interface Waiting {
  readonly request: ReadRequest;
  readonly readIndex: Slot;
  /** When the read got its index from a lease, if it did. */
  readonly leasedAtMs?: number;
}

export class PendingReads {
  readonly #ask: (nonce: number, isRetry: boolean) => void;
  readonly #store: StoreReader;
  readonly #maxReads: number;
  readonly #onLimit: Meter['onLimit'] | undefined;
  readonly #cold: ColdReads<Waiting>;
  readonly #timing: Pick<BatchTiming, 'isDue' | 'cut'>;
  #nonce: number;
  #arrived: ReadRequest[] = [];
  #confirmation: Confirmation | undefined;
  #waiting: Waiting[] = [];
  #pausedUntilMs = 0;
  #askedAtMs = 0;

  /**
   * `ask` requests a read index, with nonces that count up from `firstNonce`.
   */
  constructor(options: {
    readonly ask: (nonce: number, isRetry: boolean) => void;
    readonly store: StoreReader;
    readonly loading: Loading;
    readonly timing: Pick<BatchTiming, 'isDue' | 'cut'>;
    readonly firstNonce: number;
    readonly maxReads: number;
    readonly onLimit?: Meter['onLimit'] | undefined;
  }) {
    this.#ask = options.ask;
    this.#store = options.store;
    this.#cold = new ColdReads(options.loading, ({ readIndex, request }) =>
      request.settle(granted(request, readIndex, this.#store)),
    );
    this.#timing = options.timing;
    this.#nonce = options.firstNonce;
    this.#maxReads = options.maxReads;
    this.#onLimit = options.onLimit;
  }

  get size(): number {
    const unindexed = this.#arrived.length + (this.#confirmation?.requests.length ?? 0);
    return unindexed + this.#waiting.length + this.#cold.size;
  }

  add(request: ReadRequest): void {
    if (this.size >= this.#maxReads) this.#refuseOverloaded(request);
    else this.#arrived.push(request);
  }

  #refuseOverloaded(request: ReadRequest): void {
    this.#onLimit?.('pendingReads');
    request.settle({ type: 'refused', reason: 'overloaded' });
  }

  /** Queues a local read, which waits for the store but does not contact the leader. */
  addLocal(request: ReadRequest): void {
    const { appliedUpTo, revision } = this.#store;
    const isDue = request.minRevision <= revision;
    if (isDue && !this.#cold.isCold(request)) {
      request.settle(granted(request, appliedUpTo, this.#store));
    } else if (this.size >= this.#maxReads) {
      this.#refuseOverloaded(request);
    } else if (isDue) {
      this.#cold.add({ request, readIndex: appliedUpTo });
    } else {
      this.#waiting.push({ request, readIndex: 0 });
    }
  }

  /** Queues a read whose index is from this replica's lease. */
  addLeased(request: ReadRequest, readIndex: Slot, nowMs: number): void {
    if (readIndex <= this.#store.appliedUpTo) this.addLocal(request);
    else if (this.size >= this.#maxReads) this.#refuseOverloaded(request);
    else this.#waiting.push({ request, readIndex, leasedAtMs: nowMs });
  }

  /** Asks the leader for the lease reads that arrived by `upToMs` and wait for an open slot. */
  giveUpLeased(upToMs: number, chosenUpTo: Slot): void {
    this.#askAgain(
      ({ leasedAtMs = Infinity, readIndex }) => leasedAtMs <= upToMs && readIndex > chosenUpTo,
    );
  }

  #askAgain(isStuck: (waiting: Waiting) => boolean): void {
    if (!this.#waiting.some(isStuck)) return;
    for (const { request } of this.#waiting.filter(isStuck)) {
      this.#arrived.push({ ...request, consistency: 'linearizable' });
    }
    this.#waiting = this.#waiting.filter((waiting) => !isStuck(waiting));
  }

  /**
   * Starts a confirmation for the queued reads, unless one is running or the batch is still
   * filling.
   */
  startConfirmation(nowMs: number): void {
    if (this.#confirmation !== undefined || this.#arrived.length === 0) return;
    if (nowMs < this.#pausedUntilMs) return;
    if (!this.#timing.isDue(this.#arrived.length, nowMs)) return;
    this.#timing.cut(this.size, this.#arrived.length, 0);
    this.#nonce += 1;
    this.#confirmation = { nonce: this.#nonce, requests: this.#arrived, startedAtMs: nowMs };
    this.#arrived = [];
    this.#askedAtMs = nowMs;
    this.#ask(this.#nonce, false);
  }

  indexed(nonce: number, readIndex: Slot): void {
    if (this.#confirmation?.nonce !== nonce) return;
    const { requests } = this.#confirmation;
    this.#confirmation = undefined;
    for (const request of requests) this.#waiting.push({ request, readIndex });
    this.applied();
  }

  /** Handles a failed read index request by moving its reads to a later confirmation. */
  refused(nonce: number): void {
    if (this.#confirmation?.nonce !== nonce) return;
    this.#arrived = [...this.#confirmation.requests, ...this.#arrived];
    this.#pausedUntilMs = this.#confirmation.startedAtMs + REFUSED_PAUSE_MS;
    this.#confirmation = undefined;
  }

  /**
   * Retries pending reads with the new leader at once. The old leader may never answer, and a read
   * index that it gave above `chosenUpTo` may never be reached.
   */
  onLeaderChanged(chosenUpTo: Slot): void {
    this.#askAgain(({ readIndex }) => readIndex > chosenUpTo);
    if (this.#confirmation !== undefined) this.refused(this.#confirmation.nonce);
    this.#pausedUntilMs = 0;
  }

  /** Repeats an unanswered request with the same nonce, so that a late answer still counts. */
  retry(nowMs: number, retryMs: number): void {
    if (this.#confirmation === undefined || nowMs - this.#askedAtMs < retryMs) return;
    this.#askedAtMs = nowMs;
    this.#ask(this.#confirmation.nonce, true);
  }

  /** Grants the reads that were waiting for the store to reach its new position. */
  applied(): void {
    if (this.#waiting.length === 0) return;
    const { appliedUpTo, revision } = this.#store;
    const due: Waiting[] = [];
    const left: Waiting[] = [];
    for (const waiting of this.#waiting) {
      const isDue = waiting.readIndex <= appliedUpTo && waiting.request.minRevision <= revision;
      (isDue ? due : left).push(waiting);
    }
    this.#waiting = left;
    for (const { request, readIndex } of due) {
      if (this.#cold.isCold(request)) this.#cold.add({ request, readIndex });
      else request.settle(granted(request, readIndex, this.#store));
    }
  }

  /** Refuses the reads whose deadline has passed, with the given reason. */
  expire(nowMs: number, reason: 'deadline' | 'noLeader'): void {
    this.refuse(reason, (request) => request.deadlineAtMs <= nowMs);
  }

  refuse(reason: NotDoneReason, isRefused: (request: ReadRequest) => boolean): void {
    const refused: ReadRequest[] = [];
    const keep = (request: ReadRequest): boolean => {
      if (isRefused(request)) refused.push(request);
      return !isRefused(request);
    };
    this.#arrived = this.#arrived.filter(keep);
    this.#waiting = this.#waiting.filter(({ request }) => keep(request));
    this.#cold.filter(({ request }) => keep(request));
    if (this.#confirmation !== undefined) {
      this.#confirmation = {
        ...this.#confirmation,
        requests: this.#confirmation.requests.filter(keep),
      };
    }
    for (const request of refused) request.settle({ type: 'refused', reason });
  }
}

function granted(request: ReadRequest, readIndex: Slot, store: StoreReader): Granted {
  const { consistency, minRevision } = request;
  const { appliedUpTo, revision } = store;
  assert(readIndex <= appliedUpTo, 'I15: a read waits until its index is applied');
  assert(minRevision <= revision, 'I15: a read waits for the revision that it names');
  return { type: 'granted', consistency, readIndex, revision, store, stalenessMs: 0 };
}
