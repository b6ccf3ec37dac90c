/** `synod rollback`: reverts the keys under a prefix, by comparing them with an earlier state. */
import { pagesOf, SynodError } from '../../../client/client.ts';
import { apiDuration, durationMs } from '../../../client/item.ts';
import type { Key } from '../../../client/names.ts';
import type { Step } from '../../../client/reversal.ts';
import { type ItemJson, KV, type Moment } from '../../../client/routes/kv.ts';
import { UsageError } from '../../../process/exit-status.ts';
import type { SavedKeys } from '../../backup/saved-keys.ts';
import type { SourceFlags } from '../../backup/source-options.ts';
import type { Call } from '../../command-tree.ts';
import { parseMoment } from '../../moment-argument.ts';
import type { Session } from '../../session.ts';
import { keyArgument, type KeyOptions } from '../key-argument.ts';
import { momentText, readerOf, type ReversalOptions, runReversal } from './reversal-run.ts';

export interface RollbackOptions extends ReversalOptions, SourceFlags, KeyOptions {
  readonly from?: string;
}

type Items = AsyncGenerator<ItemJson, undefined, undefined>;

export async function rollback({
  args: [text = ''],
  options,
  session,
}: Call<RollbackOptions>): Promise<number> {
  const { from, identity, to } = options;
  const prefix = text === '' ? '' : keyArgument(text, options);
  const read = readerOf(session);
  const run = (moment: string, earlier: Items): Promise<number> => {
    const title = `Setting ${text === '' ? 'ALL keys' : `"${text}"`} back to ${moment}`;
    return runReversal(session, options, title, differences(earlier, itemsAt(session, prefix)));
  };
  if (from === undefined) {
    if (to === undefined)
      throw new UsageError('name the moment with --to, or a backup with --from');
    if (identity !== undefined) throw new UsageError('--identity requires --from');
    const moment = await read(KV.moment(parseMoment(to)));
    return run(momentText(moment), itemsAt(session, prefix, moment.revision));
  }
  // Contact the cluster first, so that a wrong endpoint fails before a slow archive replay.
  const now = await read(KV.moment());
  const askedMs = Date.now();
  const { withSavedKeys } = await import('../../backup/saved-keys.ts');
  return withSavedKeys(session, from, options, (saved) =>
    run(`${saved.moment} of ${from}`, savedItems(session, saved, prefix, { ...now, askedMs })),
  );
}

async function* itemsAt(session: Session, prefix: Key, revision?: number): Items {
  const read = readerOf(session);
  for await (const { items } of pagesOf((cursor) =>
    read(KV.range({ prefix }, { revision, cursor })),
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
    .read(({ leases }, call) => leases.get(lease, call))
    .then(
      () => true,
      (error: unknown) => !(error instanceof SynodError && error.code === 'lease_expired'),
    );
}

/** Merges two lists that are sorted by key. */
async function* differences(earlier: Items, present: Items): AsyncIterable<Step> {
  let { value: before } = await earlier.next();
  let { value: now } = await present.next();
  while (before !== undefined || now !== undefined) {
    const order = before && now ? Buffer.compare(keyOf(before), keyOf(now)) : before ? -1 : 1;
    yield stepOf(order <= 0 ? before : undefined, order >= 0 ? now : undefined);
    if (order <= 0) ({ value: before } = await earlier.next());
    if (order >= 0) ({ value: now } = await present.next());
  }
}

function stepOf(before: ItemJson | undefined, now: ItemJson | undefined): Step {
  const { key, key64 = '' } = before ?? now ?? {};
  const fields = ['value', 'encoding', 'contentType', 'lease'] as const;
  const isSame =
    fields.every((field) => before?.[field] === now?.[field]) &&
    (before?.ttl === undefined) === (now?.ttl === undefined);
  return {
    event: isSame ? 'same' : 'revert',
    current: now?.revision ?? 0,
    before,
    atMs: Date.now(),
    ...(key === undefined ? { key64 } : { key }),
  };
}

function keyOf({ key, key64 = '' }: ItemJson): Buffer {
  return key === undefined ? Buffer.from(key64, 'base64url') : Buffer.from(key);
}
