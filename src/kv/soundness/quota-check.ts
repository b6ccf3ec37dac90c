/** Checks quotas against their list, and their usage against the keys. */
import { QUOTA_LIST, QUOTAS_HEAD } from '../name-lists.ts';
import { bytesOf } from '../quotas/apply-quotas.ts';
import { encodeQuota, quotaKey, readQuotas } from '../quotas/quota-records.ts';
import { listed, relist } from './list-check.ts';
import { quoted, type RepairDraft } from './repair-draft.ts';

const SET_AGAIN = 'dropped it. The prefix has no limit until you run "synod quota set"';

export function checkQuotaList(draft: RepairDraft): void {
  const list = listed(draft, QUOTA_LIST, draft);
  const names = new Set(list.names);
  const kept = new Set<string>();
  for (const [key, { createRevision }] of draft.under(quotaKey(''))) {
    const prefix = key.slice(quotaKey('').length);
    if (names.has(prefix) || createRevision > list.revisionFor(prefix)) kept.add(prefix);
    else draft.drop(key, `the quota on ${quoted(prefix)} is not listed`, SET_AGAIN);
  }
  const lost = [...names].filter((prefix) => !kept.has(prefix));
  for (const prefix of lost) draft.note(`the quota on ${quoted(prefix)} is lost`, SET_AGAIN);
  relist(draft, QUOTAS_HEAD, [[...kept].toSorted()]);
}

export function checkQuotaUsage(draft: RepairDraft): void {
  for (const [prefix, quota] of readQuotas(draft)) {
    const usage = { keys: 0, bytes: 0 };
    for (const [key, item] of draft.under(prefix)) {
      usage.keys += 1;
      usage.bytes += bytesOf(key, item);
    }
    if (usage.keys === quota.keys && usage.bytes === quota.bytes) continue;
    const problem =
      `the quota on ${quoted(prefix)} counts ${quota.keys} of ${usage.keys} keys, ` +
      `and ${quota.bytes} of ${usage.bytes} bytes`;
    draft.set(quotaKey(prefix), encodeQuota(quota, usage), problem, 'counted them again');
  }
}
