/** `synod diff`: shows, line by line, what `synod apply` would change. */
import { isUtf8 } from 'node:buffer';
import { structuredPatch } from 'diff';
import { EXIT } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import type { Call } from '../command-tree.ts';
import { shownKey } from '../keys/key-argument.ts';
import { amount } from '../progress.ts';
import { type Change, keyJson, makePlan, type PlanOptions } from './plan.ts';

/** Comparing takes quadratic time. Beyond this many different lines, all are shown. */
const MAX_EDITS = 2_000;

export async function diff(
  call: Call<PlanOptions & { readonly brief?: boolean }>,
): Promise<number> {
  const { isJson, out } = call.session;
  const { changes, counts, revision, skipped } = await makePlan(call);
  for (const change of changes) {
    const [{ action }, key] = [change, keyJson(change.key)];
    const lines = call.options.brief === true ? undefined : linesOf(change);
    if (isJson) out.json({ action, ...key, lines });
    else {
      out.fields(action, shownKey(key));
      // Escaped also for a pipe, which is usually the log of a CI job. So a carriage return shows.
      for (const line of lines ?? []) out.line(`  ${line.split('\t').map(printable).join('\t')}`);
    }
  }
  const { added, changed, removed, unchanged } = counts;
  if (isJson) out.json({ ...counts, revision });
  else
    out.note(
      `${amount(added, 'to add')}, ${amount(changed, 'to change')}, ${amount(removed, 'to remove')}, ${amount(unchanged, 'unchanged')}, as of revision ${revision}`,
    );
  return changes.length + skipped === 0 ? EXIT.done : EXIT.differs;
}

function linesOf({ after, before }: Change): readonly string[] {
  const [old, next] = [Buffer.from(before?.bytes ?? []), after?.value ?? Buffer.of()];
  const type =
    before && after?.contentType !== undefined && after.contentType !== before.contentType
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
