import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Incoming, Outgoing } from '../../../src/etcd/protocol/messages.ts';
import { RecordReader } from '../../../src/storage/engine/record-reader.ts';
import { bytes, type Request, type ServedPort, servePort, text } from '../served-port.ts';

const ALL = { key: bytes('\0'), range_end: bytes('\0') };
const [EQUAL, GREATER, LESS, NOT_EQUAL] = [0, 1, 2, 3];
const [VERSION, CREATE, MOD, VALUE, LEASE] = [0, 1, 2, 3, 4];

const put = (key: string, more: Request<'Put'> = {}) => ({
  request_put: { key: bytes(key), ...more },
});
const get = (key: string, more: Request<'Range'> = {}) => ({
  request_range: { key: bytes(key), ...more },
});
const remove = (key: string, end = '') => ({
  request_delete_range: { key: bytes(key), range_end: bytes(end) },
});

function shown({ count, kvs, more }: Incoming<'RangeResponse'>): string {
  const pairs = kvs.map(({ key, value }) => `${text(key)}=${text(value)}`);
  return [...pairs, `count ${count}`, ...(more ? ['more'] : [])].join(' ');
}

/** Revisions: b is created at 2, a at 3, c at 4, and b is written again at 5. */
async function withKeys(): Promise<ServedPort> {
  const port = await servePort();
  for (const pair of ['b0', 'a3', 'c1', 'b2']) await port.put(pair.charAt(0), pair.charAt(1));
  return port;
}

