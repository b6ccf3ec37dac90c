/**
 * A call that waits for a lock or for leadership. It joins the queue (queue-keys.ts) and watches
 * only the preceding key, so a release wakes just one contender. It leaves the queue if it ends
 * without winning.
 *
 * A disconnected client calls again with the same lease, possibly on another member, and keeps its
 * position. If the first call then deleted the key, two clients could hold the lock. So every call
 * rewrites the key, and deletes it only if it has not been written since.
 */
import { auditedName } from '../../monitoring/audited-names.ts';
import { naming } from '../../api/access/rights.ts';
import { mayUseLeases, mayWriteKey } from '../../kv/access/rules.ts';
import type { CommandAnswer } from '../../kv/answer.ts';
import { prefixEnd } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import type { LeaseId } from '../../kv/lifetime.ts';
import type { Operation } from '../../kv/operation.ts';
import { END_OF_KEYS } from '../../kv/system-records.ts';
import type { Guard, Transaction } from '../../kv/transactions/transaction.ts';
import type { Call } from '../call.ts';
import { CODE, Failure, FAILURES } from '../failures.ts';
import { CONTENT_TYPE } from '../keys.ts';
import { findLease } from '../leases/client-leases.ts';
import { writeUntilKnown } from '../leases/retried-write.ts';
import { contenderKey, createdAt, mayReadQueue, prefixOf } from './queue-keys.ts';
import type { Position } from './queue-order.ts';
import { awaitChange, type Freshness, readOrder, whenReady } from './queue-reader.ts';

interface ContendRequest {
  readonly name: Uint8Array;
  /** The lease to attach to the caller's queue key. If 0, the server grants a new lease. */
  readonly lease: LeaseId;
  /** The election value. Absent for a lock, whose key is empty or keeps its current value. */
  readonly value?: Uint8Array;
}

/** An acquired lock or leadership: the caller's key was first in the queue at `revision`. */
export interface Victory extends Position {
  readonly lease: LeaseId;
  readonly revision: number;
}

interface Joined extends Position {
  readonly lease: LeaseId;
  /** The revision at which this call wrote its queue key. */
  readonly written: number;
}

/** TTL of the lease granted when the client supplies none. As in etcd, it is not renewed. */
const SESSION_MS = 60_000;
/** How long to retry deleting a contender's key. After that, it stays until its lease ends. */
const LEAVE_MS = 60_000;

const SESSION_EXPIRED = new Failure(CODE.unknown, 'mutex: session is expired');

/** Waits for the lock or leadership, then calls `onWon`, which must respond. May fail the call. */
export function contend(
  call: Call<unknown>,
  request: ContendRequest,
  onWon: (victory: Victory) => void,
): void {
  const prefix = prefixOf(request.name);
  if (prefix instanceof Failure) return call.fail(prefix);
  if ((request.value?.length ?? 0) > call.port.limits.valueBytes)
    return call.fail(FAILURES.tooLarge);
  const right = naming(
    (rules) =>
      mayUseLeases(rules) &&
      mayReadQueue(prefix)(rules) &&
      mayWriteKey(rules, contenderKey(prefix, request.lease)),
    (rules) => {
      if (!mayWriteKey(rules, contenderKey(prefix, request.lease)))
        return { allow: 'write', keys: prefix };
      return mayUseLeases(rules)
        ? { allow: 'read', keys: prefix }
        : { allow: 'write', ownLeases: true };
    },
  );
  call.asksFor(() => [`${auditedName(prefix)}*`]);
  call.withRight(right, () => {
    call.caller.needs(right);
    if (!call.makeLongLived()) return;
    const contender = new Contender(call, prefix, onWon);
    if (request.lease === 0) return contender.joinWithOwnLease(request.value);
    findLease(call, { id: request.lease, right }, (lease) => {
      if (lease === undefined) call.fail(FAILURES.leaseNotFound);
      else contender.join(lease, request.value);
    });
  });
}

class Contender {
  readonly #call: Call<unknown>;
  readonly #prefix: Key;
  readonly #onWon: (victory: Victory) => void;
  #hasOwnLease = false;
  #hasWon = false;

