/**
 * Implements undo for the CLI and the web UI by restoring keys to their earlier values. Each write
 * is conditional on the revision seen when the undo was planned, so no newer value is overwritten.
 */
import { durationMs } from './duration.ts';
import { type AtomicLimits, changeBytes, type Send } from './atomic-limits.ts';
import { fromBase64, textOf } from './bytes.ts';
import { ConditionFailed, SynodError, Unavailable } from './errors.ts';
import { apiDuration } from './item.ts';
import type { JsonObject } from './json.ts';
import type { Call } from './routes/call.ts';
import {
  type ItemJson,
  KV,
  type RevisionOrigin,
  type UndoEntry,
  type UndoOptions,
} from './routes/kv.ts';

export interface Step extends UndoEntry {
  /** `Date.now()` when this undo step was planned. The restored item's TTL counts from then. */
  readonly atMs: number;
  /** Whether the earlier value is known to be shorter than the present one. */
  readonly shrinks?: boolean;
}

/**
 * Why a key is not set back. `conflict` means that the key has since been modified, `ended` that
 * the old value's lease or TTL has expired, `released` that it belonged to an etcd lock or election,
 * and `tooLarge` that it exceeds the present limits.
 */
export type Skip =
  | 'conflict'
  | 'ended'
  | 'released'
  | 'tooLarge'
  | NonNullable<UndoEntry['reason']>;

/** The outcome of undoing one key. */
export type Result = 'restored' | 'deleted' | 'same' | Skip;

const PLAN_ATTEMPTS = 4;
/** The content type of every key that is written through the etcd port. */
const ETCD_TYPE = 'application/octet-stream';

/** Names no key, because the readers of a note need rights only to the keys that were written. */
export function undoNote(from: number, options: UndoOptions): string {
  const { deletes = false, end = '', prefix = '', start = '', to = from } = options;
  const isPart = prefix.length + start.length + end.length > 0;
  const revisions = to > from ? `revisions ${from}..${to}` : `revision ${from}`;
  const limits = `${deletes ? ', deletes only' : ''}${isPart ? ', in a range of keys' : ''}`;
  return `undo of ${revisions}${limits}`;
}

/** The note of an undo or rollback, which says what it reversed, and perhaps why. */
export function reversalNote(what: string, skippedKeys: number, reason?: string): string {
  const text = skippedKeys > 0 ? `${what}, in part` : what;
  return reason === undefined ? text : `${text}: ${reason}`;
}

/**
 * Streams the undo plan, one step per changed key. Requests it again if the stream breaks.
 * `onRevision` is called once for each undone revision that the replica names.
 */
export async function* undoSteps(
  send: Send,
  from: number,
  options: UndoOptions,
  onRevision?: (origin: RevisionOrigin) => void,
): AsyncIterable<Step> {
  const seen = new Set<string | number>();
  let failure: unknown = new Error('the plan of the undo broke off: try again');
  for (let attempt = 0; attempt < PLAN_ATTEMPTS; attempt += 1) {
    const events = await send(KV.undoPlan(from, options));
    try {
      for await (const event of events) {
        if (event.event === 'bookmark') {
          for (const origin of event.revisions ?? []) {
            if (!seen.has(origin.revision)) onRevision?.(origin);
            seen.add(origin.revision);
          }
          if (event.revision === (options.to ?? from)) return;
          continue;
        }
        const name = JSON.stringify(event.key ?? [event.key64]);
        if (!seen.has(name)) yield { atMs: Date.now(), ...event };
        seen.add(name);
      }
    } catch (error) {
      if (!(error instanceof Unavailable)) throw error;
      failure = error;
    }
  }
  throw failure;
}

/** Predicts an undo step's result, assuming its key and lease are unchanged since planning. */
function expectedOf(step: Step): Result {
  if (step.released) return 'released';
  if (step.event !== 'revert') return step.reason ?? step.event;
  if (step.before === undefined) return 'deleted';
  if (step.current === 0 && isQueueKey(step.before)) return 'released';
  return remainingMs(step) > 0 ? 'restored' : 'ended';
}

/**
 * Whether an item is a place in the queue of an etcd lock or election: `NAME/LEASE`, under that
 * lease. Its owner would not know that it is back, so it would block all others until the lease ends.
 */
export function isQueueKey({
  contentType,
  key,
  key64 = '',
  lease,
}: Pick<ItemJson, 'contentType' | 'key' | 'key64'> & {
  readonly lease?: string | undefined;
}): boolean {
  if (lease === undefined || contentType !== ETCD_TYPE) return false;
  return (key ?? textOf(fromBase64(key64))).endsWith(`/${Number(lease).toString(16)}`);
}

