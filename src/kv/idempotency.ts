/**
 * Idempotency keys: a client may repeat a request, and it takes effect once. The store keeps the
 * first answer with a hash of the request and returns it for every repetition. A different request
 * with the same key is refused. All this is decided when the command is applied, from the
 * replicated state. So a repetition may go to any replica, also after a change of leader.
 *
 * Keeping an answer creates no revision if the request changed nothing (at cluster level 1 it
 * does).
 *
 * An answer is kept for at least `keepMs` of cluster time. If there is no room for another answer,
 * the request is refused and nothing is done. Answers are never dropped early.
 */
import { decodeAnswer, encodeAnswer } from './answer-codec.ts';
import type { CommandAnswer, KeptAnswer } from './answer.ts';
import type { Applied, View, Write } from './apply-context.ts';
import { ByteReader, ByteWriter, countLength } from './bytes.ts';
import { MAX_DEFERRED_ANSWER_BYTES, MAX_DEFERRED_ANSWERS } from './deferred-writes.ts';
import type { KeyRange } from './key-range.ts';
import type { Key } from './key.ts';
import { unprefixed, systemItem, systemKey } from './system-records.ts';

export interface IdempotencyKey {
  /** The key: 1 to `MAX_IDEMPOTENCY_KEY_BYTES` bytes. */
  readonly key: string;
  /** A hash of everything that distinguishes the request from others. */
  readonly hash: Uint8Array;
}

export interface IdempotencyLimits {
  readonly keepMs: number;
  readonly entries: number;
  /** Maximum total size of keys and answers. */
  readonly bytes: number;
}

/** Not configurable, because the states of replicas with different limits would differ. */
export const DEFAULT_IDEMPOTENCY_LIMITS: IdempotencyLimits = {
  keepMs: 600_000,
  entries: 10_000_000,
  bytes: 4_294_967_296,
};

export const MAX_IDEMPOTENCY_KEY_BYTES = 255;
export const HASH_BYTES = 32;
/** Larger answers are kept without the data that they returned. */
export const MAX_KEPT_BYTES = 65_536;
/** Each new answer deletes at most this many expired ones. */
export const MAX_DUE = 8;

const KEPT = 'o';
const QUEUE = 'q';
const COUNTERS: Key = systemKey('c');
const TIME_BYTES = 8;
const BYTE = 256;

/** A kept answer. */
interface Kept {
  readonly hash: Uint8Array;
  readonly untilMs: number;
  readonly isCut: boolean;
  readonly answer: KeptAnswer;
  readonly bytes: number;
}

interface Counters {
  readonly entries: number;
  readonly bytes: number;
  /** No answer expires before this time. */
  readonly dueMs: number;
}

/** Like `Applied`, for a request with an idempotency key. */
interface IdempotentlyApplied {
  readonly writes: readonly Write[];
  /** Writes that need no revision of their own (deferred-writes.ts). `writes` is then empty. */
  readonly deferred?: readonly Write[];
  readonly answer: CommandAnswer;
}

const NO_COUNTERS: Counters = { entries: 0, bytes: 0, dueMs: 0 };

/** Whether a request is new or a repetition. */
type KeptAnswerSearch =
  | { readonly type: 'new' }
  | { readonly type: 'known'; readonly answer: CommandAnswer };

/** The records that are read for a request. `queue` is as for `keepAnswer`. */
export function usedToKeep({ key }: IdempotencyKey, queue: readonly Key[]): readonly Key[] {
  return [COUNTERS, recordKey(key), ...queue.map((queued) => recordKey(keyOfQueued(queued)))];
}

/** `timeMs` is the cluster time of the slot. */
export function findKeptAnswer(
  view: Pick<View, 'item'>,
  idempotency: IdempotencyKey,
  { revision, timeMs }: { readonly revision: number; readonly timeMs: number },
): KeptAnswerSearch {
  const kept = keptOf(view, idempotency.key);
  if (kept === undefined || kept.untilMs <= timeMs) return { type: 'new' };
  if (!isSame(kept.hash, idempotency.hash)) return known({ type: 'onceMismatch', revision });
  const { answer, isCut } = kept;
  return known({ type: 'replayed', revision, answer, isCut });
}

