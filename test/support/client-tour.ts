/** The main calls of the client, for the tests in browsers, Bun and Deno. */
// oxlint-disable unicorn/consistent-function-scoping -- functions are sent as source
import type { Client } from '../../src/client/client.ts';

/** It is sent to the runtime as source, so it may use only its argument and globals. */
export async function tour(store: Client): Promise<unknown> {
  const { revision } = await store.put('tour/greeting', 'hello 世界');
  const late = await store.put('tour/greeting', 'hi', { ifAbsent: true }).catch(({ name }) => name);
  const seen: unknown[] = [];
  const watching = (async () => {
    for await (const { item } of store.watch({ prefix: 'tour/', since: revision - 1 })) {
      if (seen.push(item?.text) === 3) break;
    }
  })();
  await store.withLock('tour', async (fence) => {
    await store.put('tour/bytes', Uint8Array.of(104, 105), { fence, ttlMs: 1_000_000 / 3 });
    await store.increment('tour/visits', 3, { fence });
  });
  await watching;
  const keys = (await store.list('tour/').toArray()).map(({ key }) => key);

  const validate = (value: unknown) =>
    typeof value === 'number' ? { value } : { issues: [{ message: 'not a number' }] };
  const schema = { '~standard': { version: 1, vendor: 'tour', validate } } as const;
  const numbers = store.json<number>(schema);
  const events: unknown[] = [];
  const mirror = await numbers.mirror('tour/n/', {
    onChange: ({ changes }) => events.push(changes.map(({ value }) => value ?? 'none')),
    keepLastValid: false,
    onInvalid: ({ name }) => events.push(name),
  });
  await numbers.transaction({
    // oxlint-disable-next-line no-thenable -- the name is the API's
    then: [
      { op: 'put', key: 'tour/n/a', value: 1 },
      { op: 'put', key: 'tour/n/b', value: 2 },
    ],
  });
  await store.putJson('tour/n/b', 'two');
  await numbers.update('tour/n/a', (value = 0) => value + 10);
  await mirror.waitFor((await store.put('tour/n/c', '\uFEFF3')).revision);

  const registered: unknown[] = [];
  let onRestored: (() => void) | undefined;
  const restored = new Promise<void>((resolve) => (onRestored = resolve));
  const onLost = (): number => registered.push('lost');
  const me = await store.register('tour/me', 'starting', { ttlMs: 60_000, onLost, onRestored });
  await me.set('here');
  await store.leases.revoke((await store.get('tour/me'))?.lease ?? '');
  await restored;
  registered.push((await store.get('tour/me'))?.text);
  await me.release();
  registered.push(await store.count('tour/me'));

  const result = { events: [...events], keys, late, mirrored: mirror.values(), registered, seen };
  await store.deletePrefix('tour/');
  await store.close();
  return result;
}

export const TOUR_RESULT = {
  events: [[1, 2], 'InvalidValue', ['none'], [11], [3]],
  keys: ['tour/bytes', 'tour/greeting', 'tour/visits'],
  late: 'ConditionFailed',
  mirrored: [11, 3],
  registered: ['lost', 'here', 0],
  seen: ['hello 世界', 'hi', '3'],
};
