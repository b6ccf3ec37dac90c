/** What `synod undo` and `synod rollback` share: show the plan, ask, write, and report. */
import { SynodError } from '../../../client/client.ts';
import type { Send } from '../../../client/atomic-limits.ts';
import {
  batchesOf,
  isWrite,
  type Result,
  reversalNote,
  type Step,
  writeBatch,
} from '../../../client/undo.ts';
import { sizeMs } from '../../../client/requests.ts';
import type { Moment } from '../../../client/routes/kv.ts';
import { MAX_NOTE_BYTES } from '../../../kv/authorship.ts';
import { refuseLongNote } from '../authorship-text.ts';
import { CommandError, EXIT } from '../../../process/exit-status.ts';
import { amount, keyCount, Progress } from '../../progress.ts';
import { limitsOf } from '../../revision-limits.ts';
import { failureOf, type Session } from '../../session.ts';
import { shownKey } from '../key-argument.ts';
import { SavedPlan } from './saved-plan.ts';
import type { UndoneRevisions } from './undone-revisions.ts';

export interface UndoRunOptions {
  readonly dryRun?: boolean;
  readonly note?: string;
  readonly overwriteLeased?: boolean;
  readonly yes?: boolean;
}

interface Undo {
  readonly title: string;
  readonly steps: AsyncIterable<Step>;
  /** Complete once `steps` has ended. */
  readonly undone: UndoneRevisions;
  /** What it reverses, for the history. */
  readonly note: string;
}

type Counts = Record<Result, number>;

/** Maximum writes listed in the preview, except with `--dry-run`. Skipped keys are all listed. */
const SHOWN_WRITES = 20;
/** Leaves room in the note for what was reversed. */
const MAX_REASON_BYTES = MAX_NOTE_BYTES - 124;
const LINES = {
  restored: ['restore'],
  deleted: ['delete'],
  conflict: ['skip', 'it has changed again'],
  ended: ['skip', 'its lease or TTL has ended'],
  leased: ['skip', 'a live lease holds it'],
  released: ['skip', 'it belongs to an etcd lock or election, which its owner must take again'],
  forbidden: ['skip', 'this token may not attach its lease'],
  tooLarge: ['skip', 'it exceeds the size limits'],
} as const;

/** Returns a request function for planning an undo. It adds advice to errors of the history. */
export function readerOf(session: Session): Send {
  return (call) =>
    session
      .read((client, { signal }) => client.send({ ...call, signal }))
      .catch((error: unknown) => {
        if (!(error instanceof SynodError)) throw error;
        if (error.code === 'ambiguous_time') {
          throw new CommandError(EXIT.failed, `nothing was changed: ${error.detail}`, [
            'to find the revision:  synod history --prefix PREFIX',
          ]);
        }
        if (error.code !== 'compacted') throw error;
        throw new CommandError(EXIT.failed, `nothing was changed: ${error.detail}`, [
          `rollback can go as far as:  --to ${Number(error.problem['oldestRevision'])}`,
          'a backup or an archive may go further back:  synod rollback PREFIX --from SOURCE',
        ]);
      });
}

export function momentText({ revision, time }: Moment): string {
  return `revision ${revision}${time === undefined ? '' : ` (${time})`}`;
}

export async function runUndo(
  session: Session,
  options: UndoRunOptions,
  { note, steps, title, undone }: Undo,
): Promise<number> {
  const { out } = session;
  const { dryRun = false, note: reason } = options;
  refuseLongNote(reason, MAX_REASON_BYTES);
  const plan = new SavedPlan(await limitsOf(session));
  try {
    out.note(`${title}${session.context ? `, in the context "${session.context.name}"` : ''}.`);
    const counts = await preview(session, steps, plan, dryRun ? Infinity : SHOWN_WRITES);
    const { batchCount } = plan;
    undone.show(out);
    if (counts.leased > 0) {
      out.note(
        'Keys under a live lease are left alone, because they may be held locks. --overwrite-leased sets them back too.',
      );
    }
    if (batchCount > 1) {
      out.note(
        `This is too large to be atomic: it takes ${amount(batchCount, 'transactions')}, and clients see each of them. If it is interrupted, run it again with the revision shown above.`,
      );
    }
    const question = `Restore ${keyCount(counts.restored)} and delete ${keyCount(counts.deleted)}?`;
    if (!dryRun && batchCount > 0) await session.confirm(question, options);
    const kept = reversalNote(note, skippedIn(counts), reason);
    const revisions = dryRun ? [] : await write(session, plan, counts, kept);
    if (batchCount === 1 && revisions.length > 1)
      out.note(`This was too large to be atomic: it took ${revisions.length} transactions.`);
    const atomic = Math.max(batchCount, revisions.length) <= 1;
    if (session.isJson)
      out.json({
        dryRun,
        incomplete: skippedIn(counts) > 0,
        ...counts,
        atomic,
        firstRevision: revisions[0],
        revision: revisions.at(-1),
        ...undone.json,
      });
    else out.fields(...summaryOf(counts, revisions, dryRun));
    return skippedIn(counts) > 0 && !dryRun ? EXIT.conditionFailed : EXIT.done;
  } finally {
    plan.close();
  }
}