function known(answer: CommandAnswer): KeptAnswerSearch {
  return { type: 'known', answer };
}

/** Answers that mean "try again later" are not kept, so that the client can reuse the same key. */
export function isDecided({ type }: KeptAnswer): boolean {
  return type !== 'tooManyLeases' && type !== 'tooManyWaiters' && type !== 'lockLeft';
}

/** The range of answers that may have expired; `undefined` if there are none. */
export function dueRange(view: Pick<View, 'item'>, timeMs: number): KeyRange | undefined {
  const { dueMs, entries } = countersOf(view);
  if (entries === 0 || dueMs > timeMs) return undefined;
  // Starts at `dueMs`, because a scan would go through the history of all records deleted before
  // it.
  return { start: queueKey(dueMs, ''), end: systemKey(`${QUEUE}${'\xff'.repeat(TIME_BYTES)}`) };
}

/**
 * Keeps the answer to a new request and deletes expired ones. `queue` must hold the first `MAX_DUE`
 * + 1 keys of `dueRange`, or none if that is `undefined`.
 */
export function keepAnswer(
  view: Pick<View, 'item'>,
  idempotency: IdempotencyKey,
  applied: Applied,
  at: {
    readonly revision: number;
    readonly timeMs: number;
    readonly queue: readonly Key[];
    readonly limits: IdempotencyLimits;
    /** See `ApplyContext`. */
    readonly deferredAnswers?: number;
  },
): IdempotentlyApplied {
  const { limits, queue, timeMs } = at;
  const revision = at.revision + 1;
  const writes: Write[] = [...applied.writes, ...(applied.deferred ?? [])];
  const write = (key: Key, value: Uint8Array | undefined): void => {
    const item = value === undefined ? undefined : systemItem(view.item(key), value, revision);
    writes.push({ key, item });
  };
  const untilMs = Math.ceil(timeMs + limits.keepMs);
  const own = { key: idempotency.key, untilMs };
  const counters = deleteExpired(view, own, at, write);
  const waits = canDefer(applied, at.deferredAnswers);
  const answer = waits ? applied.answer : { ...applied.answer, revision };
  const kept = encodeKept(idempotency.hash, untilMs, answer);
  const bytes = counters.bytes + idempotency.key.length + kept.length;
  const isFull = counters.entries >= limits.entries || bytes > limits.bytes;
  if (isFull) return { writes: [], answer: { type: 'onceFull', revision: at.revision } };
  write(recordKey(idempotency.key), kept);
  write(queueKey(untilMs, idempotency.key), new Uint8Array());
  const [left] = queue.filter((queued, at) => at >= MAX_DUE || untilOf(queued) > timeMs);
  const isUnread = queue.length === 0 && counters.entries > 0;
  const nextMs = isUnread ? counters.dueMs : untilMs;
  const dueMs = left === undefined ? nextMs : untilOf(left);
  write(COUNTERS, encodeCounters({ entries: counters.entries + 1, bytes, dueMs }));
  return waits ? { writes: [], deferred: writes, answer } : { writes, answer };
}

/** Whether the answer can be kept without creating a revision. */
function canDefer({ answer, writes }: Applied, deferredAnswers: number | undefined): boolean {
  if (writes.length > 0 || deferredAnswers === undefined) return false;
  if (deferredAnswers >= MAX_DEFERRED_ANSWERS) return false;
  return encodeAnswer(answer).length <= MAX_DEFERRED_ANSWER_BYTES;
}

