/** The longest keys, on both ports and in the client and the CLI, with real replicas. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { MAX_KEY_BYTES } from '../../src/kv/key.ts';
import { SynodCommand } from '../processes/synod-command.ts';
import { startCluster } from '../support/cluster.ts';
import { EtcdWriter, storeAt, textsOf } from '../support/copy.ts';
import { makeFolder } from '../support/pipe.ts';

/** Every byte of these keys needs percent-encoding. */
const STEM = 'é'.repeat(MAX_KEY_BYTES / 2 - 1);
const [A, B, C] = [`${STEM}à`, `${STEM}á`, `${STEM}â`];

test('the longest keys are written, listed, locked, undone, exported and backed up', async () => {
  const cluster = await startCluster({ etcd: true, replicas: 1 });
  const { clientUrl, etcdUrl } = cluster.replica(1);
  const [store, synod] = [storeAt(clientUrl), new SynodCommand([clientUrl])];
  const texts = { [A]: 'a', [B]: 'b' };
  const lock = await store.lock(A);
  const headers = { Fence: `${encodeURIComponent(A)}=${lock.fence.number}` };
  const fenced = await fetch(`${clientUrl}/v1/kv/${A}`, { method: 'PUT', headers, body: 'a' });
  expect(fenced.status).toBe(201);
  await lock.release();
  await new EtcdWriter(etcdUrl).put(B, 'b');
  await expect(store.put(`${A}x`, '')).rejects.toMatchObject({ code: 'key_too_long' });

  const list = `${clientUrl}/v1/kv?prefix=${STEM}&start=${A}&end=${C}&delimiter=${C}&limit=1`;
  const [, cursor] = /"next":"([^"]+)"/.exec(await (await fetch(list)).text()) ?? [];
  expect(await (await fetch(`${list}&cursor=${cursor}`)).json()).toMatchObject({
    items: [{ key: B }],
  });

  const input = await synod.output('export', STEM);
  await synod.output(
    'undo',
    `${(await store.deleteRange({ start: A, end: C })).revision}`,
    '--yes',
  );
  expect(await textsOf(store, STEM)).toEqual(texts);
  await store.deletePrefix(STEM);
  expect(await synod.run(['import', '-'], { input })).toMatchObject({ status: 0 });
  const file = join(makeFolder(), 'a.backup');
  await synod.output('backup', file);
  expect((await synod.output('get', B, '--from', file)).trim()).toBe('b');
  await cluster.replica(1).kill();
  await cluster.start();
  expect(await textsOf(store, STEM)).toEqual(texts);
});