async function preview(
  session: Session,
  steps: AsyncIterable<Step>,
  plan: SavedPlan,
  maxShown: number,
): Promise<Counts> {
  const counts = {
    restored: 0,
    deleted: 0,
    same: 0,
    conflict: 0,
    ended: 0,
    leased: 0,
    released: 0,
    forbidden: 0,
    tooLarge: 0,
  };
  const progress = new Progress(session.out, { unit: 'keys compared' });
  let seen = 0;
  const count = (step: Step, result: Result): void => {
    counts[result] += 1;
    seen += 1;
    progress.at(seen);
    if (!isWrite(result) || counts.restored + counts.deleted <= maxShown)
      show(session, progress, step, result);
  };
  for await (const batch of batchesOf(steps, plan.limits, count)) {
    for (const step of batch) count(step, step.before === undefined ? 'deleted' : 'restored');
    plan.add(batch);
  }
  progress.end();
  const hidden = counts.restored + counts.deleted - maxShown;
  if (hidden > 0) session.out.note(`... and ${amount(hidden, 'more')}; --dry-run lists them all`);
  if (seen === 0) session.out.note('No key is affected.');
  return counts;
}

/** Applies the undo plan, updates `counts` to the actual results, and returns the new revisions. */
async function write(
  session: Session,
  plan: SavedPlan,
  counts: Counts,
  note: string,
): Promise<readonly number[]> {
  const progress = new Progress(session.out, {
    unit: 'keys',
    total: counts.restored + counts.deleted,
  });
  const revisions: number[] = [];
  const send: Send = (call) => {
    const extraMs = session.hasDefaultTimeout ? sizeMs(call.body) : 0;
    return session.client.send({ ...call, timeoutMs: session.timeoutMs + extraMs });
  };
  [counts.restored, counts.deleted] = [0, 0];
  const report = (step: Step, result: Result): void => {
    counts[result] += 1;
    if (!isWrite(result)) show(session, progress, step, result);
  };
  try {
    for await (const batch of batchesOf(plan.steps(), plan.limits, report)) {
      revisions.push(...(await writeBatch(send, batch, report, note)));
      progress.at(counts.restored + counts.deleted);
    }
    return revisions;
  } catch (error) {
    if (!(error instanceof SynodError)) throw error;
    throw stoppedBy(error, counts.restored + counts.deleted);
  } finally {
    progress.end();
  }
}

function stoppedBy(error: SynodError, writtenKeys: number): CommandError {
  const { message, status } = failureOf(error, 'not written');
  const hint =
    status === EXIT.notAllowed
      ? 'this needs a token that may write these keys and use their leases'
      : 'to continue, run it again with the revision shown above; finished keys are skipped';
  if (status === EXIT.unknown) {
    const before =
      writtenKeys === 0 ? '' : `; before that, the undo wrote ${keyCount(writtenKeys)}`;
    const text = `${message}; the keys of this request may have been set back${before}`;
    return new CommandError(status, text, [hint]);
  }
  if (writtenKeys === 0) return new CommandError(status, `nothing was changed: ${message}`, [hint]);
  const text = `incomplete: stopped after ${keyCount(writtenKeys)}: ${message}`;
  return new CommandError(EXIT.conditionFailed, text, [hint]);
}

function skippedIn({ conflict, ended, forbidden, leased, released, tooLarge }: Counts): number {
  return conflict + ended + forbidden + leased + released + tooLarge;
}

function show({ isJson, out }: Session, progress: Progress, step: Step, result: Result): void {
  if (result === 'same') return;
  const [action, ...why] = LINES[result];
  progress.end();
  if (isJson)
    out.json({
      action,
      key: step.key,
      key64: step.key64,
      ...(why.length > 0 && { reason: result }),
    });
  else out.fields(action, shownKey(step), ...why);
}

function summaryOf(
  counts: Counts,
  revisions: readonly number[],
  isDryRun: boolean,
): readonly string[] {
  const { deleted, restored, same } = counts;
  const skipped = skippedIn(counts);
  const range = [...new Set([revisions[0], revisions.at(-1)])].join('..');
  return [
    isDryRun ? 'dry run' : skipped > 0 ? 'incomplete' : 'ok',
    amount(restored, isDryRun ? 'to restore' : 'restored'),
    amount(deleted, isDryRun ? 'to delete' : 'deleted'),
    ...(skipped > 0 ? [amount(skipped, 'skipped')] : []),
    ...(same > 0 ? [amount(same, 'already as before')] : []),
    ...(revisions.length > 0 ? [`revision ${range}`] : []),
  ];
}
