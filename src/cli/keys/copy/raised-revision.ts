/**
 * Makes Synod's revisions continue above those of etcd. Programs that outlive a migration remember
 * etcd's: fencing tokens must not go back, and a watch that resumes must get "compacted", because
 * Synod does not have the changes that it has missed.
 */
import type { RevisionSummary } from '../../../client/routes/kv.ts';
import { MAX_RAISED_REVISION } from '../../../kv/revisions.ts';
import { CommandError, EXIT } from '../../../process/exit-status.ts';
import { codeOf, type Session } from '../../session.ts';
import type { CopyOptions } from './copy-options.ts';
import { isMarkOf } from './origin-mark.ts';
import type { SourceView } from './source.ts';

const ONLY_COPY =
  'only copy, though fencing tokens may go back and watches may miss changes:  --keep-revision';

/** Asks what must be asked, and changes nothing. Returns the step that raises the revision, if any. */
export async function planRaise(
  session: Session,
  { origin, revision: last }: SourceView,
  options: CopyOptions,
): Promise<(() => Promise<void>) | undefined> {
  if (last === undefined || options.keepRevision === true) return undefined;
  // A watch resumes at `last + 1`, which a compaction to that revision would still serve.
  const target = last + 2;
  const { revision } = await session.read(({ cluster }, call) => cluster.status(call));
  const { enabled, rules } = await session.read(({ auth }, call) => auth.self(call));
  if (target > MAX_RAISED_REVISION) {
    const problem = `etcd's revision is ${last}, and Synod's cannot be raised above ${MAX_RAISED_REVISION}`;
    throw new CommandError(EXIT.failed, problem, [ONLY_COPY]);
  }
  if (enabled && !rules.some(({ allow, cluster }) => cluster && allow === 'write')) {
    const problem = `this token lacks "write" on the cluster, which it needs to continue above etcd's revisions`;
    throw new CommandError(EXIT.notAllowed, problem, ['give it that right', `or ${ONLY_COPY}`]);
  }
  const readsAll = !enabled || rules.some(({ keys }) => keys === '');
  const loss = `the history before revision ${target}, which others may need for undo and watches`;
  const costsOthers = await losesOthersHistory(session, { origin, readsAll, target });
  if (options.dryRun === true) {
    if (revision < target)
      session.out.note(`The import will raise the revision from ${revision} to ${target}.`);
    if (costsOthers) session.out.note(`It will discard ${loss}.`);
  } else if (costsOthers)
    await session.confirm(
      `To continue above etcd's revisions, discard ${loss}? (--keep-revision copies without that.)`,
      options,
    );
  return async () => {
    await session
      .write({ undone: 'the revision was not raised' }, ({ kv }, call) =>
        kv.compact(target, { raise: true, ...call }),
      )
      .catch((error: unknown) => {
        if (codeOf(error) !== 'compacted') throw error;
      });
    if (revision < target) session.out.note(`Revisions now continue above ${target}.`);
  };
}

interface Raise {
  readonly origin: string;
  /** Otherwise the history may have changes that the caller cannot see. */
  readonly readsAll: boolean;
  readonly target: number;
}

/** Whether the history below `target` has a change that is not from an earlier import of this source. */
async function losesOthersHistory(
  session: Session,
  { origin, readsAll, target }: Raise,
): Promise<boolean> {
  const oldest = await session.read(({ kv }, call) =>
    kv.changes({ prefix: '' }, { limit: 1, ...call }),
  );
  if (oldest.oldestRevision >= Math.min(oldest.revision, target - 1)) return false;
  if (!readsAll) return true;
  for await (const { items } of session.pages(({ kv }, call) => kv.changes({ prefix: '' }, call))) {
    for (const change of items) {
      if (change.revision < target && !(await isOfImport(session, origin, change))) return true;
    }
  }
  return false;
}

async function isOfImport(
  session: Session,
  origin: string,
  { keys: [first = ''], revision }: RevisionSummary,
): Promise<boolean> {
  const key = typeof first === 'string' ? first : Buffer.from(first.key64, 'base64url');
  try {
    const item = await session.read(({ kv }, call) => kv.get(key, { revision, ...call }));
    return isMarkOf(origin, item.contentType);
  } catch (error) {
    // A deletion does not show who made it. A change that is compacted already can be lost no more.
    if (codeOf(error) !== 'key_not_found' && codeOf(error) !== 'compacted') throw error;
    return codeOf(error) === 'compacted';
  }
}