/** Deletes up to `MAX_DUE` expired answers, and an expired answer under the request's own key. */
function deleteExpired(
  view: Pick<View, 'item'>,
  own: { readonly key: string; readonly untilMs: number },
  { queue, timeMs }: { readonly queue: readonly Key[]; readonly timeMs: number },
  write: (key: Key, value: Uint8Array | undefined) => void,
): Counters {
  let { bytes, entries } = countersOf(view);
  const { dueMs } = countersOf(view);
  const gone = new Set<string>();
  const forget = (key: string): void => {
    const kept = gone.has(key) ? undefined : keptOf(view, key);
    if (kept === undefined) return;
    gone.add(key);
    entries -= 1;
    bytes -= key.length + kept.bytes;
    // Records that are about to be written again are not deleted first.
    const isOwn = key === own.key;
    if (!isOwn || kept.untilMs !== own.untilMs) write(queueKey(kept.untilMs, key), undefined);
    if (!isOwn) write(recordKey(key), undefined);
  };
  for (const queued of queue.slice(0, MAX_DUE)) {
    if (untilOf(queued) <= timeMs) forget(keyOfQueued(queued));
  }
  forget(own.key);
  return { entries, bytes, dueMs };
}

/** An answer that is too large is kept without the data that it returned. */
function encodeKept(hash: Uint8Array, untilMs: number, answer: KeptAnswer): Uint8Array {
  const whole = encodeAnswer(answer);
  const isCut = whole.length > MAX_KEPT_BYTES;
  const bytes = isCut ? encodeAnswer(cut(answer)) : whole;
  const writer = new ByteWriter(HASH_BYTES + countLength(untilMs) + 1 + bytes.length);
  writer.writeBytes(hash);
  writer.writeCount(untilMs);
  writer.writeByte(isCut ? 1 : 0);
  writer.writeBytes(bytes);
  return writer.finish();
}

function cut(answer: KeptAnswer): KeptAnswer {
  if (answer.type === 'transaction') return { ...answer, results: [] };
  if (answer.type === 'put') {
    const { prev: _, ...rest } = answer;
    return rest;
  }
  if (answer.type === 'deleted') {
    const { prev: _, ...rest } = answer;
    return rest;
  }
  if (answer.type === 'guardsFailed') return { ...answer, failed: [] };
  return answer;
}

function keptOf(view: Pick<View, 'item'>, key: string): Kept | undefined {
  const item = view.item(recordKey(key));
  if (item === undefined) return undefined;
  const reader = new ByteReader(item.value, 'kept answer');
  const hash = reader.readBytes(HASH_BYTES);
  const untilMs = reader.readCount();
  const isCut = reader.readByte() === 1;
  const answer = decodeAnswer(reader.readBytes(reader.remaining));
  return { hash, untilMs, isCut, answer, bytes: item.value.length };
}

function countersOf(view: Pick<View, 'item'>): Counters {
  const item = view.item(COUNTERS);
  if (item === undefined) return NO_COUNTERS;
  const reader = new ByteReader(item.value, 'counters');
  return { entries: reader.readCount(), bytes: reader.readCount(), dueMs: reader.readCount() };
}

function encodeCounters({ bytes, dueMs, entries }: Counters): Uint8Array {
  const length = countLength(entries) + countLength(bytes) + countLength(dueMs);
  const writer = new ByteWriter(length);
  writer.writeCount(entries);
  writer.writeCount(bytes);
  writer.writeCount(dueMs);
  return writer.finish();
}

function recordKey(key: string): Key {
  return systemKey(KEPT + key);
}

/** Keys of the queue are sorted by time. */
function queueKey(untilMs: number, key: string): Key {
  let time = '';
  let rest = untilMs;
  for (let left = TIME_BYTES; left > 0; left -= 1) {
    time = String.fromCharCode(rest % BYTE) + time;
    rest = Math.floor(rest / BYTE);
  }
  return systemKey(QUEUE + time + key);
}

function keyOfQueued(queued: Key): string {
  return unprefixed(queued).slice(1 + TIME_BYTES);
}

function untilOf(queued: Key): number {
  let untilMs = 0;
  const name = unprefixed(queued);
  for (let at = 1; at <= TIME_BYTES; at += 1) untilMs = untilMs * BYTE + name.charCodeAt(at);
  return untilMs;
}

function isSame(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, at) => byte === b[at]);
}
