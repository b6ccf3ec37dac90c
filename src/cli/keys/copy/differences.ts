/** Compares the import source with Synod key by key, and decides what to do with each key. */
import type { Key } from '../../../kv/key.ts';
import type { CopiedLeases } from './copied-leases.ts';
import { type Content, isCopy, markOf } from './origin-mark.ts';
import type { SourceKey, SourceView } from './source.ts';
import type { TargetKey } from './target-keys.ts';

/** A write to make. `revision` is the key's current revision in Synod, or 0 if it is absent. */
export type Change =
  | ({
      readonly type: 'put';
      readonly key: Key;
      readonly revision: number;
      readonly contentType: string;
      /** The key is deleted first, so that it gets a new `createRevision`. */
      readonly recreates?: boolean;
    } & Content)
  | { readonly type: 'delete'; readonly key: Key; readonly revision: number };

export type Finding =
  | Change
  | { readonly type: 'unchanged'; readonly key: Key }
  /** The key exists only in Synod, and was not imported from this source. */
  | { readonly type: 'own'; readonly key: Key }
  /** A copy whose original the source does not show, but may still have. */
  | { readonly type: 'hidden'; readonly key: Key }
  /** A conflict: a Synod client wrote this key, and the import source has a different value. */
  | { readonly type: 'conflict'; readonly key: Key }
  | { readonly type: 'tooLarge'; readonly key: Key; readonly why: string };

export interface Comparison {
  readonly view: SourceView;
  readonly leases: CopiedLeases;
  readonly limits: { readonly keyBytes: number; readonly valueBytes: number };
  /** Whether the source's value wins a conflict. */
  readonly overwrites: boolean;
  /** Whether new revisions are above the source's, so that no copy need stay below its original. */
  readonly isRaised: boolean;
}

export async function* differences(
  comparison: Comparison,
  target: AsyncGenerator<TargetKey, void>,
): AsyncGenerator<Finding, void> {
  const { leases, view } = comparison;
  let there = (await target.next()).value;
  for await (const page of view.pages()) {
    await leases.learn(page.flatMap(({ lease }) => lease ?? []));
    for (const wanted of page) {
      // Skip a key whose lease has ended, because etcd has deleted it by now.
      if (wanted.lease !== undefined && leases.idOf(wanted.lease) === undefined) continue;
      while (there !== undefined && there.key < wanted.key) {
        yield onlyInSynod(view, there);
        there = (await target.next()).value;
      }
      const isInBoth = there?.key === wanted.key;
      yield findingOf(comparison, wanted, isInBoth ? (there ?? undefined) : undefined);
      if (isInBoth) there = (await target.next()).value;
    }
  }
  if (there !== undefined) yield onlyInSynod(view, there);
  for await (const rest of target) yield onlyInSynod(view, rest);
}

async function onlyInSynod(view: SourceView, there: TargetKey): Promise<Finding> {
  const { key, revision } = there;
  if (!isCopy(view.origin, there)) return { type: 'own', key };
  return (await view.hides?.(key)) === true
    ? { type: 'hidden', key }
    : { type: 'delete', key, revision };
}

function findingOf(comparison: Comparison, wanted: SourceKey, there?: TargetKey): Finding {
  const { leases, limits, overwrites, view } = comparison;
  const { flags, key, value } = wanted;
  if (key.length > limits.keyBytes) {
    const why = `the key has ${key.length} bytes, and ${limits.keyBytes} are allowed`;
    return { type: 'tooLarge', key, why };
  }
  if (value.length > limits.valueBytes) {
    const why = `the value has ${value.length} bytes, and limits.valueBytes is ${limits.valueBytes}`;
    return { type: 'tooLarge', key, why };
  }
  const lease = wanted.lease === undefined ? undefined : leases.idOf(wanted.lease);
  const contentType = markOf(view.origin, { value, lease }, flags);
  const put = { type: 'put', key, value, lease, contentType } as const;
  if (there === undefined) return { ...put, revision: 0 };
  // A key's revisions serve as fences, so one that etcd has written again must be written here too.
  const recreates = there.createRevision < (wanted.createRevision ?? 0);
  const isBehind = recreates || there.revision < (wanted.revision ?? 0);
  if (comparison.isRaised && isBehind && isCopy(view.origin, there))
    return { ...put, revision: there.revision, recreates };
  const isSame = there.lease === lease && there.value.equals(value);
  if (isSame && there.contentType === contentType) return { type: 'unchanged', key };
  if (overwrites || isCopy(view.origin, there)) return { ...put, revision: there.revision };
  return { type: isSame ? 'unchanged' : 'conflict', key };
}
