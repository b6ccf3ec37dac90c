/** Reports how full the quotas are, as metrics and as a warning. */
import type { ReplicaApi } from '../../host/api.ts';
import type { Quota } from '../../kv/quotas/quota.ts';
import { type Notice, notice } from '../../notices/notice.ts';
import { auditedName, quotaName } from '../audited-names.ts';
import { gauge, labelled, type Metric, type MetricTable } from '../metrics/metrics.ts';

/** The alert `SynodQuotaNearlyFull` has the same threshold. */
const WARNING_PERCENT = 80;
const NAMED_QUOTAS = 5;
/** Only this many of the fullest quotas get series, which bounds the cost of a scrape. */
const MEASURED_QUOTAS = 256;

export class QuotaUsage {
  /** As of the last review, because the status is read much more often. */
  warnings: readonly Notice[] = [];
  readonly #replica: Pick<ReplicaApi, 'quotas'>;

  constructor(replica: Pick<ReplicaApi, 'quotas'>) {
    this.#replica = replica;
  }

  /** The warning has no figures of usage, because it is logged whenever its text changes. */
  review(): void {
    const full = [...this.#replica.quotas().values()]
      .filter((quota) => ratioOf(quota) >= WARNING_PERCENT / 100)
      .map(({ prefix }) => prefix)
      .toSorted((a, b) => (quotaName(a) < quotaName(b) ? -1 : 1));
    const named = full.slice(0, NAMED_QUOTAS);
    const more = full.length > NAMED_QUOTAS ? ' and others' : '';
    const text =
      `quotas are at least ${WARNING_PERCENT}% used: ${named.map(quotaName).join(', ')}${more}. ` +
      'See "synod quota", and delete keys or raise the limits';
    const values = {
      count: full.length,
      percent: WARNING_PERCENT,
      prefixes: named.map(auditedName),
    };
    this.warnings = full.length === 0 ? [] : [notice('quotas_nearly_full', values, text)];
  }

  get metrics(): MetricTable {
    return {
      synod_quota_highest_usage_ratio: gauge(
        'Used share of the fullest quota. Absent without quotas.',
        () => this.#fullest().map(ratioOf)[0],
      ),
    };
  }

  /** These name prefixes, so an open probe port must not show them. */
  get prefixMetrics(): MetricTable {
    return {
      synod_quota_keys: this.#byPrefix('Keys that count against a quota.', ({ keys }) => keys),
      synod_quota_bytes: this.#byPrefix('Bytes that count against a quota.', ({ bytes }) => bytes),
      synod_quota_usage_ratio: this.#byPrefix(
        'Used share of the fuller limit of a quota.',
        ratioOf,
      ),
    };
  }

  /** The label ends in `*`, because Prometheus drops an empty one. */
  #byPrefix(help: string, valueOf: (quota: Quota) => number): Metric {
    return labelled({ type: 'gauge', label: 'prefix' }, help, () =>
      this.#fullest().map((quota) => [`${auditedName(quota.prefix)}*`, valueOf(quota)]),
    );
  }

  #fullest(): readonly Quota[] {
    const all = [...this.#replica.quotas().values()];
    return all.toSorted((a, b) => ratioOf(b) - ratioOf(a)).slice(0, MEASURED_QUOTAS);
  }
}

function ratioOf({ bytes, keys, maxBytes, maxKeys }: Quota): number {
  return Math.max(shareOf(keys, maxKeys), shareOf(bytes, maxBytes));
}

/** A limit of 0 that keeps a prefix empty needs no attention. */
function shareOf(used: number, max = Infinity): number {
  return max === 0 ? Math.sign(used) : used / max;
}
