/** How both ports explain a write that a quota has refused. */
import type { QuotaExceeded } from '../kv/answer.ts';
import { quotaName } from '../monitoring/audited-names.ts';

export function quotaRefusal({ actual, max, prefix, unit }: QuotaExceeded): string {
  return (
    `the quota on ${quotaName(prefix)} limits ${unit} to ${max}, and this write would make ` +
    `${actual}: delete keys there, or have the quota raised with "synod quota set"`
  );
}
