// oxlint-disable no-thenable -- `then` is a field of the transaction API
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, expectTypeOf, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { InvalidValue } from '../../src/client/client.ts';
import { eventually } from '../support/until.ts';
import { startStore } from './store.ts';

/** Asynchronous, and with an output that is no valid input. */
const PORT = z.object({ port: z.string().transform(async (text) => Number(text)) });

async function start() {
  const { store } = await startStore();
  onTestFinished(() => store.close());
  return { ports: store.namespace('p/').json(PORT), store };
}

test("the store keeps the schema's input, and reads give its output", async () => {
  const { ports, store } = await start();
  await ports.put('a', { port: '80' });
  expect(await ports.update('a', (old) => ({ port: `${Number(old?.port) + 1}` }))).toEqual({
    port: 81,
  });
  expect(await store.get('p/a')).toMatchObject({
    text: '{"port":"81"}',
    contentType: 'application/json',
  });
  expectTypeOf(await ports.get('a')).toEqualTypeOf<{ port: number } | undefined>();
  expectTypeOf<Parameters<typeof ports.put>[1]>().toEqualTypeOf<{ port: string }>();
  await ports.register('b', { port: '1' }, { ttlMs: 600_000 });
  expect(await ports.getMany(['b', 'c'])).toEqual([{ port: 1 }, undefined]);
  expect(await ports.update('a', () => null)).toBeUndefined();
  expect(await ports.list().toArray()).toMatchObject([{ key: 'b', value: { port: 1 } }]);
});

test('nothing is written that a reader would refuse', async () => {
  const { store } = await start();
  const sizes = store.json(z.object({ size: z.number().min(1) }));
  const put = { op: 'put', key: 'k', value: { size: 0 } } as const;
  await expect(sizes.put('k', put.value)).rejects.toThrow('the value of "k" is invalid: size: ');
  await expect(sizes.update('k', () => put.value)).rejects.toThrow(InvalidValue);
  await expect(sizes.transaction({ then: [{ op: 'txn', then: [put] }] })).rejects.toThrow(
    InvalidValue,
  );
  await expect(store.json(z.date()).put('k', new Date())).rejects.toThrow(InvalidValue);
  await expect(store.json().update('k', () => undefined)).rejects.toThrow(TypeError);
  expect(() => store.json(JSON.parse('{}'))).toThrow('must be a Standard Schema');
  expect(await store.count()).toBe(0);
});

test('a transaction takes and gives values', async () => {
  const { ports } = await start();
  await ports.put('a', { port: '1' });
  const { results } = await ports.transaction({
    if: [{ key: 'a', value: { port: '1' } }],
    then: [
      { op: 'put', key: 'a', value: { port: '2' }, prev: true },
      { op: 'list', prefix: '' },
    ],
  });
  expect([results[0].prev?.value.port, results[1].items[0]?.value.port]).toEqual([1, 2]);
});

test('an invalid value throws where it is read, and ends no watch, list or write', async () => {
  const { ports, store } = await start();
  await store.put('p/a', 'secret');
  await expect(ports.get('a')).rejects.toThrow(/^the value of "a" is invalid: it is not JSON$/);
  expect((await ports.list().toArray())[0]?.error).toBeInstanceOf(InvalidValue);
  const { prev } = await ports.put('a', { port: '1' }, { prev: true });
  expect(() => prev?.value).toThrow(InvalidValue);
  const watch = ports.watch({ prefix: '', since: 0 });
  await watch.ready;
  const seen = [];
  for await (const { item } of watch)
    if (seen.push(item?.error?.key ?? item?.value.port) === 2) break;
  expect([seen, watch.revision]).toEqual([['a', 1], 2]);
});

