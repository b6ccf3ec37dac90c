/** `synod backup verify`: checks a backup, or shows what an archive can restore. */
import { checkArchive } from '../../backup/archive-check.ts';
import { type Archive, momentText, type Position } from '../../backup/archive.ts';
import { findSource, plainBackup, type SourceOptions } from '../../backup/backup-source.ts';
import { metered } from '../../backup/reporter.ts';
import { EXIT } from '../../process/exit-status.ts';
import {
  type ByteStream,
  checkBackup,
  type CheckedBackup,
} from '../../storage/state/backup-streams.ts';
import type { Call } from '../command-tree.ts';
import { amount, keyCount, Progress } from '../progress.ts';
import type { Session } from '../session.ts';
import type { Target } from './backup-target.ts';
import { type SourceFlags, sourceOptions } from './source-options.ts';

export async function verifyBackup({
  args,
  options,
  session,
}: Call<SourceFlags>): Promise<number | void> {
  const source = await sourceOptions(args[0] ?? '', options, session.out);
  const found = await findSource(source);
  if ('store' in found) return verifyArchive(session, found, source);
  await reportBackup(
    session,
    { type: 'file', name: found.name },
    plainBackup(found, source.identity),
    checkBackup,
  );
}

async function verifyArchive(
  { isJson, out }: Session,
  archive: Archive,
  { identity, reporter }: SourceOptions,
): Promise<number> {
  const namesOnly = archive.recipients.length > 0 && identity === undefined;
  if (!namesOnly) archive.requireIdentity();
  const { periods, problems } = await checkArchive(archive, reporter, namesOnly);
  const verified = !namesOnly && problems.length === 0;
  if (isJson) {
    const spans = periods.map(({ from, to }) => ({ from: jsonOf(from), to: jsonOf(to) }));
    out.json({ clusterId: archive.clusterId, periods: spans, problems, verified });
  } else {
    for (const { from, to } of periods)
      out.fields(
        `from ${momentText(from)}`,
        `to ${momentText(to)}`,
        namesOnly ? 'not read' : 'verified',
      );
    for (const problem of problems) out.note(`synod: ${problem}`);
    if (problems.length > 0)
      out.note(
        '  if the last period does not reach the present, move damaged files away and restart "backup --follow"',
      );
  }
  archive.requireIdentity();
  return verified ? EXIT.done : EXIT.failed;
}

function jsonOf({ revision, wallMs }: Position): object {
  return { revision, time: new Date(wallMs).toISOString() };
}

/** Shows the progress of `check`, and then prints what the backup contains. */
export async function reportBackup(
  { isJson, out }: Session,
  { name, type }: Target,
  stream: ByteStream,
  check: (stream: ByteStream) => Promise<CheckedBackup>,
): Promise<void> {
  let bytes = 0;
  const counted = metered(stream, new Progress(out, { unit: 'bytes' }), ({ length }) => {
    bytes += length;
    return length;
  });
  const { head, keys } = await check(counted);
  const fields = [keyCount(keys), `revision ${head.revision}`, amount(bytes, 'bytes'), 'verified'];
  const json = { file: name, keys, revision: head.revision, bytes };
  if (type === 'output') out.note(isJson ? JSON.stringify(json) : fields.join(', '));
  else if (isJson) out.json(json);
  else out.fields(name, ...fields);
}
