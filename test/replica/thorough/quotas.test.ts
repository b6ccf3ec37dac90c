/** Quotas through the applier and the engine, at sizes that the simulator's worlds do not have. */
import { expect, test } from 'vitest';
import { readQuotas } from '../../../src/kv/quotas/quota-records.ts';
import { MAX_QUOTAS, type QuotaLimits, type QuotaSet } from '../../../src/kv/quotas/quota.ts';
import { put, puts, replicaAt, txn } from '../engine-applier.ts';

function quota(prefix: string, limits: QuotaLimits = {}): QuotaSet {
  return { type: 'quotaSet', prefix, ...limits };
}

test('a new quota counts several pages of keys, and the writes of its own slot', async () => {
  const { applier, apply, store } = await replicaAt(6);
  const all = puts(9000);
  await apply(txn(...all.slice(1)), put('k'), put('k0'), put('k/gone/1'));
  await apply(put('k/0'), { type: 'deleteRange', prefix: 'k/gone/' }, quota('k/'));
  const bytes = all.reduce((sum, { key }) => sum + key.length + 1, 0);
  expect(applier.quotas.get('k/')).toMatchObject({ keys: 9000, bytes });
  await apply(txn({ type: 'deletePrefix', prefix: 'k' }, put('k/7')));
  expect(applier.quotas.get('k/')).toMatchObject({ keys: 1, bytes: 4 });
  expect(readQuotas(store)).toEqual(applier.quotas);
});

test('a transaction over a quota changes nothing, and the innermost quota is named', async () => {
  const { apply, store } = await replicaAt(6);
  await apply(quota('', { maxKeys: 1 }), quota('k/', { maxKeys: 1 }));
  expect(await apply(txn(put('other'), ...puts(2)))).toEqual([
    { type: 'quotaExceeded', revision: 2, prefix: 'k/', unit: 'keys', max: 1, actual: 2 },
  ]);
  expect([store.revision, store.size.keys]).toEqual([2, 0]);
});

test('above a lowered quota, keys can be overwritten, renamed, shrunk and deleted', async () => {
  const { apply } = await replicaAt(6);
  await apply(...puts(3), quota('k/', { maxKeys: 0, maxBytes: 0 }));
  const answers = await apply(
    put('k/0'),
    txn(put('k/9'), { type: 'delete', key: 'k/1' }),
    put('k/0', undefined, new Uint8Array()),
    { type: 'delete', key: 'k/2', prev: false },
    put('k/0'),
  );
  expect(answers.map(({ type }) => type)).toEqual([
    'put',
    'transaction',
    'put',
    'deleted',
    'quotaExceeded',
  ]);
});

test('one quota too many is refused, while the others can still change', async () => {
  const { apply } = await replicaAt(6);
  for (let at = 0; at < MAX_QUOTAS; at += 1) await apply(quota(`${at}`));
  expect(await apply(quota('more'), quota('7', { maxKeys: 1 }))).toMatchObject([
    { type: 'tooManyQuotas' },
    { type: 'quotaChanged' },
  ]);
});
