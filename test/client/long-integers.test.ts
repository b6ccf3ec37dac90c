/** The untyped calls never write back an integer that `JSON.parse` has rounded. */
import { expect, test } from 'vitest';
import { InvalidValue, type Item } from '../../src/client/client.ts';
import { startStore } from './store.ts';

const STORED = '{"ids":[1234567890123456789,1234567890123456790],"owner":9007199254740993,"n":1}';
const CHANGED = STORED.replace('"n":1', '"n":2');

const parsed = (item: Item | undefined) => item?.json<{ n: number; owner: number }>();

async function start() {
  const { store } = await startStore();
  await store.put('k', STORED);
  return store;
}

test.for([String, (text: string) => Buffer.from(text)])(
  '`update` keeps the digits of the integers that `json` has rounded',
  async (encode) => {
    const store = await start();
    await store.update('k', (item) => encode(JSON.stringify({ ...parsed(item), n: 2 })));
    expect((await store.get('k'))?.text).toBe(CHANGED);
  },
);

test('`update` refuses a result that was calculated from a rounded integer', async () => {
  const store = await start();
  const next = store.update('k', (item) =>
    JSON.stringify({ owner: Number(parsed(item)?.owner) + 2 }),
  );
  await expect(next).rejects.toBeInstanceOf(InvalidValue);
  expect((await store.get('k'))?.text).toBe(STORED);
});

test.for<[string, (item: Item | undefined) => string | undefined, string]>([
  ['edited text', (item) => item?.text.replace('993', '992'), STORED.replace('993', '992')],
  [
    'exact digits',
    (item) => item?.text.replace('789', `78${parsed(item)?.n}`),
    STORED.replace('789', '781'),
  ],
  ['what is not JSON', (item) => `n is ${parsed(item)?.n}`, 'n is 1'],
])('`update` writes %s as it is', async ([, change, text]) => {
  const store = await start();
  expect((await store.update('k', change))?.text).toBe(text);
});

test('a put does not replace an integer with its rounded form', async () => {
  const store = await start();
  const value = { ...(await store.getJson<object>('k')), n: 2 };
  await expect(store.putJson('k', value)).rejects.toBeInstanceOf(InvalidValue);
  await expect(store.json().put('k', value)).rejects.toBeInstanceOf(InvalidValue);
  expect((await store.get('k'))?.text).toBe(STORED);
  for (const n of [1, 2]) await store.putJson('k', { n, limit: 2 ** 60 });
  expect(await store.getJson('k')).toEqual({ n: 2, limit: 2 ** 60 });
});
