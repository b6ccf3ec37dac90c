/** `synod apply`: writes a plan in one transaction, which fails if one of its keys has changed since. */
import { isUtf8 } from 'node:buffer';
import { ConditionFailed } from '../../client/errors.ts';
import { ATOMIC_BYTES, ATOMIC_KEYS } from '../../client/undo.ts';
import { MAX_NOTE_BYTES } from '../../kv/authorship.ts';
import { CommandError, EXIT, UsageError } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import type { Call } from '../command-tree.ts';
import { maxValueBytes } from '../keys/import.ts';
import { shownKey } from '../keys/key-argument.ts';
import { amount, keyCount } from '../progress.ts';
import type { Session } from '../session.ts';
import { type Change, keyJson, makePlan, type PlanOptions } from './plan.ts';

interface ApplyOptions extends PlanOptions {
  readonly batches?: boolean;
  readonly note?: string;
  readonly yes?: boolean;
}

/** More than the fields beside the key and the value, in a transaction and in a step of an undo. */
const FIELD_BYTES = 300;

export async function apply(call: Call<ApplyOptions>): Promise<void> {
  const { options, session } = call;
  const { isJson, out } = session;
  const note = noteOf(options);
  const { changes, counts, skipped } = await makePlan(call);
  const batches = batchesOf(changes);
  if (batches.length > 1 && options.batches !== true) {
    throw new CommandError(
      EXIT.failed,
      `nothing was changed: changes of ${keyCount(changes.length)} are too much to do and undo in one revision, which takes ${ATOMIC_KEYS} keys and 3 MiB`,
      [`to use ${batches.length} revisions, each of which clients see:  --batches`],
    );
  }
  await refuseLargeValues(session, changes);
  for (const { action, key } of changes) {
    if (isJson) out.json({ action, ...keyJson(key) });
    else out.fields(action, shownKey(keyJson(key)));
  }
  if (counts.removed > 0 && process.stdin.isTTY)
    await session.confirm(`Apply this, and delete ${keyCount(counts.removed)}?`, options);
  const revisions: number[] = [];
  try {
    for (const batch of batches) revisions.push(await write(session, batch, note));
  } catch (error) {
    if (revisions.length === 0 || !(error instanceof CommandError)) throw error;
    throw new CommandError(
      error.status,
      `incomplete: ${revisions.length} of ${batches.length} batches were written; the next: ${error.message}`,
      [...error.hints, `run it again to continue, or undo them:  ${undoOf(revisions)}`],
    );
  }
  const [revision, undo] = [revisions.at(-1), undoOf(revisions) || undefined];
  const shown = (['added', 'changed', 'removed', 'unchanged'] as const).map((name) =>
    amount(counts[name], name),
  );
  if (isJson) out.json({ ...counts, revision, undo });
  else {
    const at = revision === undefined ? [] : [`revision ${revision}`];
    out.fields(skipped === 0 ? 'ok' : 'incomplete', ...shown, ...at);
    if (undo !== undefined) out.note(`To undo this:  ${undo}`);
  }
  if (skipped === 0) return;
  throw new CommandError(
    EXIT.conditionFailed,
    `incomplete: ${keyCount(skipped)} with a lease or a TTL kept another value`,
    ['delete such a key first, or take it out of the source'],
  );
}

function noteOf({ note }: ApplyOptions): string | undefined {
  const bytes = Buffer.byteLength(note ?? '');
  if (bytes <= MAX_NOTE_BYTES) return note;
  throw new UsageError(`--note has ${bytes} bytes; at most ${MAX_NOTE_BYTES} are allowed`);
}

/** A range would also reverse what others have written between two batches. */
function undoOf(revisions: readonly number[]): string {
  const [first = 0, last = 0] = [revisions[0], revisions.at(-1)];
  if (revisions.length > 1 && last - first === revisions.length - 1)
    return `synod undo ${first}..${last}`;
  return revisions
    .toReversed()
    .map((one) => `synod undo ${one}`)
    .join(' && ');
}

async function refuseLargeValues(session: Session, changes: readonly Change[]): Promise<void> {
  const maxBytes = changes.length === 0 ? Infinity : await maxValueBytes(session);
  for (const { after, key } of changes) {
    if (after === undefined || after.value.length <= maxBytes) continue;
    const text = `nothing was changed: "${printable(key.toString())}" has ${after.value.length} bytes; at most ${maxBytes} are allowed`;
    throw new CommandError(EXIT.failed, text, ['leave it out, or raise limits.valueBytes']);
  }
}

/** Each batch fits into one transaction, and so does its undo. */
function batchesOf(changes: readonly Change[]): readonly (readonly Change[])[] {
  const batches: Change[][] = [];
  let [doBytes, undoBytes] = [0, 0];
  for (const change of changes) {
    const { after, before, key } = change;
    const sizeOf = (value: Uint8Array = Buffer.of(), type = ''): number =>
      FIELD_BYTES +
      Buffer.byteLength(JSON.stringify([keyJson(key), keyJson(key), valueJson(value), type]));
    const [doing, undoing] = [
      sizeOf(after?.value, after?.contentType ?? before?.contentType),
      sizeOf(before?.bytes, before?.contentType),
    ];
    const last = batches.at(-1);
    const fits = Math.max(doBytes + doing, undoBytes + undoing) <= ATOMIC_BYTES;
    if (last !== undefined && last.length < ATOMIC_KEYS && fits) {
      last.push(change);
      [doBytes, undoBytes] = [doBytes + doing, undoBytes + undoing];
    } else {
      batches.push([change]);
      [doBytes, undoBytes] = [doing, undoing];
    }
  }
  return batches;
}

function valueJson(bytes: Uint8Array): { readonly value: string; readonly encoding: string } {
  const encoding = isUtf8(bytes) ? 'utf8' : 'base64';
  return { value: Buffer.from(bytes).toString(encoding), encoding };
}

async function write(
  session: Session,
  batch: readonly Change[],
  note: string | undefined,
): Promise<number> {
  const guards = batch.map(({ before, key }) => ({
    ...keyJson(key),
    revision: before?.revision ?? 0,
  }));
  const actions = batch.map(({ after, before, key }) =>
    after === undefined
      ? { op: 'delete', ...keyJson(key) }
      : {
          op: 'put',
          ...keyJson(key),
          ...valueJson(after.value),
          contentType: after.contentType ?? before?.contentType,
        },
  );
  // oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
  const json = JSON.stringify({ if: guards, then: actions });
  const [{ after, before, key } = { key: Buffer.of() }] = batch;
  const isOneLarge = batch.length === 1 && Buffer.byteLength(json) > ATOMIC_BYTES;
  try {
    const { revision } = await session.write(
      { undone: 'nothing was changed' },
      ({ kv }, call): Promise<{ readonly revision: number }> =>
        isOneLarge && after !== undefined
          ? kv.put(key, after.value, {
              ifRevision: before?.revision ?? 0,
              contentType: after.contentType ?? before?.contentType,
              note,
              ...call,
            })
          : kv.txn(json, { note, ...call }),
    );
    return revision;
  } catch (error) {
    const cause = error instanceof CommandError ? error.cause : undefined;
    if (!(cause instanceof ConditionFailed)) throw error;
    const changed = guards.filter((_, at) => batch.length === 1 || cause.failed.includes(at));
    throw new CommandError(
      EXIT.conditionFailed,
      `nothing was changed, because ${keyCount(changed.length)} changed since the plan:`,
      [
        ...changed.map((guard) => printable(shownKey(guard))),
        'look at the difference again:  synod diff',
      ],
    );
  }
}
