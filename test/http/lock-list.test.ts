import { expect, test } from 'vitest';
import { connect, pagesOf } from '../../src/client/client.ts';
import { startStore } from '../client/store.ts';
import { addToken, bearer, turnOn } from './access/tokens.ts';

test('the pages of locks are of one revision, by name, within the prefix', async () => {
  const { store } = await startStore();
  for (const name of ['b/2', 'a', 'b/1', 'b/3', 'c']) await store.locks.acquire(name, '1h');
  const names: string[][] = [];
  for await (const { items } of pagesOf((cursor) =>
    store.locks.list({ prefix: 'b/', limit: 2, cursor }),
  )) {
    names.push(items.map(({ name }) => name));
    if (names.length > 1) continue;
    await store.locks.release({ name: 'b/3', number: (await store.locks.get('b/3')).fence });
    await store.locks.acquire('b/4', '1h');
  }
  expect(names).toEqual([['b/1', 'b/2'], ['b/3']]);
});

test('a token sees only its own locks, and no other name in a cursor', async () => {
  const { replica, store, url } = await startStore();
  for (const name of ['a/1', 'b/1', 'c/1']) await store.locks.acquire(name, '1h');
  await addToken(replica, 'app', [{ allow: 'read', locks: 'b/' }]);
  await turnOn(replica);
  const token = Object.values(bearer('app')).join().replace('Bearer ', '');
  expect(await connect(url, { token }).locks.list({ limit: 1 })).toMatchObject({
    items: [{ name: 'b/1', ttl: '3600s' }],
    next: null,
  });
});
