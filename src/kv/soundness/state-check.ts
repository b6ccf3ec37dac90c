/**
 * The check of a whole state: whether its records agree with each other, as every command assumes.
 * Checksums cannot tell that, because a recovery leaves out damaged records and seals the rest anew.
 *
 * Each rule also gives its repair. Counts, lists and indexes are rebuilt. What depends on a lost
 * record is dropped. No repair grants a right, or makes a key outlive its lease.
 */
import { type Item, readItem } from '../item.ts';
import type { Key } from '../key.ts';
import { END_OF_KEYS, unprefixed } from '../system-records.ts';
import { checkAccess } from './access-check.ts';
import { checkLeases } from './lease-check.ts';
import { checkQuotaList, checkQuotaUsage } from './quota-check.ts';
import { kindOf } from './record-kinds.ts';
import { quoted, type Records, RepairDraft } from './repair-draft.ts';
import { checkResponses } from './response-check.ts';

export interface CheckOptions {
  /**
   * For a salvaged state whose log is still to be replayed, and which is checked again afterwards.
   * Leaves out the repairs that could make the replay refuse acknowledged writes: the usage of
   * quotas, and turning access control on.
   */
  readonly isBeforeReplay?: boolean;
  /**
   * Puts tokens, users and roles back on a list that is lost or older than they are. The caller
   * must drop those that may have been removed (recovery/doubtful-rights.ts).
   */
  readonly relists?: boolean;
}

/** Changes nothing. A state is sound if the result has no flaws, and after its changes are made. */
export function checkState(
  records: Records,
  { isBeforeReplay = false, relists = false }: CheckOptions = {},
): Pick<RepairDraft, 'changes' | 'flaws'> {
  const draft = new RepairDraft(records);
  for (const [key, item] of draft.under(END_OF_KEYS)) {
    if (!isWellFormed(key, item))
      draft.drop(key, `the internal record ${quoted(unprefixed(key))} is malformed`);
  }
  checkAccess(draft, { relists, turnsOn: !isBeforeReplay });
  checkResponses(draft);
  checkLeases(draft);
  checkQuotaList(draft);
  // Usage comes last, because the rules of leases drop keys.
  if (!isBeforeReplay) checkQuotaUsage(draft);
  return draft;
}

function isWellFormed(key: Key, unread: Item): boolean {
  const kind = kindOf(key);
  if (kind?.decode === undefined) return kind !== undefined;
  // Read outside the `try`: a disk error must not count as a malformed record.
  const item = readItem(unread);
  try {
    kind.decode(item);
    return true;
  } catch {
    return false;
  }
}
