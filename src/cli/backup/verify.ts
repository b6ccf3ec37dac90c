/** `synod backup verify`: checks a backup, or shows what an archive can restore. */
import { checkArchive, type Period } from '../../backup/archive-check.ts';
import { momentText, type Position } from '../../backup/archive-names.ts';
import { withReplay } from '../../backup/archive-replay.ts';
import type { Archive } from '../../backup/archive.ts';
import { BackupError } from '../../backup/backup-error.ts';
import {
  findSource,
  plainBackup,
  type SourceOptions,
  withDatabase,
} from '../../backup/backup-source.ts';
import { metered, type Reporter } from '../../backup/reporter.ts';
import type { Flaw } from '../../kv/soundness/repair-draft.ts';
import { CommandError, EXIT } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import { fillState } from '../../storage/directory/new-state.ts';
import { flawsOf } from '../../storage/directory/state-repair.ts';
import type { BackupHead } from '../../storage/state/backup-file.ts';
import {
  type ByteStream,
  checkBackup,
  type CheckedBackup,
  withBackup,
} from '../../recovery/backup-streams.ts';
import type { Call } from '../command-tree.ts';
import { amount, keyCount, Progress } from '../progress.ts';
import type { Session } from '../session.ts';
import type { Target } from './backup-target.ts';
import { type SourceFlags, sourceOptions } from './source-options.ts';

const OLD_PROBLEM =
  '  this is in the past: the last period reaches the end of the archive, and retention will delete the rest';
const PRESENT_PROBLEM =
  '  the newest writes cannot be restored: move damaged files away, and restart "backup --follow"';
const UNSOUND =
  'a restore repairs this, and says what it drops. If the cluster still runs, a delete can stop it: restore it, or use "synod recover"';
const NAMED_FLAWS = 10;

export async function verifyBackup({
  args,
  options,
  session,
}: Call<SourceFlags & { readonly replay?: boolean }>): Promise<number | void> {
  const source = await sourceOptions(args[0] ?? '', options, session.out);
  const found = await findSource(source);
  if ('store' in found) return verifyArchive(session, found, source, options.replay === true);
  await reportBackup(
    session,
    { type: 'file', name: found.name },
    plainBackup(found, source.identity),
    options.replay === true ? loadBackup : checkBackup,
  );
}

/** Loads a single backup into a temporary engine, as a restore would, and checks its state. */
function loadBackup(stream: ByteStream): Promise<CheckedBackup> {
  return withBackup(stream, async ({ content, head }) => {
    const owner = { clusterId: head.clusterId, replicaId: 0, incarnation: '' };
    const flaws = await withDatabase(async (database) =>
      flawsOf(await fillState(database, owner, content)),
    );
    if (flaws.length > 0) throw new CommandError(EXIT.failed, flawText(head, flaws), [UNSOUND]);
    return { head, keys: content.keys };
  });
}

function flawText({ revision }: Pick<Position, 'revision'>, flaws: readonly Flaw[]): string {
  const named = flaws.slice(0, NAMED_FLAWS).map(({ problem }) => printable(problem));
  if (flaws.length > named.length) named.push(`and ${amount(flaws.length - named.length, 'more')}`);
  return `the state of revision ${revision} is inconsistent: ${named.join('; ')}`;
}

interface ReplayFailure {
  readonly text: string;
  /** Whether the period can be restored, with a repair. */
  readonly isRepairable: boolean;
}

async function verifyArchive(
  { isJson, out }: Session,
  archive: Archive,
  { identity, reporter }: SourceOptions,
  replays: boolean,
): Promise<number> {
  const namesOnly = archive.recipients.length > 0 && identity === undefined && !replays;
  if (!namesOnly) archive.requireIdentity();
  const checked = await checkArchive(archive, reporter, namesOnly);
  const { periods } = checked;
  const failures: (ReplayFailure | undefined)[] = [];
  if (replays) for (const period of periods) failures.push(await replay(archive, period, reporter));
  const problems = [...checked.problems, ...failures.flatMap((one) => one?.text ?? [])];
  const repairable = failures.filter((one) => one?.isRepairable === true).length;
  const reachesEnd = checked.reachesEnd && failures.at(-1)?.isRepairable !== false;
  const verified = !namesOnly && problems.length === 0;
  if (isJson) {
    const spans = periods.map(({ from, to }) => ({ from: jsonOf(from), to: jsonOf(to) }));
    out.json({ clusterId: archive.clusterId, periods: spans, problems, verified, reachesEnd });
  } else {
    const verdict = namesOnly ? 'not read' : replays ? 'replayed' : 'verified';
    for (const [at, { from, to }] of periods.entries())
      out.fields(
        `from ${momentText(from)}`,
        `to ${momentText(to)}`,
        failures[at] ? 'failed' : verdict,
      );
    for (const problem of problems) out.note(`synod: ${problem}`);
    if (repairable > 0) out.note(`  ${UNSOUND}`);
    if (problems.length > repairable) out.note(reachesEnd ? OLD_PROBLEM : PRESENT_PROBLEM);
  }
  archive.requireIdentity();
  return verified ? EXIT.done : EXIT.failed;
}

/** Replays a period from its first base to its end. Returns what went wrong, if anything. */
async function replay(
  archive: Archive,
  { from, to }: Period,
  reporter: Reporter,
): Promise<ReplayFailure | undefined> {
  const goal = { bases: [from], slot: to.slot, end: to, latest: to };
  try {
    return await withReplay({ archive, goal, reporter, withDatabase }, async (replayed) => {
      await checkBackup(replayed.open());
      const flaws = [...replayed.repairs, ...replayed.flaws()];
      return flaws.length === 0 ? undefined : { text: flawText(to, flaws), isRepairable: true };
    });
  } catch (error) {
    if (!(error instanceof BackupError && error.problem === 'not-restorable')) throw error;
    const parts = [error.message, ...error.instead.map(({ text }) => text)];
    return { text: parts.join('; '), isRepairable: false };
  }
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
): Promise<BackupHead> {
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
  return head;
}
