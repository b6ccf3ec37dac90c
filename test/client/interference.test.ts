/** Reads with which a proxy or a compaction interferes. */
import { expect, test } from 'vitest';
import { type Client, connect } from '../../src/client/client.ts';
import { startStore } from './store.ts';

test.each(['W/"1"', '"1-gzip"', ''])(
  "`get` has the key's revision if the ETag is `%s`",
  async (tag) => {
    const { store } = await startStore({
      async fetch(url, init) {
        const response = await fetch(url, init);
        const headers = new Headers(response.headers);
        headers.set('etag', tag);
        return new Response(response.body, { headers, status: response.status });
      },
    });
    for (const key of ['app/k', 'other']) await store.put(key, 'v');
    expect(await store.namespace('app/').get('k')).toMatchObject({
      key: 'k',
      text: 'v',
      revision: 1,
    });
  },
);

test.each(['GET', 'PUT', 'DELETE'])(
  'a 412 for an altered ETag in a %s says why',
  async (method) => {
    const { store } = await startStore();
    await store.put('k', 'v');
    const send = (tag: string) =>
      store.request(method, '/v1/kv/k', { headers: { 'if-match': tag } });
    await expect(send('W/"1"')).rejects.toThrow(/weak ETag.*proxy.*send "1"/);
    await expect(send('"1-gzip"')).rejects.toThrow(/suffix.*proxy.*send "1"/);
    await expect(send('"2"')).rejects.toThrow(/at revision 1$/);
  },
);

test.each<[string, (store: Client) => Promise<readonly unknown[]>]>([
  ['mirror', async (store) => (await store.mirror('')).values()],
  ['getMany', (store) => store.getMany(['a', 'b'], { consistency: 'linearizable' })],
  ['toArray', (store) => store.list().toArray()],
])('`%s` starts over if a compaction comes between its requests', async (_, read) => {
  const { store, url } = await startStore();
  for (const key of ['a', 'b']) await store.put(key, 'old');
  let requests = 0;
  await using reader = connect(url, {
    async fetch(text, init) {
      if ((requests += 1) === 2) await store.compact((await store.put('a', 'new')).revision);
      const target = new URL(text);
      if (target.pathname === '/v1/kv') target.searchParams.set('limit', '1');
      return fetch(target, init);
    },
  });
  expect(await read(reader)).toMatchObject([{ text: 'new' }, { text: 'old' }]);
});
