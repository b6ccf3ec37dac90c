/**
 * Sets keys back with guarded writes, for the undo of the CLI and of the web UI. Each write requires
 * that its key is still as the plan saw it, so a newer value is never overwritten.
 */
import { bytesOf, fromBase64 } from './bytes.ts';
import { ConditionFailed, SynodError, Unavailable } from './errors.ts';
import { apiDuration, durationMs } from './item.ts';
import type { Call } from './routes/call.ts';
import { type ItemJson, KV, type Reversal, type UndoOptions } from './routes/kv.ts';

export type Send = <Result>(call: Call<Result>) => Promise<Result>;

export interface Step extends Reversal {
  /** `Date.now()` when the step was planned. The earlier item's TTL counts from then. */
  readonly atMs: number;
}

/** `conflict`: the key has changed again. `ended`: its earlier lease or TTL is over. */
export type Result = 'restored' | 'deleted' | 'same' | 'conflict' | 'ended';

/** A transaction has at most 1,000 parts and 4 MiB, and each key takes a guard and an action. */
const ATOMIC_KEYS = 500;
const ATOMIC_BYTES = 3 * 1024 * 1024;
const PLAN_ATTEMPTS = 4;

/** Yields one step for each key that the revisions changed. Starts over if the replica fails. */
export async function* undoSteps(
  send: Send,
  from: number,
  options: UndoOptions,
): AsyncIterable<Step> {
  const seen = new Set<string>();
  let failure: unknown = new Error('the plan of the undo broke off: try again');
  for (let attempt = 0; attempt < PLAN_ATTEMPTS; attempt += 1) {
    const events = await send(KV.undoPlan(from, options));
    try {
      for await (const event of events) {
        if (event.event === 'bookmark') {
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

/** What the step would do now, unless its key or its lease has changed since it was planned. */
function expectedOf(step: Step): Result {
  if (step.event !== 'revert') return step.event;
  if (step.before === undefined) return 'deleted';
  return remainingMs(step) > 0 ? 'restored' : 'ended';
}

export function isWrite(result: Result): boolean {
  return result === 'restored' || result === 'deleted';
}

function remainingMs({ atMs, before }: Step): number {
  if (before?.ttl === undefined) return Infinity;
  // A lease may have been renewed since the plan. The cluster checks it when the key is written.
  return durationMs(before.ttl) - (before.lease === undefined ? Date.now() - atMs : 0);
}

/** Groups steps into batches whose writes fit into one transaction. Reports the others at once. */
export async function* batchesOf(
  steps: AsyncIterable<Step>,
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
    const { length } = bytesOf(JSON.stringify(step));
    if (batch.length === ATOMIC_KEYS || (batch.length > 0 && bytes + length > ATOMIC_BYTES)) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(step);
    bytes += length;
  }
  if (batch.length > 0) yield batch;
}

/** Writes a batch, and reports the result of each step. Returns the revisions that it created. */
export async function writeBatch(
  send: Send,
  batch: readonly Step[],
  report: (step: Step, result: Result) => void,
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
      const { revision } = await send(callOf(left));
      for (const step of left) report(step, step.before === undefined ? 'deleted' : 'restored');
      return [revision];
    } catch (error) {
      if (!(error instanceof SynodError)) throw error;
      if (error instanceof ConditionFailed) {
        if (drop('conflict', (_, at) => left.length === 1 || error.failed.includes(at))) continue;
      } else if (error.code === 'lease_expired') {
        const lease = left[Number(error.problem['action'] ?? 0)]?.before?.lease ?? '';
        if (drop('ended', ({ before }) => before?.lease === lease)) continue;
      } else if (error.status !== 413) throw error;
      if (left.length === 1) throw error;
      // The values to be overwritten are too large together, or the culprit was not named.
      const half = Math.ceil(left.length / 2);
      const first = await writeBatch(send, left.slice(0, half), report);
      return [...first, ...(await writeBatch(send, left.slice(half), report))];
    }
  }
  return [];
}

function callOf(batch: readonly Step[]): Call<{ readonly revision: number }> {
  const [step] = batch;
  // A value may be too large for a transaction, but never for a put.
  if (batch.length === 1 && step?.before !== undefined) {
    const { encoding, key, key64 = '', value } = step.before;
    const body = encoding === 'base64' ? fromBase64(value) : value;
    return KV.put(key ?? fromBase64(key64), body, {
      ifRevision: step.current,
      ...traitsOf(step, step.before),
    });
  }
  const guards = batch.map(({ current, key, key64 }) => ({ key, key64, revision: current }));
  // oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
  return KV.txn(JSON.stringify({ if: guards, then: batch.map(actionOf) }));
}

function actionOf(step: Step): object {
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
