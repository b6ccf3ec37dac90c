import { expect, test } from 'vitest';
import { QuotaUsage } from '../../../src/monitoring/reports/quota-usage.ts';
import type { Quota } from '../../../src/kv/quotas/quota.ts';
import { textsOf } from '../../../src/notices/notice.ts';

function reviewed(quotas: readonly Quota[]): QuotaUsage {
  const usage = new QuotaUsage({ quotas: () => new Map(quotas.map((one) => [one.prefix, one])) });
  usage.review();
  return usage;
}

test.each([
  [{ keys: 79, maxKeys: 100 }, 0.79, 0],
  [{ keys: 1, maxKeys: 100, bytes: 8, maxBytes: 10 }, 0.8, 1],
  [{ maxKeys: 0 }, 0, 0],
  [{ keys: 5, maxKeys: 0 }, 1, 1],
  [{ keys: 5 }, 0, 0],
])('%j has the ratio %d, and %d warnings', (fields, ratio, count) => {
  const { prefixMetrics, warnings } = reviewed([{ prefix: '', keys: 0, bytes: 0, ...fields }]);
  expect(prefixMetrics['synod_quota_usage_ratio']?.read()).toEqual([[{ prefix: '*' }, ratio]]);
  expect(warnings).toHaveLength(count);
});

test('many quotas give one short warning, and series for the fullest', () => {
  const { metrics, prefixMetrics, warnings } = reviewed(
    Array.from({ length: 1001 }, (_, keys) => ({
      prefix: `${keys}`,
      keys,
      bytes: 0,
      maxKeys: 1000,
    })),
  );
  expect(textsOf(warnings)).toEqual([expect.stringContaining('"802", "803" and others.')]);
  expect(prefixMetrics['synod_quota_keys']?.read().slice(255)).toEqual([[{ prefix: '745*' }, 745]]);
  expect(metrics['synod_quota_highest_usage_ratio']?.read()).toEqual([[{}, 1]]);
});
