/** Requests to the KV service. Each part has keys of its own. */
import type { JsonObject } from '../../../../src/client/json.ts';
import type { Pair } from './pair.ts';
import {
  ALL,
  del,
  get,
  isAbsent,
  nested,
  prefixed,
  put,
  RESULTS,
  SORT_TARGETS,
} from './requests.ts';

async function sendEach(pair: Pair, path: string, requests: readonly JsonObject[]): Promise<void> {
  for (const request of requests) await pair.send(path, request);
}

export async function puts(pair: Pair): Promise<void> {
  await pair.send('kv/range', ALL);
  await sendEach(pair, 'kv/put', [
    { key: 'p/a', value: '1', prev_kv: true },
    { key: 'p/a', value: '1' },
    { key: 'p/a', value: '2', prev_kv: true },
    { key: 'p/a', ignore_value: true, prev_kv: true },
    { key: 'p/a', value: '3', ignore_lease: true },
    { key: 'p/empty' },
    { key: 'p/\0\xFF\xFE', value: '\0\xFF' },
    { key: 'p/'.padEnd(1536, 'k'), value: 'v'.repeat(100_000) },
    { key: 'p/absent', ignore_value: true },
    { key: 'p/absent', ignore_lease: true },
    { key: 'p/a', value: '4', ignore_value: true },
    { key: 'p/a', lease: 7, ignore_lease: true },
    { key: 'p/a', lease: 7 },
    { value: 'no key' },
    { key: 'p/large', value: 'v'.repeat(1_500_000) },
    { key: 'p/large', value: 'v'.repeat(1_600_000) },
  ]);
  await pair.send('kv/range', prefixed('p/'));
  await pair.send('kv/deleterange', prefixed('p/'));
}

export async function ranges(pair: Pair): Promise<void> {
  // No two keys are equal in what they are sorted by.
  for (const key of 'cabdbdadbb') {
    await pair.send('kv/put', { key: `r/${key}`, value: `${(pair.revision * 7) % 10}` });
  }
  const [all, now] = [prefixed('r/'), pair.revision];
  await sendEach(pair, 'kv/range', [
    ...[
      {},
      { range_end: 'r/c' },
      { range_end: '\0' },
      { range_end: 'r/a' },
      { range_end: 'a' },
    ].map((end) => ({ key: 'r/a', ...end })),
    { key: 'r/absent' },
    { key: 'r/a', range_end: 'r/b'.padEnd(2000, 'k') },
    {},
    { range_end: '\0' },
    ALL,
    ...[-1, 1, 3, 4, 5].map((limit) => ({ ...all, limit })),
    ...['count_only', 'keys_only', 'serializable'].map((flag) => ({
      ...all,
      [flag]: true,
      limit: 2,
    })),
    ...[-1, 1, now - 8, now - 3, now, now + 1].map((revision) => ({ ...all, revision })),
    ...['min_mod', 'max_mod', 'min_create', 'max_create'].flatMap((filter) => [
      { ...all, [`${filter}_revision`]: now - 7 },
      { ...all, [`${filter}_revision`]: now - 3, limit: 1 },
    ]),
    ...SORT_TARGETS.flatMap((sort_target) => [
      { ...all, sort_target },
      { ...all, sort_target, sort_order: 'ASCEND', limit: 2 },
      { ...all, sort_target, sort_order: 'DESCEND', limit: 3, keys_only: true },
    ]),
  ]);
}

export async function deletes(pair: Pair): Promise<void> {
  await pair.send('kv/txn', { success: Array.from('abcdef', (key) => put(`z/${key}`, key)) });
  await sendEach(pair, 'kv/deleterange', [
    { key: 'z/a', prev_kv: true },
    { key: 'z/a', prev_kv: true },
    { key: 'z/c', range_end: 'z/b' },
    { key: 'z/b', range_end: 'z/d', prev_kv: true },
    { key: 'z/e', range_end: '\0' },
    {},
  ]);
  await pair.send('kv/put', { key: 'z/a', value: 'again' });
  await pair.send('kv/range', prefixed('z/'));
}

export async function comparisons(pair: Pair): Promise<void> {
  for (const key of 'abb') await pair.send('kv/put', { key: `c/${key}`, value: key });
  const now = pair.revision;
  const operands = [
    ...[0, 1, 2].map((version) => ({ target: 'VERSION', version })),
    ...[0, now - 2, now].map((create_revision) => ({ target: 'CREATE', create_revision })),
    ...[0, now - 2, now].map((mod_revision) => ({ target: 'MOD', mod_revision })),
    ...['', 'a', 'c'].map((value) => ({ target: 'VALUE', value })),
    ...[0, 1, -1].map((lease) => ({ target: 'LEASE', lease })),
    { target: 'MOD', version: 1 },
  ];
  for (const range of [{ key: 'c/a' }, { key: 'c/absent' }, prefixed('c/'), prefixed('c/none/')]) {
    for (const operand of operands) {
      const success = RESULTS.map((result) =>
        nested({ compare: [{ ...range, ...operand, result }] }),
      );
      await pair.send('kv/txn', { success });
    }
  }
}

