/** `synod apply`: writes a plan in one transaction, which fails if one of its keys has changed since. */
import { isUtf8 } from 'node:buffer';
import { type AtomicLimits, changeBytes } from '../../client/atomic-limits.ts';
import { ConditionFailed } from '../../client/errors.ts';
import type { JsonObject } from '../../client/json.ts';
import { CommandError, EXIT } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import type { Call } from '../command-tree.ts';
import { shownKey } from '../keys/key-argument.ts';
import { sizeText } from '../../runtime/size-text.ts';
import { amount, keyCount } from '../progress.ts';
import type { Session } from '../session.ts';
import {
  type Change,
  firstFew,
  keyJson,
  makePlan,
  type PlanOptions,
  SHOWN_KEYS,
  shownName,
  WAYS_OUT,
} from './plan.ts';

interface ApplyOptions extends PlanOptions {
  readonly batches?: boolean;
  readonly yes?: boolean;
}

export async function apply(call: Call<ApplyOptions>): Promise<void> {
  const { options, session } = call;
  const { isJson, out } = session;
  const { changes, conflicts, counts, limits } = await makePlan(call);
  if (conflicts.length > 0) {
    throw new CommandError(
      EXIT.conditionFailed,
      `nothing was changed, because a lease or a TTL holds ${keyCount(conflicts.length)} of the source:`,
      [...firstFew(conflicts.map(({ key }) => shownName(key))), ...WAYS_OUT],
    );
  }
  const batches = batchesOf(changes, limits);
  if (batches.length > 1 && options.batches !== true) {
    throw new CommandError(
      EXIT.failed,
      `nothing was changed: changes of ${keyCount(changes.length)} are too much to do and undo in one revision, which takes ${amount(limits.keys, 'keys')} and ${sizeText(limits.bytes)} of JSON`,
      [`to use ${batches.length} revisions, each of which clients see:  --batches`],
    );
  }
  show(session, changes);
  if (counts.removed > 0 && process.stdin.isTTY)
    await session.confirm(`Apply this, and delete ${keyCount(counts.removed)}?`, options);
  const revisions: number[] = [];
  try {
    for (const batch of batches) revisions.push(await write(session, batch, limits));
  } catch (error) {
    if (revisions.length === 0 || !(error instanceof CommandError)) throw error;
    throw new CommandError(
      error.status,
      `incomplete: ${revisions.length} of ${batches.length} batches were written; the next: ${error.message}`,
      [...error.hints, `run it again to continue, or undo them:  ${undoOf(session, revisions)}`],
    );
  }
  const [revision, undo] = [revisions.at(-1), undoOf(session, revisions) || undefined];
  const shown = (['added', 'changed', 'removed', 'unchanged'] as const).map((name) =>
    amount(counts[name], name),
  );
  if (isJson) out.json({ ...counts, revision, undo });
  else {
    const at = revision === undefined ? [] : [`revision ${revision}`];
    out.fields('ok', ...shown, ...at);
    if (undo !== undefined) out.note(`To undo this:  ${undo}`);
  }
}

/** A pipe gets every key. A terminal gets the first few, and deletes do not hide behind puts. */
function show({ isJson, out }: Session, changes: readonly Change[]): void {
  const most = out.isTerminal && !isJson ? SHOWN_KEYS : Infinity;
  const seen = { add: 0, change: 0, remove: 0 };
  for (const { action, key } of changes) {
    if ((seen[action] += 1) > most) continue;
    if (isJson) out.json({ action, ...keyJson(key) });
    else out.fields(action, shownKey(keyJson(key)));
  }
  for (const [action, count] of Object.entries(seen)) {
    if (count > most)
      out.note(
        `... and ${amount(count - most, 'more')} to ${action}; "${out.command('diff')}" lists them all`,
      );
  }
}

/** A range would also reverse what others have written between two batches. */
function undoOf({ out }: Session, revisions: readonly number[]): string {
  const [first = 0, last = 0] = [revisions[0], revisions.at(-1)];
  if (revisions.length > 1 && last - first === revisions.length - 1)
    return out.command('undo', `${first}..${last}`);
  return revisions
    .toReversed()
    .map((one) => out.command('undo', `${one}`))
    .join(' && ');
}

/** Each batch fits into one transaction, and so does its undo. */
export function batchesOf(
  changes: readonly Change[],
  limits: AtomicLimits,
): readonly (readonly Change[])[] {
  const batches: Change[][] = [];
  let [doBytes, undoBytes] = [0, 0];
  for (const change of changes) {
    const { before, key } = change;
    const doing = changeBytes(actionOf(change));
    const undoing = changeBytes(putOrDelete(key, before?.bytes, before?.contentType));
    const last = batches.at(-1);
    const fits = Math.max(doBytes + doing, undoBytes + undoing) <= limits.bytes;
    if (last !== undefined && last.length < limits.keys && fits) {
      last.push(change);
      [doBytes, undoBytes] = [doBytes + doing, undoBytes + undoing];
    } else {
      batches.push([change]);
      [doBytes, undoBytes] = [doing, undoing];
    }
  }
  return batches;
}

function actionOf({ after, before, key }: Change): JsonObject {
  return putOrDelete(key, after?.value, after?.contentType ?? before?.contentType);
}

function putOrDelete(key: Buffer, value?: Uint8Array, contentType?: string): JsonObject {
  if (value === undefined) return { op: 'delete', ...keyJson(key) };
  return { op: 'put', ...keyJson(key), ...valueJson(value), contentType };
}

function valueJson(bytes: Uint8Array): { readonly value: string; readonly encoding: string } {
  const encoding = isUtf8(bytes) ? 'utf8' : 'base64';
  return { value: Buffer.from(bytes).toString(encoding), encoding };
}

async function write(
  session: Session,
  batch: readonly Change[],
  limits: AtomicLimits,
): Promise<number> {
  const guards = batch.map(({ before, key }) => ({
    ...keyJson(key),
    revision: before?.revision ?? 0,
  }));
  // oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
  const json = JSON.stringify({ if: guards, then: batch.map(actionOf) });
  const [{ after, before, key } = { key: Buffer.of() }] = batch;
  const isOneLarge = batch.length === 1 && Buffer.byteLength(json) > limits.bytes;
  try {
    const { revision } = await session.write(
      { undone: 'nothing was changed' },
      ({ kv }, call): Promise<{ readonly revision: number }> =>
        isOneLarge && after !== undefined
          ? kv.put(key, after.value, {
              ifRevision: before?.revision ?? 0,
              contentType: after.contentType ?? before?.contentType,
              exactType: true,
              ...call,
            })
          : kv.txn(json, { exactType: true, ...call }),
    );
    return revision;
  } catch (error) {
    const cause = error instanceof CommandError ? error.cause : undefined;
    if (!(cause instanceof ConditionFailed)) throw error;
    const failed = new Set(cause.failed);
    const changed = guards.filter((_, at) => batch.length === 1 || failed.has(at));
    throw new CommandError(
      EXIT.conditionFailed,
      `nothing was changed, because ${keyCount(changed.length)} changed since the plan:`,
      [
        ...firstFew(changed.map((guard) => printable(shownKey(guard)))),
        'look at the difference again:  synod diff',
      ],
    );
  }
}