describe('Range', () => {
  test('an empty store has revision 1, and the first put makes 2', async () => {
    const { ask, id, put: write } = await servePort();
    const { header } = await ask('Range', ALL);
    expect(header).toMatchObject({ revision: 1, member_id: id });
    expect(header?.cluster_id).toBeGreaterThan(0);
    expect(header?.raft_term).toBeGreaterThan(0);
    expect((await write('a')).header?.revision).toBe(2);
  });

  test('`keys_only` reads a record only for a key that has changed since', async () => {
    const { ask } = await withKeys();
    const reads = vi.spyOn(RecordReader.prototype, 'fromMemory');
    onTestFinished(() => reads.mockRestore());
    const facts = async (more: Request<'Range'>) =>
      (await ask('Range', { ...ALL, keys_only: true, ...more })).kvs.map(
        (kv) =>
          `${text(kv.key)}=${text(kv.value)} ${kv.create_revision} ${kv.mod_revision} ${kv.version}`,
      );
    expect(await facts({})).toEqual(['a= 3 3 1', 'b= 2 5 2', 'c= 4 4 1']);
    expect(await facts({ min_mod_revision: 5 })).toEqual(['b= 2 5 2']);
    expect(reads).not.toHaveBeenCalled();
    expect(await facts({ revision: 3 })).toEqual(['a= 3 3 1', 'b= 2 2 1']);
    expect(reads).toHaveBeenCalledTimes(2);
  });

  test('gives the same alone, in a Txn that reads and in one that writes', async () => {
    const { ask } = await withKeys();
    const cases: readonly (readonly [Request<'Range'>, string])[] = [
      [ALL, 'a=3 b=2 c=1 count 3'],
      [{ key: bytes('b') }, 'b=2 count 1'],
      [{ key: bytes('b'), keys_only: true }, 'b= count 1'],
      [{ key: bytes('b'), count_only: true }, 'count 1'],
      [{ key: bytes('b'), max_mod_revision: 4 }, 'count 1'],
      [{ key: bytes('x') }, 'count 0'],
      [{ key: bytes('a'), range_end: bytes('c') }, 'a=3 b=2 count 2'],
      [{ key: bytes('c'), range_end: bytes('a') }, 'count 0'],
      [
        { key: bytes('a'.padEnd(2000, 'z')), range_end: bytes('b'.padEnd(2000, 'z')) },
        'b=2 count 1',
      ],
      [{ ...ALL, limit: 2 }, 'a=3 b=2 count 3 more'],
      [{ ...ALL, limit: 3, keys_only: true }, 'a= b= c= count 3'],
      [{ ...ALL, limit: 2 ** 60 }, 'a=3 b=2 c=1 count 3'],
      [{ ...ALL, limit: 1, count_only: true }, 'count 3'],
      [{ ...ALL, sort_order: 2, limit: 1 }, 'c=1 count 3 more'],
      [{ ...ALL, sort_target: 1, sort_order: 2 }, 'b=2 a=3 c=1 count 3'],
      [{ ...ALL, sort_target: 2 }, 'b=2 a=3 c=1 count 3'],
      [{ ...ALL, sort_target: 3, limit: 2 }, 'a=3 c=1 count 3 more'],
      [{ ...ALL, sort_target: 4, keys_only: true }, 'c= b= a= count 3'],
      [{ ...ALL, min_mod_revision: 4, limit: 1 }, 'b=2 count 3 more'],
      [{ ...ALL, min_create_revision: 3, max_create_revision: 3 }, 'a=3 count 3'],
      [{ ...ALL, max_mod_revision: -1 }, 'count 3'],
    ];
    for (const [request_range, expected] of cases) {
      const reading = await ask('Txn', { success: [{ request_range }] });
      const writing = await ask('Txn', { success: [{ request_range }], failure: [put('never')] });
      const inner = [reading, writing].flatMap(
        ({ responses }) => responses[0]?.response_range ?? [],
      );
      expect([await ask('Range', request_range), ...inner].map(shown)).toEqual([
        expected,
        expected,
        expected,
      ]);
    }
  });

  test('reads old revisions until they are compacted', async () => {
    const { ask } = await withKeys();
    const old = await ask('Range', { ...ALL, revision: 3, limit: 1 });
    expect([shown(old), old.header?.revision]).toEqual(['a=3 count 2 more', 5]);
    await expect(ask('Range', { ...ALL, revision: 6 })).rejects.toThrow(/^11 .*future revision/);
    await ask('Compact', { revision: 3 });
    expect(shown(await ask('Range', { key: bytes('b'), revision: 3 }))).toBe('b=0 count 1');
    await expect(ask('Range', { ...ALL, revision: 2, count_only: true })).rejects.toThrow(
      /^11 .*compacted/,
    );
    await expect(ask('Compact', { revision: 3 })).rejects.toThrow(/^11 .*compacted/);
    await expect(ask('Compact', { revision: 6 })).rejects.toThrow(/^11 .*future revision/);
  });

  test('counts what is left on each page of a list, whatever is written meanwhile', async () => {
    const { ask } = await servePort();
    for (let from = 1000; from < 2200; from += 120) {
      await ask('Txn', { success: Array.from({ length: 120 }, (_, at) => put(`${from + at}`)) });
    }
    const whole = await ask('Range', ALL);
    const { revision } = whole.header ?? {};
    const counts: number[] = [];
    for (let key = '\0'; counts.length < 3;) {
      await ask('Txn', { success: [remove('21', '22'), put(`3${counts.length}`)] });
      const { count, kvs } = await ask('Range', { ...ALL, key: bytes(key), limit: 500, revision });
      counts.push(count);
      key = `${text(kvs.at(-1)?.key)}\0`;
    }
    expect([whole.kvs.length, ...counts]).toEqual([1200, 1200, 700, 200]);
  });

  test('refuses a response that is too large, and frees its memory', async () => {
    const { ask, put: write } = await servePort({ limits: { rangeBytes: 1000 } });
    for (const key of 'ab') await write(key, 'x'.repeat(600));
    await expect(ask('Range', ALL)).rejects.toThrow(/^8 .*in pages/);
    await expect(ask('Range', { ...ALL, sort_order: 2 })).rejects.toThrow(/^8 .*in pages/);
    expect((await ask('Range', { ...ALL, limit: 1 })).kvs).toHaveLength(1);
  });

  test('without a leader, only a serializable read is answered', async () => {
    const { ask, isolate, put: write, time } = await withKeys();
    isolate();
    const local = { key: bytes('a'), serializable: true };
    expect(shown(await ask('Range', local))).toBe('a=3 count 1');
    expect((await ask('Txn', { success: [{ request_range: local }] })).succeeded).toBe(true);
    // An election must not fail it, but a lasting lack of a leader does.
    const needy = () => ask('Range', local, { hasleader: 'true' }).then(shown, String);
    expect(await needy()).toBe('a=3 count 1');
    time.ms += 900;
    expect(await needy()).toContain('14 etcdserver: no leader');
    await expect(ask('Range', ALL)).rejects.toThrow('14 etcdserver: no leader');
    await expect(ask('Txn', { success: [get('a')] })).rejects.toThrow('14 etcdserver: no leader');
    await expect(write('a')).rejects.toThrow('14 etcdserver: no leader');
  });
});

