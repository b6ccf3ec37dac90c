/** Quotas as JSON, for `/v1/quotas` and the log. */
import type { QuotaSet } from '../../kv/quotas/quota.ts';
import { jsonBytesField } from '../request/key-encoding.ts';

/** Leaves out a limit that the operation keeps. */
export function jsonQuotaFields({
  keeps,
  maxBytes,
  maxKeys,
  prefix,
}: Omit<QuotaSet, 'type'>): string {
  const keys = keeps === 'keys' ? '' : `,"maxKeys":${maxKeys ?? null}`;
  const bytes = keeps === 'bytes' ? '' : `,"maxBytes":${maxBytes ?? null}`;
  return jsonBytesField('prefix', prefix) + keys + bytes;
}
