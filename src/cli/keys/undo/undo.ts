/** `synod undo`: reverses the changes of some revisions. */
import { undoNote, undoSteps } from '../../../client/undo.ts';
import { KV } from '../../../client/routes/kv.ts';
import { UsageError } from '../../../process/exit-status.ts';
import type { Call } from '../../command-tree.ts';
import { parseWhole } from '../../durations.ts';
import { momentText, readerOf, type UndoRunOptions, runUndo } from './undo-run.ts';
import { UndoneRevisions } from './undone-revisions.ts';

export interface UndoOptions extends UndoRunOptions {
  readonly deletes?: boolean;
  readonly prefix?: string;
  readonly start?: string;
  readonly end?: string;
}

export async function undo({
  args: [text = ''],
  options,
  session,
}: Call<UndoOptions>): Promise<number> {
  const { deletes, end, overwriteLeased, prefix, start } = options;
  const [, first, last = first] = /^(\d+)(?:\.\.(\d+|now))?$/.exec(text) ?? [];
  if (first === undefined || last === undefined) {
    throw new UsageError(
      `"${text}" is not a revision; write it like 42, 42..45 or 42..now`,
      '"synod history --prefix P" shows the revisions of a prefix, and "synod rollback" takes a time',
    );
  }
  const from = parseWhole('REVISION', first, 1);
  const revision = last === 'now' ? undefined : parseWhole('the last revision', last, from);
  const read = readerOf(session);
  const moment = await read(KV.moment({ revision }));
  const to = Math.max(from, moment.revision);
  const title = `Undoing ${to > from ? `revision ${from} to ` : ''}${momentText(moment)}`;
  const scope = { to, deletes, overwriteLeased, prefix, start, end };
  const undone = new UndoneRevisions();
  const steps = undoSteps(read, from, scope, undone.add);
  return runUndo(session, options, { title, steps, undone, note: undoNote(from, scope) });
}
