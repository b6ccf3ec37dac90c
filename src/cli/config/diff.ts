/** `synod diff`: shows, line by line, what `synod apply` would change. */
import { isUtf8 } from 'node:buffer';
import { structuredPatch } from 'diff';
import { EXIT } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import type { Call } from '../command-tree.ts';
import { shownKey } from '../keys/key-argument.ts';
import { refuseBeside } from '../option-pairs.ts';
import { amount } from '../progress.ts';
import { batchesOf } from './apply.ts';
import { type Change, keyJson, makePlan, type PlanOptions, WAYS_OUT } from './plan.ts';
import { typeNameOf } from './typed-value.ts';

/** Comparing takes quadratic time. Beyond this many different lines, all are shown. */
const MAX_EDITS = 2_000;

interface DiffOptions extends PlanOptions {
  readonly brief?: boolean;
  readonly showValues?: boolean;
}

export async function diff(call: Call<DiffOptions>): Promise<number> {
  const { options, session } = call;
  const { isJson, out } = session;
  refuseBeside(options, 'brief', ['showValues']);
  // Some CI systems give their jobs a terminal. A new value is hidden too: it may be mostly the old.
  const isWatched = out.isTerminal && !process.env['CI'];
  const showsValues = options.showValues ?? (isWatched && options.brief !== true);
  const { changes, conflicts, counts, limits, revision } = await makePlan(call);
  const show = (change: Change, action: string, why?: string): void => {
    const key = keyJson(change.key);
    const lines = showsValues ? linesOf(change) : undefined;
    const type = typeChangeOf(change);
    if (isJson) return out.json({ action, ...key, type, lines });
    const remark = why ?? type;
    out.fields(action, shownKey(key), ...(remark === undefined ? [] : [remark]));
    // Escaped also for a pipe, so that a carriage return shows.
    for (const line of lines ?? []) out.line(`  ${line.split('\t').map(printable).join('\t')}`);
  };
  for (const change of changes) show(change, change.action);
  for (const one of conflicts)
    show(one, 'conflict', `it has a ${one.before?.lease === undefined ? 'TTL' : 'lease'}`);
  const differs = changes.length + conflicts.length > 0;
  const { added, changed, removed, unchanged } = counts;
  if (isJson) out.json({ ...counts, conflicts: conflicts.length, revision });
  else {
    out.note(
      `${amount(added, 'to add')}, ${amount(changed, 'to change')}, ${amount(removed, 'to remove')}, ${amount(unchanged, 'unchanged')}, as of revision ${revision}`,
    );
    if (differs && !showsValues && options.brief !== true)
      out.note('Values are hidden, as this may be a log. To see them:  --show-values');
  }
  if (conflicts.length > 0)
    out.note(`"apply" writes nothing while there is a conflict: ${WAYS_OUT.join('\n  ')}`);
  if (batchesOf(changes, limits).length > 1)
    out.note('This is too much for one revision, so "apply" refuses it without:  --batches');
  return differs ? EXIT.differs : EXIT.done;
}

/** Such as `string to number`. It gives no value away, and may be all that changes. */
function typeChangeOf({ after, before }: Change): string | undefined {
  if (after === undefined || before === undefined) return undefined;
  const { contentType = before.contentType, value } = after;
  const [old, next] = [typeNameOf(before), typeNameOf({ contentType, text: value.toString() })];
  return old === next ? undefined : `${old} to ${next}`;
}

function linesOf({ after, before }: Change): readonly string[] {
  const [old, next] = [Buffer.from(before?.bytes ?? []), after?.value ?? Buffer.of()];
  const type =
    before &&
    after?.contentType !== undefined &&
    after.contentType !== before.contentType &&
    after.isLiteral === undefined
      ? [`content type: ${before.contentType}, then ${after.contentType}`]
      : [];
  if (old.equals(next)) return type;
  if (![old, next].every((bytes) => isUtf8(bytes) && !bytes.includes(0)))
    return [...type, `binary: ${old.length} bytes, then ${next.length}`];
  const [from, to] = [old.toString(), next.toString()];
  const patch = structuredPatch('', '', from, to, '', '', { context: 3, maxEditLength: MAX_EDITS });
  const lines = patch?.hunks.flatMap((hunk) => [
    ...(hunk.oldStart > 1 ? [`@@ line ${hunk.oldStart}`] : []),
    ...hunk.lines,
  ]) ?? [
    ...from.split('\n').map((line) => `-${line}`),
    ...to.split('\n').map((line) => `+${line}`),
  ];
  // Most values end without a newline, so that is only worth saying if it changes.
  const endChanges = before && after && from.endsWith('\n') !== to.endsWith('\n');
  return [...type, ...lines.filter((line) => endChanges === true || !line.startsWith('\\'))];
}
