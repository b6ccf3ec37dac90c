/** `synod rollback`: reverts the keys under a prefix, by comparing them with an earlier state. */
import { durationMs } from '../../../client/duration.ts';
import { pagesOf, SynodError } from '../../../client/client.ts';
import { apiDuration } from '../../../client/item.ts';
import type { Key } from '../../../client/names.ts';
import type { Step } from '../../../client/undo.ts';
import { type ItemJson, KV, type Moment } from '../../../client/routes/kv.ts';
import { CommandError, EXIT, UsageError } from '../../../process/exit-status.ts';
import type { SavedKeys } from '../../backup/saved-keys.ts';
import type { SourceFlags } from '../../backup/source-options.ts';
import type { Call } from '../../command-tree.ts';
import { parseMoment } from '../../moment-argument.ts';
import type { Session } from '../../session.ts';
import { prefixArgument, type PrefixOptions } from '../key-argument.ts';
import { type PrefixRights, rightsOn } from './prefix-rights.ts';
import { momentText, readerOf, type UndoRunOptions, runUndo } from './undo-run.ts';
import { UndoneRevisions } from './undone-revisions.ts';

export interface RollbackOptions extends UndoRunOptions, SourceFlags, PrefixOptions {
  readonly from?: string;
}

type Items = AsyncGenerator<ItemJson, undefined, undefined>;

/** What a rollback may do with keys that have a lease, or had one. */
interface LeasePolicy extends Pick<PrefixRights, 'mayAttach'> {
  readonly overwriteLeased: boolean;
}

/** The state that a rollback goes back to. */
interface Target {
  /** Names it for the user. */
  readonly when: string;
  /** Names it in the history, whose readers are not told where backups are kept. */
  readonly noted: string;
  readonly earlier: Items;
  /** Its revision, unless it is that of another cluster. */
  readonly since: number | undefined;
}

/** Limits the search for authors, because a rollback may go back by millions of revisions. */
const AUTHOR_SEARCH = { pages: 10, limit: 1000 };

export async function rollback({
  args: [text],
  options,
  session,
}: Call<RollbackOptions>): Promise<number> {
  const { dryRun = false, from, identity, overwriteLeased = false, to } = options;
  const prefix = prefixArgument(text, options);
  const read = readerOf(session);
  if (from === undefined && to === undefined)
    throw new UsageError('name the moment with --to, or a backup with --from');
  if (from === undefined && identity !== undefined)
    throw new UsageError('--identity requires --from');
  // Contact the cluster first, so that a wrong endpoint fails before a slow archive replay.
  const moment = await read(
    KV.moment(from === undefined && to !== undefined ? parseMoment(to) : {}),
  );
  const askedMs = Date.now();
  const { mayAttach, readsAll, writesAll } = await rightsOn(read, prefix);
  const isAllowed = readsAll && (writesAll || dryRun);
  const run = ({ earlier, noted, since, when }: Target, revision?: number): Promise<number> => {
    const title = `Setting ${prefix === '' ? 'ALL keys' : `"${text}"`} back to ${when}`;
    const undone = new UndoneRevisions();
    async function* steps(): AsyncIterable<Step> {
      yield* differences(earlier, itemsAt(session, prefix, revision), {
        overwriteLeased,
        mayAttach,
      });
      if (since !== undefined) await findAuthors(session, { prefix, since }, undone);
    }
    const note = `rollback to ${noted}`;
    return runUndo(session, options, { title, steps: steps(), undone, note });
  };
  if (from === undefined) {
    const checked = isAllowed
      ? undefined
      : await expectOwnChanges(session, prefix, moment.revision);
    const since = moment.revision;
    const earlier = itemsAt(session, prefix, since);
    return run({ when: momentText(moment), noted: `revision ${since}`, earlier, since }, checked);
  }
  if (!isAllowed) throw beyondRights(prefix);
  const { withSavedKeys } = await import('../../backup/saved-keys.ts');
  return withSavedKeys(session, from, options, (saved) => {
    const { clusterId, revision } = saved.head;
    const isOwn = clusterId === moment.clusterId;
    return run({
      when: `${saved.moment} of ${from}`,
      noted: `revision ${revision} of ${isOwn ? 'a' : "another cluster's"} backup`,
      earlier: savedItems(session, saved, prefix, { ...moment, askedMs }),
      since: isOwn ? revision : undefined,
    });
  });
}

/** Adds the revisions that changed the prefix after `since` to `undone`, newest first. */
async function findAuthors(
  session: Session,
  { prefix, since }: { readonly prefix: Key; readonly since: number },
  undone: UndoneRevisions,
): Promise<void> {
  const { limit } = AUTHOR_SEARCH;
  let pagesLeft = AUTHOR_SEARCH.pages;
  try {
    for await (const page of session.pages(({ kv }, call) =>
      kv.changes({ prefix }, { since, limit, ...call }),
    )) {
      for (const summary of page.items) undone.add(summary);
      undone.isCut = page.next !== null || page.oldestRevision > since;
      if ((pagesLeft -= 1) === 0) return;
    }
  } catch (error) {
    // The plan is right without its authors.
    if (!(error instanceof SynodError)) throw error;
    undone.isCut = true;
  }
}