function many(count: number): readonly JsonObject[] {
  return Array.from({ length: count }, (_, at) => put(`t/many/${at}`));
}

export async function transactions(pair: Pair): Promise<void> {
  const create = { compare: [isAbsent('t/a')], success: [put('t/a')], failure: [get('t/a')] };
  const all = prefixed('t/');
  await sendEach(pair, 'kv/txn', [
    {},
    create,
    create,
    { compare: [isAbsent('t/a')], success: [put('t/never')] },
    {
      success: [
        get('t/', all),
        put('t/b'),
        get('t/', all),
        del('t/a', { prev_kv: true }),
        get('t/', all),
      ],
    },
    { success: [del('t/absent'), get('t/b')] },
    { success: [del('t/absent'), put('t/b', '2', { prev_kv: true })] },
    { success: [put('t/c'), nested({ compare: [isAbsent('t/c')], success: [get('t/c')] })] },
    {
      success: [
        nested({ success: [nested({ compare: [isAbsent('t/c')], failure: [put('t/d')] })] }),
      ],
    },
    { success: [nested({ success: [put('t/e', '1')], failure: [put('t/e', '2')] })] },
    { success: [put('t/f')], failure: [put('t/f')] },
    { success: [put('t/f'), put('t/f')] },
    { failure: [put('t/f'), put('t/f')] },
    { success: [put('t/f'), del('t/', all)] },
    { success: [del('t/f'), put('t/f')] },
    { success: [put('t/f'), nested({ failure: [put('t/f')] })] },
    { success: [nested({ success: [put('t/f')] }), nested({ success: [put('t/f')] })] },
    { success: [del('t/e'), del('t/d', { range_end: 't/g', prev_kv: true })] },
    { success: [put('t/g'), put('t/h', 'v', { lease: 7 })] },
    { success: [put('t/g'), put('t/h', '', { ignore_value: true })] },
    { success: [get('t/g')], failure: [put('t/h', 'v', { lease: 7 })] },
    { success: [get('t/b', { revision: 1 })] },
    { success: [get('t/b', { revision: 1_000_000 })] },
    { success: [put('')] },
    { failure: [get('')] },
    { compare: [isAbsent('')] },
    { success: many(128) },
    { success: many(129) },
    { compare: Array.from({ length: 129 }, () => isAbsent('t/a')) },
    { success: [...many(100), nested({ success: Array.from({ length: 28 }, () => get('t/a')) })] },
    {
      success: [
        get('t/', { ...all, limit: 2, sort_order: 'DESCEND' }),
        get('t/', { ...all, count_only: true }),
      ],
    },
    { success: [del('t/', all)] },
  ]);
}

export async function compaction(pair: Pair): Promise<void> {
  for (const value of '1234') await pair.send('kv/put', { key: 'old', value });
  const revision = pair.revision - 1;
  await sendEach(pair, 'kv/compaction', [
    { revision, physical: true },
    { revision },
    { revision: revision - 1 },
    { revision: revision + 2 },
  ]);
  for (const at of [revision - 1, revision, revision + 1]) {
    await pair.send('kv/range', { key: 'old', revision: at });
    await pair.send('kv/txn', { success: [get('old', { revision: at })] });
  }
  const late = pair.open('watch', { create_request: { key: 'old', start_revision: revision - 1 } });
  await late.compare(1);
  await late.compare(1, { revision: 'addition' });
  await pair.open('watch', { create_request: { key: 'old', start_revision: revision } }).compare(3);
}

export async function forms(pair: Pair): Promise<void> {
  await pair.send('kv/put', { key: 'f/a', value: '1', prevKv: true, unknown: [1] });
  await pair.send('kv/put', { key: 'f/b', value: '0', lease: '0', prev_kv: null });
  await pair.send('kv/range', {
    key: 'f/',
    rangeEnd: 'f0',
    limit: '1',
    sortOrder: 1,
    sortTarget: 4,
  });
  await pair.send('kv/txn', { success: [{ requestRange: { key: 'f/a', keysOnly: true } }] });
  await pair.send('/v3beta/kv/range', { key: 'f/a' });
  await pair.send('auth/authenticate', { password: 'word' });
  await pair.sendText('POST', 'kv/range', '');
  const text = { error: 'parserText', message: 'parserText' } as const;
  for (const body of ['{', '[]', '{"key":"!"}', '{"key":1}', '{"key":"YQ==","limit":"x"}']) {
    await pair.sendText('POST', 'kv/range', body, text);
  }
  await pair.sendText('POST', 'kv/nothing', '{}', { body: 'parserText' });
  await pair.sendText('GET', 'kv/range', '', { body: 'parserText' });
}