test('with `keepLastValid: false`, a mirror reports an invalid value, and leaves it out', async () => {
  const { ports, store } = await start();
  await store.put('p/a', '{');
  await ports.put('b', { port: '1' });
  const invalid: string[] = [];
  const mirror = await ports.mirror('', {
    keepLastValid: false,
    onInvalid: ({ key }) => invalid.push(key),
  });
  await store.putJson('p/b', { port: false });
  await mirror.waitFor((await ports.put('a', { port: '2' })).revision);
  expect([[...mirror], mirror.size, invalid]).toEqual([[['a', { port: 2 }]], 1, ['a', 'b']]);
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => undefined);
  onTestFinished(() => warn.mockRestore());
  await ports.mirror('', { keepLastValid: false });
  expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('"b" is invalid: port: '));
});

test('`update` neither repeats a transform nor drops fields that the schema does not know', async () => {
  const { store } = await start();
  const view = store.json(
    z.object({ n: z.number(), time: z.number().transform((s) => s * 1_000) }),
  );
  await store.putJson('k', { n: 0, time: 5, newer: true });
  expect(await view.update('k', (old) => (old ? { ...old, n: 1 } : null))).toEqual({
    n: 1,
    time: 5_000,
  });
  expect(await store.getJson('k')).toEqual({ n: 1, time: 5, newer: true });
  await store.putJson('k', {});
  await expect(view.update('k', () => null)).rejects.toThrow(InvalidValue);
});

const [ID, NEXT_ID] = ['1234567890123456789', '1234567890123456790'];

// oxlint-disable-next-line typescript/no-explicit-any -- each case has its own shape
test.each<[string, (old: any) => unknown, string]>([
  [`\uFEFF{"id": ${ID}, "n": 1}`, (old) => ({ ...old, n: 2 }), `{"id":${ID},"n":2}`],
  [`{"b":${ID},"1":${NEXT_ID}}`, (old) => old, `{"1":${NEXT_ID},"b":${ID}}`],
  [`{"a":[${ID},${NEXT_ID}]}`, (old) => ({ n: 1, ...old }), `{"n":1,"a":[${ID},${NEXT_ID}]}`],
  [`[1,-${ID},"\\"7"]`, (old) => old.slice(1), `[-${ID},"\\"7"]`],
  ['[1.0,-0,0.12345678901234567891]', (old) => [...old, 1], '[1.0,-0,0.12345678901234567891,1]'],
  [`{"id":${ID}}`, () => ({ id: 5 }), '{"id":5}'],
  [`[${ID},${NEXT_ID}]`, (old) => old.slice(1), `[${NEXT_ID}]`],
  [`[${ID},${NEXT_ID}]`, (old) => old.toReversed(), `[${NEXT_ID},${ID}]`],
  [`{"a":${ID},"b":${NEXT_ID}}`, ({ a, b }) => ({ a: b, b: a }), `{"a":${NEXT_ID},"b":${ID}}`],
  [
    `[${NEXT_ID},-${ID},${ID},-${NEXT_ID}]`,
    (old) => old.toSorted((a: number, b: number) => a - b),
    `[-${NEXT_ID},-${ID},${ID},${NEXT_ID}]`,
  ],
  [`{"a":${ID},"b":${NEXT_ID}}`, ({ b }) => ({ a: Number(NEXT_ID), b }), 'InvalidValue'],
  ['{"a":0.1,"b":0.10000000000000000001}', ({ a, b }) => ({ a: b, b: a }), 'InvalidValue'],
  [`{"id":${ID}}`, ({ id }) => ({ id: id + 1_000 }), 'InvalidValue'],
  ['[1,0.12345678901234567891]', (old) => old.slice(1), 'InvalidValue'],
  ['[1e999]', (old) => old, 'TypeError'],
])('`update` keeps the numbers of %s, or refuses', async (stored, change, expected) => {
  const { store } = await start();
  await store.put('k', stored);
  const refusal = await store
    .json()
    .update('k', change)
    .then(
      () => undefined,
      ({ name }) => name,
    );
  expect([refusal, (await store.get('k'))?.text]).toEqual(
    /^[A-Z]/.test(expected) ? [expected, stored] : [undefined, expected],
  );
});

