/**
 * Idempotency keys make a retried request take effect only once. The store keeps the first response
 * with a hash of the request, and replays it for every retry. A different request with the same key
 * is refused. The check uses the replicated state when the command is applied, so a retry may go to
 * any replica, even after a leader change.
 *
 * Storing a response creates no revision if the request changed nothing (`deferredResponses`).
 *
 * A response is kept for at least `keepMs` of cluster time, and is never evicted early. If the
 * storage for responses is full, new requests are refused without being applied.
 */
import { encodeAnswer } from './answer-codec.ts';
import type { CommandAnswer, KeptAnswer } from './answer.ts';
import type { Applied, ApplyContext, Applying, Moment, View, Write } from './apply-context.ts';
import { MAX_DEFERRED_ANSWER_BYTES, MAX_DEFERRED_ANSWERS } from './deferred-writes.ts';
import { expireQueue, findInQueue, insertIntoQueue } from './responses/expiry-queue.ts';
import {
  expireGenerations,
  findInGenerations,
  insertIntoGeneration,
} from './responses/generations.ts';
import { decodeResponse, encodeResponse, type RecordChange } from './responses/stored-response.ts';
import { systemItem, systemKey } from './system-records.ts';

export { HASH_BYTES, MAX_KEPT_BYTES } from './responses/stored-response.ts';

export interface IdempotencyKey {
  /** The idempotency key: 1 to `MAX_IDEMPOTENCY_KEY_BYTES` bytes. */
  readonly key: string;
  /** A hash of the request, used to detect a different request that reuses the key. */
  readonly hash: Uint8Array;
}

export interface IdempotencyLimits {
  readonly keepMs: number;
  readonly entries: number;
  /** Maximum total size of the stored idempotency keys and their responses. */
  readonly bytes: number;
}

/** Idempotency limits are not configurable: replicas with different limits would diverge. */
export const DEFAULT_IDEMPOTENCY_LIMITS: IdempotencyLimits = {
  keepMs: 600_000,
  entries: 10_000_000,
  bytes: 4_294_967_296,
};

export const MAX_IDEMPOTENCY_KEY_BYTES = 255;
/** One command deletes at most this many expired responses from each of the two storage layouts. */
const MAX_EXPIRED_RESPONSES = 2_048;

/** The key range that holds the stored responses of both layouts (responses/), and nothing else. */
export const RESPONSE_RECORDS = { start: systemKey('o'), end: systemKey('r') } as const;

/** The result of applying a request that has an idempotency key: its writes and its response. */
interface IdempotentlyApplied extends Pick<Applied, 'timers'> {
  readonly writes: readonly Write[];
  /** Writes held back until the next revision (deferred-writes.ts). If set, `writes` is empty. */
  readonly deferred?: readonly Write[];
  readonly answer: CommandAnswer;
}

/** Looks up the stored response for an idempotency key. Returns `undefined` for a new request. */
export function* findKeptAnswer(
  view: View,
  { hash, key }: IdempotencyKey,
  { revision, timeMs }: Moment,
): Applying<CommandAnswer | undefined> {
  const encoded = (yield* findInGenerations(view, key, timeMs)) ?? (yield* findInQueue(view, key));
  const kept = encoded === undefined ? undefined : decodeResponse(encoded);
  if (kept === undefined || kept.untilMs <= timeMs) return undefined;
  if (!isSame(kept.hash, hash)) return { type: 'onceMismatch', revision };
  return { type: 'replayed', revision, answer: kept.answer, isCut: kept.isCut };
}

/** Transient failures are not stored, so the client can retry with the same idempotency key. */
export function isDecided({ type }: KeptAnswer): boolean {
  // Nor may a writer that keeps hitting its quota fill the storage that all clients share.
  if (type === 'quotaExceeded') return false;
  return type !== 'tooManyLeases' && type !== 'tooManyWaiters' && type !== 'lockLeft';
}

/** Adds the writes that store the response for retries. Refuses the request if storage is full. */
export function* keepAnswer(
  view: View,
  idempotency: IdempotencyKey,
  applied: Applied,
  context: ApplyContext,
  limits: IdempotencyLimits,
): Applying<IdempotentlyApplied> {
  const { revision, rules, timeMs } = context;
  const hasGenerations = rules.responseGenerations;
  const untilMs = Math.ceil(timeMs + limits.keepMs);
  const waits = rules.deferredResponses && canDefer(applied, context.deferredAnswers);
  const next = Math.max(revision + 1, applied.answer.revision);
  const answer = waits ? applied.answer : { ...applied.answer, revision: next };
  const { hash, key } = idempotency;
  const response = { key, untilMs, encoded: encodeResponse(hash, untilMs, answer) };
  const { bytes, changes, entries } = hasGenerations
    ? yield* insertIntoGeneration(view, response, timeMs, limits.keepMs)
    : yield* insertIntoQueue(view, response, timeMs);
  const isFull = entries > limits.entries || bytes > limits.bytes;
  // Even if response storage is full, a lock request may replace its stored "queued" response.
  if (isFull && !(hasGenerations && (yield* findKeptAnswer(view, idempotency, context)))) {
    return { writes: [], answer: { type: 'onceFull', revision } };
  }
  const writes = [
    ...applied.writes,
    ...(applied.deferred ?? []),
    ...writesOf(view, changes, revision + 1),
  ];
  const { timers } = applied;
  return waits ? { writes: [], deferred: writes, answer, timers } : { writes, answer, timers };
}

/**
 * Deletes a batch of expired responses, and always creates a revision. This is safe even if a
 * deposed leader proposed it, because lookups already ignore expired responses.
 */
export function* expireResponses(view: View, { revision, timeMs }: Moment): Applying<Applied> {
  const changes = [
    ...(yield* expireQueue(view, timeMs, MAX_EXPIRED_RESPONSES)),
    ...(yield* expireGenerations(view, timeMs, MAX_EXPIRED_RESPONSES)),
  ];
  const writes = writesOf(view, changes, revision + 1);
  return { writes, answer: { type: 'expired', revision: revision + 1, deleted: 0 } };
}

function writesOf(view: View, changes: readonly RecordChange[], revision: number): Write[] {
  return changes.map(([key, value]) => ({
    key,
    item: value === undefined ? undefined : systemItem(view.item(key), value, revision),
  }));
}

/** Whether storing the response can be deferred, so that it creates no revision of its own. */
function canDefer({ answer, writes }: Applied, deferredAnswers: number): boolean {
  if (writes.length > 0 || deferredAnswers >= MAX_DEFERRED_ANSWERS) return false;
  return encodeAnswer(answer).length <= MAX_DEFERRED_ANSWER_BYTES;
}

function isSame(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, at) => byte === b[at]);
}