export function isWrite(result: Result): boolean {
  return result === 'restored' || result === 'deleted';
}

export function isSkip(result: Result): result is Skip {
  return result !== 'same' && !isWrite(result);
}

function remainingMs({ atMs, before }: Step): number {
  if (before?.ttl === undefined) return Infinity;
  // Do not count down a lease's TTL, as it may have been renewed. The server checks it on write.
  return durationMs(before.ttl) - (before.lease === undefined ? Date.now() - atMs : 0);
}

/** Groups undo steps into transaction-sized batches. Steps with no write go to `onSkipped`. */
export async function* batchesOf(
  steps: AsyncIterable<Step> | Iterable<Step>,
  limits: AtomicLimits,
  onSkipped: (step: Step, result: Result) => void,
): AsyncIterable<readonly Step[]> {
  let batch: Step[] = [];
  let bytes = 0;
  for await (const step of steps) {
    const expected = expectedOf(step);
    if (!isWrite(expected)) {
      onSkipped(step, expected);
      continue;
    }
    const length = changeBytes(actionOf(step));
    if (batch.length === limits.keys || (batch.length > 0 && bytes + length > limits.bytes)) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(step);
    bytes += length;
  }
  if (batch.length > 0) yield batch;
}

/** Applies a batch of undo steps, reporting each result. Returns the revisions that it created. */
export async function writeBatch(
  send: Send,
  batch: readonly Step[],
  report: (step: Step, result: Result) => void,
  note?: string,
): Promise<readonly number[]> {
  let left = batch;
  const drop = (result: Result, test: (step: Step, at: number) => boolean): boolean => {
    const dropped = new Set(left.filter(test));
    for (const step of dropped) report(step, result);
    left = left.filter((step) => !dropped.has(step));
    return dropped.size > 0;
  };
  drop('ended', (step) => expectedOf(step) === 'ended');
  while (left.length > 0) {
    try {
      const { revision } = await send(callOf(left, note));
      for (const step of left) report(step, step.before === undefined ? 'deleted' : 'restored');
      return [revision];
    } catch (error) {
      if (!(error instanceof SynodError)) throw error;
      if (error instanceof ConditionFailed) {
        if (drop('conflict', (_, at) => left.length === 1 || error.failed.includes(at))) continue;
      } else if (error.code === 'lease_expired') {
        const lease = left[Number(error.problem['action'] ?? 0)]?.before?.lease ?? '';
        if (drop('ended', ({ before }) => before?.lease === lease)) continue;
      } else if (error.status === 413 || error.code === 'key_too_long') {
        if (drop('tooLarge', () => left.length === 1)) continue;
      } else throw error;
      if (left.length === 1) throw error;
      // Split the batch: it overwrites too much data, or the error did not say which key failed.
      const half = Math.ceil(left.length / 2);
      const first = await writeBatch(send, left.slice(0, half), report, note);
      return [...first, ...(await writeBatch(send, left.slice(half), report, note))];
    }
  }
  return [];
}

function callOf(
  batch: readonly Step[],
  note: string | undefined,
): Call<{ readonly revision: number }> {
  const [step] = batch;
  // Restore a single key with a plain put, since its value may be too large for a transaction.
  if (batch.length === 1 && step?.before !== undefined) {
    const { encoding, key, key64 = '', value } = step.before;
    const body = encoding === 'base64' ? fromBase64(value) : value;
    return KV.put(key ?? fromBase64(key64), body, {
      ifRevision: step.current,
      note,
      exactType: true,
      ...traitsOf(step, step.before),
    });
  }
  const guards = batch.map(({ current, key, key64 }) => ({ key, key64, revision: current }));
  // oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
  return KV.txn(JSON.stringify({ if: guards, then: batch.map(actionOf) }), {
    note,
    exactType: true,
  });
}

function actionOf(step: Step): JsonObject {
  const { before, key, key64 } = step;
  if (before === undefined) return { op: 'delete', key, key64 };
  return {
    op: 'put',
    key,
    key64,
    value: before.value,
    encoding: before.encoding,
    ...traitsOf(step, before),
  };
}

function traitsOf(step: Step, { contentType, lease, ttl }: ItemJson) {
  const hasOwnTtl = ttl !== undefined && lease === undefined;
  return {
    contentType,
    lease,
    ttl: hasOwnTtl ? apiDuration(Math.max(1, remainingMs(step))) : undefined,
  };
}