  constructor(call: Call<unknown>, prefix: Key, onWon: (victory: Victory) => void) {
    this.#call = call;
    this.#prefix = prefix;
    this.#onWon = onWon;
  }

  joinWithOwnLease(value: Uint8Array | undefined): void {
    this.#hasOwnLease = true;
    this.#call.write({ type: 'leaseGrant', ttlMs: SESSION_MS }, (answer) => {
      if (answer.type !== 'leaseGranted') throw new Error(`unexpected answer: ${answer.type}`);
      const { lease } = answer;
      this.#unlessWon({ type: 'leaseRevoke', lease });
      if (!this.#call.isOver) this.join(lease, value);
    });
  }

  join(lease: LeaseId, value: Uint8Array | undefined): void {
    const call = this.#call;
    const key = contenderKey(this.#prefix, lease);
    // Retry even after a client disconnect, to learn whether a queue key must be cleaned up.
    const retries = { forMs: call.port.limits.requestMs, isWanted: () => true };
    writeUntilKnown(call, joining(key, lease, value), retries, (answer) => {
      if (answer instanceof Failure) return call.fail(answer);
      const joined = {
        key,
        lease,
        createRevision: createRevisionIn(answer),
        written: answer.revision,
      };
      if (!this.#hasOwnLease) this.#unlessWon(leaving(this.#prefix, joined));
      // Any state that has this call's write is newer than the call, so no quorum need confirm it.
      this.#look(joined, { consistency: 'local', minRevision: joined.written });
    });
  }

  #look(joined: Joined, freshness?: Freshness): void {
    const call = this.#call;
    whenReady(readOrder, call, { prefix: this.#prefix, freshness }, (order) => {
      const [ahead, { revision }] = [order.ahead(joined), order];
      if (!order.has(joined)) return call.fail(SESSION_EXPIRED);
      if (ahead === undefined) {
        this.#hasWon = true;
        return this.#onWon({ ...joined, revision });
      }
      const watched = [ahead, joined.key].map((key) => ({ type: 'key', key }) as const);
      awaitChange(call, { after: revision, watched }, () => this.#look(joined));
    });
  }

  /** Submits this cleanup operation if the call ends without acquiring the lock or leadership. */
  #unlessWon(operation: Operation): void {
    const call = this.#call;
    call.onEnd(() => {
      const retries = { forMs: LEAVE_MS, isWanted: () => true };
      if (!this.#hasWon) writeUntilKnown(call, operation, retries, () => undefined);
    });
  }
}

function joining(key: Key, lease: LeaseId, value: Uint8Array | undefined): Transaction {
  const put = {
    type: 'put',
    key,
    value: value ?? new Uint8Array(),
    contentType: CONTENT_TYPE,
    lifetime: { type: 'lease', lease },
  } as const;
  const again = { ...put, prev: true, keepValue: value === undefined };
  return { type: 'transaction', guards: [createdAt(key, 0)], whenMet: [put], otherwise: [again] };
}

function createRevisionIn(answer: CommandAnswer): number {
  const result = answer.type === 'transaction' ? answer.results[0] : undefined;
  if (result?.type !== 'put') throw new Error(`unexpected answer: ${answer.type}`);
  return result.prev?.createRevision ?? answer.revision;
}

/**
 * Builds the transaction that removes a contender from the queue. It keeps the key if an earlier
 * call created it and it is first in the queue, because that call may have acquired the lock.
 */
function leaving(prefix: Key, { createRevision, key, written }: Joined): Transaction {
  const isUntouched: Guard = { type: 'revision', key, comparison: '=', operand: written };
  const remove: Transaction = {
    type: 'transaction',
    guards: [isUntouched],
    whenMet: [{ type: 'delete', key }],
    otherwise: [],
  };
  if (createRevision === written) return remove;
  const holds: Guard = {
    type: 'createRevision',
    key: prefix,
    end: prefixEnd(prefix) ?? END_OF_KEYS,
    comparison: '>',
    operand: createRevision - 1,
  };
  return { type: 'transaction', guards: [holds], whenMet: [], otherwise: [remove] };
}
