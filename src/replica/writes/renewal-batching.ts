/**
 * Holds back lease renewals briefly, so that many share one slot and one fsync. A steady stream of
 * them would otherwise get a slot each. A lone renewal does not wait, and any other write flushes
 * the waiting renewals.
 */
import { decodeLease, leaseKey } from '../../kv/leases/lease-records.ts';
import type { Operation } from '../../kv/operation.ts';
import type { State } from '../../storage/state/state.ts';

const GATHER_MS = 40;
/** A lease renewal is not delayed for batching if its TTL or its deadline is shorter than this. */
const MIN_TTL_MS = 50 * GATHER_MS;
const ENOUGH_RENEWALS = 32;

export type LeaseStore = Pick<State, 'isInMemory' | 'itemToReplace'>;

export class RenewalBatching {
  readonly #store: LeaseStore;
  #queued = 0;
  #untilMs = 0;
  #wasLastBatchShared = false;

  constructor(store: LeaseStore) {
    this.#store = store;
  }

  /** Records a new write. `pending` is the number of other writes in progress at this replica. */
  add(operation: Operation, deadlineMs: number, pending: number, nowMs: number): void {
    if (deadlineMs < MIN_TTL_MS || !this.#mayWait(operation)) return void (this.#untilMs = 0);
    const isStream = pending > 0 || this.#wasLastBatchShared;
    if (this.#queued === 0) this.#untilMs = isStream ? nowMs + GATHER_MS : 0;
    this.#queued += 1;
  }

  /** Whether to keep delaying queued lease renewals. Call it on every turn of the replica loop. */
  holds(unsent: number, nowMs: number): boolean {
    if (this.#queued === 0) return false;
    if (unsent === this.#queued && unsent < ENOUGH_RENEWALS && nowMs < this.#untilMs) return true;
    this.#wasLastBatchShared = this.#queued > 1;
    this.#queued = 0;
    return false;
  }

  #mayWait(operation: Operation): boolean {
    if (operation.type !== 'leaseRenew') return false;
    const key = leaseKey(operation.lease);
    const item = this.#store.isInMemory(key) ? this.#store.itemToReplace(key) : undefined;
    return item !== undefined && decodeLease(item.value).ttlMs >= MIN_TTL_MS;
  }
}