/**
 * Throws if keys of the prefix that are outside the token's rights have changed since a revision.
 * Only a replica can tell: it then refuses to plan an undo. Returns the last revision checked.
 */
async function expectOwnChanges(session: Session, prefix: Key, since: number): Promise<number> {
  const read = readerOf(session);
  const { revision: to } = await read(KV.moment());
  if (to === since) return to;
  for await (const event of await read(KV.undoPlan(since + 1, { to, prefix }))) {
    if (event.event === 'bookmark') return to;
  }
  throw beyondRights(prefix);
}

function beyondRights(prefix: Key): CommandError {
  return new CommandError(
    EXIT.notAllowed,
    'not allowed: keys of this prefix are outside the rights of this token',
    [
      `use a token with "write keys${prefix === '' ? '' : ':'}${Buffer.from(prefix).toString()}", or name a prefix that this one may write:  synod access self`,
    ],
  );
}

async function* itemsAt(session: Session, prefix: Key, revision?: number): Items {
  const read = readerOf(session);
  for await (const { items } of pagesOf((cursor) =>
    read(KV.range({ prefix }, { revision, cursor, consistency: 'linearizable' })),
  ))
    yield* items;
}

/** The items of a backup, with the TTLs that they would have now. */
async function* savedItems(
  session: Session,
  saved: SavedKeys,
  prefix: Key,
  now: Moment & { readonly askedMs: number },
): Items {
  const isOwn = saved.head.clusterId === now.clusterId;
  if (!isOwn)
    session.out.note('Warning: this backup is from another cluster, or from before a restore.');
  const leases = new Map<string, boolean>();
  for await (const { items } of saved.pages({ prefix })) {
    for (const item of items) {
      const { lease, ttl } = item;
      if (lease !== undefined) {
        // Treat leases from another cluster's backup as expired: their ids may be reused here.
        if (!leases.has(lease)) leases.set(lease, isOwn && (await mayBeAlive(session, lease)));
        yield { ...item, ttl: leases.get(lease) === true ? '1s' : '0s' };
      } else if (ttl !== undefined && isOwn) {
        const passedMs = now.clusterTimeMs - saved.timeMs + Date.now() - now.askedMs;
        yield { ...item, ttl: apiDuration(Math.max(0, Math.floor(durationMs(ttl) - passedMs))) };
      } else yield item;
    }
  }
}

/** Best-effort lease check for the preview. The write rechecks, and needs no read permission. */
function mayBeAlive(session: Session, lease: string): Promise<boolean> {
  return session
    .read(({ leases }, call) => leases.get(lease, { consistency: 'linearizable', ...call }))
    .then(
      () => true,
      (error: unknown) => !(error instanceof SynodError && error.code === 'lease_expired'),
    );
}

/** Merges two lists that are sorted by key. */
async function* differences(
  earlier: Items,
  present: Items,
  policy: LeasePolicy,
): AsyncIterable<Step> {
  let { value: before } = await earlier.next();
  let { value: now } = await present.next();
  while (before !== undefined || now !== undefined) {
    const order = before && now ? Buffer.compare(keyOf(before), keyOf(now)) : before ? -1 : 1;
    yield await stepOf(order <= 0 ? before : undefined, order >= 0 ? now : undefined, policy);
    if (order <= 0) ({ value: before } = await earlier.next());
    if (order >= 0) ({ value: now } = await present.next());
  }
}

async function stepOf(
  before: ItemJson | undefined,
  now: ItemJson | undefined,
  policy: LeasePolicy,
): Promise<Step> {
  const { key, key64 = '' } = before ?? now ?? {};
  const fields = ['value', 'encoding', 'contentType', 'lease'] as const;
  const isSame =
    fields.every((field) => before?.[field] === now?.[field]) &&
    (before?.ttl === undefined) === (now?.ttl === undefined);
  const reason = isSame ? undefined : await obstacleOf(before, now, policy);
  return {
    event: isSame ? 'same' : reason === undefined ? 'revert' : 'conflict',
    reason,
    current: now?.revision ?? 0,
    before,
    atMs: Date.now(),
    shrinks: valueBytes(before) < valueBytes(now),
    ...(key === undefined ? { key64 } : { key }),
  };
}

/** A lease that is attached after this check changes the key's revision, which the write guards. */
async function obstacleOf(
  before: ItemJson | undefined,
  now: ItemJson | undefined,
  { mayAttach, overwriteLeased }: LeasePolicy,
): Promise<Step['reason']> {
  if (now?.lease !== undefined && !overwriteLeased) return 'leased';
  return before?.lease !== undefined && !(await mayAttach(before.lease)) ? 'forbidden' : undefined;
}

function valueBytes(item: ItemJson | undefined): number {
  return item === undefined ? 0 : Buffer.byteLength(item.value, item.encoding);
}

function keyOf({ key, key64 = '' }: ItemJson): Buffer {
  return key === undefined ? Buffer.from(key64, 'base64url') : Buffer.from(key);
}
