/** Checks quotas against their list, and their usage against the keys. */
import { bytesOf } from '../quotas/apply-quotas.ts';
import {
  encodePrefixes,
  encodeQuota,
  PREFIXES_KEY,
  prefixesIn,
  quotaKey,
  readQuotas,
} from '../quotas/quota-records.ts';
import { quoted, type RepairDraft } from './repair-draft.ts';

const SET_AGAIN = 'dropped it. The prefix has no limit until you run "synod quota set"';

export function checkQuotaList(draft: RepairDraft): void {
  const listed = new Set(prefixesIn(draft));
  const listRevision = draft.item(PREFIXES_KEY)?.revision ?? 0;
  const kept = new Set<string>();
  for (const [key, { createRevision }] of draft.under(quotaKey(''))) {
    const prefix = key.slice(quotaKey('').length);
    if (listed.has(prefix) || createRevision > listRevision) kept.add(prefix);
    else draft.drop(key, `the quota on ${quoted(prefix)} is not listed`, SET_AGAIN);
  }
  const lost = [...listed].filter((prefix) => !kept.has(prefix));
  for (const prefix of lost) draft.note(`the quota on ${quoted(prefix)} is lost`, SET_AGAIN);
  if (lost.length > 0 || kept.size !== listed.size)
    draft.set(PREFIXES_KEY, encodePrefixes([...kept]), 'the list of quotas is wrong');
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