describe('Put and DeleteRange', () => {
  test('keep, replace and tell what was there', async () => {
    const { ask } = await withKeys();
    const key = bytes('a');
    const { ID: lease } = await ask('LeaseGrant', { TTL: 100_000 });
    const now = async () =>
      (await ask('Range', { key })).kvs.map((kv) => [text(kv.value), kv.lease]);
    const { prev_kv } = await ask('Put', { key, lease, ignore_value: true, prev_kv: true });
    expect(prev_kv).toMatchObject({ value: bytes('3'), lease: 0, mod_revision: 3, version: 1 });
    expect(await now()).toEqual([['3', lease]]);
    await ask('Put', { key, value: bytes('4'), ignore_lease: true });
    expect(await now()).toEqual([['4', lease]]);
    expect((await ask('Put', { key, prev_kv: true })).prev_kv?.lease).toBe(lease);
    expect(await now()).toEqual([['', 0]]);

    const one = await ask('DeleteRange', { key, prev_kv: true });
    expect(one).toMatchObject({ deleted: 1, prev_kvs: [{ key, version: 4 }] });
    expect(await ask('DeleteRange', { key })).toMatchObject({ deleted: 0, header: one.header });
    const rest = await ask('DeleteRange', { ...ALL, prev_kv: true });
    expect(rest).toMatchObject({
      deleted: 2,
      prev_kvs: [{ key: bytes('b') }, { key: bytes('c') }],
    });
    expect(rest.header?.revision).toBe((one.header?.revision ?? 0) + 1);
  });

  test('refuse what etcd refuses, and change nothing', async () => {
    const { ask } = await withKeys();
    const key = bytes('x');
    const cases: readonly (readonly [Request<'Put'>, string])[] = [
      [{}, '3 etcdserver: key is not provided'],
      [{ key: Buffer.alloc(1537) }, '3 etcdserver: key is too long'],
      [{ key, ignore_value: true }, '3 etcdserver: key not found'],
      [{ key, ignore_value: true, value: key }, '3 etcdserver: value is provided'],
      [{ key, ignore_lease: true, lease: 1 }, '3 etcdserver: lease is provided'],
      [{ key, lease: 7 }, '5 etcdserver: requested lease not found'],
      [{ key, lease: -1 }, '5 etcdserver: requested lease not found'],
      [{ key, lease: 2 ** 60 }, '5 etcdserver: requested lease not found'],
      [{ key, value: Buffer.alloc(1_572_864) }, '3 etcdserver: request is too large'],
    ];
    for (const [request_put, error] of cases) {
      await expect(ask('Put', request_put)).rejects.toThrow(error);
      await expect(ask('Txn', { success: [put('y'), { request_put }] })).rejects.toThrow(error);
    }
    await expect(ask('DeleteRange', { range_end: key })).rejects.toThrow('key is not provided');
    await expect(ask('Range', { key, sort_target: 9 })).rejects.toThrow(
      '3 etcdserver: invalid sort',
    );
    expect((await ask('Range', ALL)).header?.revision).toBe(5);
  });
});

