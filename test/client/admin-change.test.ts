import { expect, test } from 'vitest';
import { A, replicas, written } from './replicas.ts';

test.each([
  ['true', '*'],
  ['"true"', '*'],
  ['"false"', null],
])('`ifAbsent: %s` of a quota means the same as other flags', async (json, header) => {
  const { seen, store } = replicas({ [A]: written });
  await store.quotas.set('a/', { maxKeys: 1 }, { ifAbsent: JSON.parse(json) });
  expect(seen.map(({ headers }) => headers.get('if-none-match'))).toEqual([header]);
});