test('in a mirror, a typo holds back its whole transaction, and says so', async () => {
  const { ports, store } = await start();
  await ports.put('a', { port: '1' });
  const told: unknown[] = [];
  const mirror = await ports.mirror('', {
    onInvalid: ({ key }) => told.push(key),
    onStatus: (isCurrent, error) => told.push(error?.name ?? isCurrent),
    onChange: ({ changes }) => told.push(changes.length),
  });
  await store.transaction({
    then: [
      { op: 'put', key: 'p/a', value: '{"prot":"2"}' },
      { op: 'put', key: 'p/b', value: '{"port":"2"}' },
    ],
  });
  await eventually(() => !mirror.isCurrent);
  expect([mirror.values(), mirror.revision]).toEqual([[{ port: 1 }], 1]);
  await expect(mirror.waitFor(2, { timeoutMs: 1 })).rejects.toThrow(mirror.error?.message);
  await expect(ports.mirror('')).rejects.toThrow(InvalidValue);
  await mirror.waitFor((await ports.put('a', { port: '2' })).revision);
  expect([mirror.size, told]).toEqual([2, ['a', 'InvalidValue', 2, true]]);
});

test('no reader can change a mirrored value, at any depth', async () => {
  const { store } = await start();
  const text = '{"hosts":["b","a"],"__proto__":{"on":true}}';
  await store.put('k/a', text);
  await store.put('k/deep', '['.repeat(50_000) + ']'.repeat(50_000));
  const changed: object[] = [];
  const mirror = await store.json<{ hosts: string[] }>().mirror('k/', {
    onChange: ({ changes }) => changed.push(...changes.map(({ value }) => value?.hosts ?? [])),
  });
  expect(() => mirror.get('k/a')?.hosts.push('c')).toThrow(TypeError);
  expect(() => Object.assign(mirror.values()[0] ?? {}, { hosts: [] })).toThrow(TypeError);
  for (const pair of mirror) Object.assign(pair, ['other', 0]);
  expect([mirror.keys(), JSON.stringify(mirror.get('k/a'))]).toEqual([['k/a', 'k/deep'], text]);
  expect(mirror.get('k/a')).toBe(mirror.get('k/a'));
  await mirror.waitFor((await store.put('k/b', text)).revision);
  expect(changed.map((hosts) => Object.isFrozen(hosts))).toEqual([true]);
});

test("each reader gets its own dates, maps and bytes, and the program's objects stay free", async () => {
  const { store } = await start();
  const own = { tags: ['a'] };
  const make = () => ({
    own,
    at: new Date(5),
    url: new URL('http://a/'),
    bytes: Buffer.from([1]),
    byName: new Map([['a', new Set([1])]]),
  });
  await store.put('k', '1');
  const mirror = await store.json(z.number().transform(make)).mirror('');
  for (const { at, byName, bytes, url } of mirror.values()) {
    at.setTime(6);
    url.pathname = '/b';
    bytes.fill(2);
    byName.get('a')?.clear();
  }
  expect(mirror.get('k')).toEqual(make());
  own.tags.push('b');
  expect(mirror.get('k')?.own.tags).toEqual(['a']);
});

test('no reader can change the item or the bytes in a plain mirror', async () => {
  const { store } = await start();
  await store.put('k', Uint8Array.of(0xff));
  const mirror = await store.mirror('');
  mirror.get('k')?.bytes.fill(0);
  expect(() => Object.assign(mirror.get('k') ?? {}, { text: 'other' })).toThrow(TypeError);
  expect(mirror.get('k')?.bytes).toEqual(Uint8Array.of(0xff));
});

test('`set` checks its value, and keeps its order however long the schema takes', async () => {
  const { store } = await start();
  const view = store.json(z.number().refine((ms) => sleep(ms, ms !== 1)));
  const me = await view.register('k', 0, { ttlMs: 600_000 });
  const results = await Promise.allSettled([me.set(30), me.set(1), me.set(2)]);
  expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled']);
  expect(await store.get('k')).toMatchObject({ text: '2', contentType: 'application/json' });
});