describe('Txn', () => {
  test('compares alike whether it may write or not', async () => {
    const { ask } = await withKeys();
    const [b, absent] = [{ key: bytes('b') }, { key: bytes('x') }];
    const empty = { key: bytes('x'), range_end: bytes('a') };
    const cases: readonly (readonly [Outgoing<'Compare'>, boolean])[] = [
      [{ ...b, target: VERSION, result: EQUAL, version: 2 }, true],
      [{ ...b, target: CREATE, result: LESS, create_revision: 3 }, true],
      [{ ...b, target: MOD, result: GREATER, mod_revision: 5 }, false],
      [{ ...b, target: LEASE, result: NOT_EQUAL }, false],
      [{ ...b, target: VALUE, result: NOT_EQUAL, value: bytes('1') }, true],
      [{ ...absent, target: CREATE, result: EQUAL }, true],
      [{ ...absent, target: VALUE, result: EQUAL }, false],
      [{ ...absent, target: VALUE, result: NOT_EQUAL, value: bytes('1') }, false],
      [{ ...empty, target: VALUE, result: NOT_EQUAL, value: bytes('1') }, false],
      [{ ...empty, target: MOD, result: EQUAL }, true],
      [{ ...ALL, target: MOD, result: LESS, mod_revision: 6 }, true],
      [{ ...ALL, target: MOD, result: LESS, mod_revision: 5 }, false],
      [{ ...absent, target: VERSION, result: GREATER, version: -1 }, true],
      [{ ...absent, target: VERSION, result: EQUAL, version: -1 }, false],
      [{ ...b, target: MOD, result: LESS, mod_revision: 2 ** 62 }, true],
      [{ ...b, target: MOD, result: GREATER, mod_revision: 2 ** 62 }, false],
    ];
    for (const [compare, expected] of cases) {
      const reading = await ask('Txn', { compare: [compare] });
      const writing = await ask('Txn', { compare: [compare], success: [remove('none')] });
      expect([compare, reading.succeeded, writing.succeeded]).toEqual([
        compare,
        expected,
        expected,
      ]);
    }
  });

  test('one that only reads takes no slot', async () => {
    const { ask } = await withKeys();
    const { raftIndex } = await ask('Status', {});
    await ask('Txn', {
      compare: [ALL],
      failure: [{ request_txn: { success: [get('a', { revision: 3 })] } }],
    });
    expect((await ask('Status', {})).raftIndex).toBe(raftIndex);
  });

  test('each response has the revision after its operation, and inner comparisons see no write', async () => {
    const { ask } = await withKeys();
    const inner = {
      compare: [{ key: bytes('x'), target: VERSION, version: 0 }],
      success: [get('x')],
    };
    const { header, responses } = await ask('Txn', {
      success: [get('a'), remove('none'), put('x', { value: bytes('1') }), { request_txn: inner }],
    });
    expect(header?.revision).toBe(6);
    expect(responses).toMatchObject([
      { response_range: { header: { revision: 5, member_id: 0 } } },
      { response_delete_range: { header: { revision: 5 } } },
      { response_put: { header: { revision: 6 } } },
      {
        response_txn: {
          succeeded: true,
          responses: [{ response_range: { header: { revision: 6 }, count: 1 } }],
        },
      },
    ]);
  });

  test('refuses duplicates only in branches that can both run', async () => {
    const { ask } = await servePort();
    const either = { request_txn: { success: [put('a')], failure: [put('a')] } };
    for (const failure of [
      [put('a'), put('a')],
      [put('a'), remove('a')],
      [remove('a', '\0'), put('b')],
      [put('b'), remove('a', 'c')],
      [either, put('a')],
      [remove('a'), either],
    ]) {
      await expect(ask('Txn', { failure })).rejects.toThrow('3 etcdserver: duplicate key given');
    }
    for (const success of [[either], [remove('a', 'c'), remove('b'), put('c')]]) {
      expect((await ask('Txn', { success, failure: [put('a')] })).succeeded).toBe(true);
    }
  });

  test('has etcd’s limits', async () => {
    const { ask } = await servePort();
    const gets = (count: number) => Array.from({ length: count }, () => get('a'));
    const nested = (depth: number): Outgoing<'TxnRequest'> => ({
      success: [depth === 1 ? put('a') : { request_txn: nested(depth - 1) }],
    });
    const tooMany = '3 etcdserver: too many operations in txn request';
    expect((await ask('Txn', { success: gets(128) })).responses).toHaveLength(128);
    expect((await ask('Txn', nested(128))).header?.revision).toBe(2);
    await expect(ask('Txn', nested(129))).rejects.toThrow(tooMany);
    await expect(ask('Txn', { failure: gets(129) })).rejects.toThrow(tooMany);
    await expect(
      ask('Txn', { success: [...gets(100), { request_txn: { success: gets(28) } }] }),
    ).rejects.toThrow(tooMany);
    await expect(ask('Txn', { success: [put('b'), get('a', { revision: 1 })] })).rejects.toThrow(
      /^12 /,
    );
    await expect(ask('Txn', { success: [{}] })).rejects.toThrow(/^3 /);
  });
});

const times = <T>(one: T): T[] => Array.from({ length: 100 }, () => one);

test('a `keys_only` range in a Txn that writes does not count the values', async () => {
  const { ask } = await servePort();
  for (const key of 'abc') await ask('Put', { key: bytes(key), value: Buffer.alloc(2 ** 19) });
  const ranges = times(get('a', { range_end: bytes('d'), keys_only: true }));
  const { responses } = await ask('Txn', { success: [...ranges, put('w')] });
  expect(responses[99]?.response_range?.kvs.map(({ version }) => version)).toEqual([1, 1, 1]);
});

test('a Txn that looks at too many bytes is refused, whether or not it writes', async () => {
  const { ask } = await servePort();
  for (const key of 'abc') await ask('Put', { key: bytes(key), value: Buffer.alloc(2 ** 19) });
  const below = { target: VALUE, result: LESS, value: bytes('z') };
  const sorted = get('a', { range_end: bytes('d'), sort_target: 4, limit: 1, keys_only: true });
  const compare = times({ ...ALL, ...below });
  for (const txn of [{ compare }, { success: times(sorted) }, { compare, success: [put('w')] }])
    await expect(ask('Txn', txn)).rejects.toThrow(/look at no more than 67108864 bytes/);
  const cheap = times({ ...ALL, target: VERSION, result: GREATER, version: 0 });
  expect((await ask('Txn', { compare: cheap })).succeeded).toBe(true);
});
