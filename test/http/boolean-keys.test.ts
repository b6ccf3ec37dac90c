/** A write that would give a boolean key another value fails, so that its readers do not. */
/* oxlint-disable no-thenable -- the name is the API's */
import { expect, test } from 'vitest';
import { BOOLEAN_TYPE } from '../../src/kv/literal-types.ts';
import { startStore } from '../client/store.ts';

const REFUSED = { status: 409, code: 'wrong_type', detail: expect.stringContaining('"flag"') };

async function withFlag() {
  const { store } = await startStore();
  await store.put('flag', 'true', { contentType: BOOLEAN_TYPE });
  return store;
}

test.each(['auto', 'n/a', '"false"', '', '0', 'null', '[]', '{}', 'x'.repeat(100)])(
  'neither a put nor a transaction writes %j',
  async (value) => {
    const store = await withFlag();
    await expect(store.put('flag', value)).rejects.toMatchObject(REFUSED);
    const then = ['other', 'flag'].map((key) => ({ op: 'put', key, value }) as const);
    await expect(store.kv.txn({ then })).rejects.toMatchObject({
      ...REFUSED,
      problem: { action: 1 },
    });
    expect(await store.count()).toBe(1);
    expect(await store.get('flag')).toMatchObject({ text: 'true', version: 1 });
  },
);

test.each(['False', 'false\r\n', 'OFF', ' yes '])('%j keeps the type', async (text) => {
  const store = await withFlag();
  await store.put('flag', text);
  expect(await store.get('flag')).toMatchObject({ text, contentType: BOOLEAN_TYPE });
});

test('a write cannot call other text a boolean, nor add to one', async () => {
  const store = await withFlag();
  const options = { contentType: BOOLEAN_TYPE, exactType: true };
  await expect(store.kv.put('flag', 'auto', options)).rejects.toMatchObject(REFUSED);
  await expect(store.kv.put('new', 'auto', options)).rejects.toMatchObject({ code: REFUSED.code });
  await expect(store.increment('flag')).rejects.toMatchObject({ code: 'not_a_number' });
});

test.each([{ contentType: 'text/plain', exactType: true }, { contentType: 'text/html' }])(
  'the type changes on purpose, with %j',
  async (options) => {
    const store = await withFlag();
    await store.kv.put('flag', 'auto', options);
    expect(await store.get('flag')).toMatchObject({ contentType: options.contentType });
  },
);
