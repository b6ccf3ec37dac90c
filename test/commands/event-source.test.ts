/**
 * An EventSource in a browser gives up for good after any status but 200. So a restart must never
 * answer with another one.
 */
import { EventSource } from 'undici';
import { expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { clientsOf, startCluster } from '../support/cluster.ts';
import { eventually } from '../support/until.ts';

const PUT = z.looseObject({ key: z.string() });

it('an EventSource survives a restart of all replicas, and misses nothing', async () => {
  const cluster = await startCluster();
  const [first, ...others] = cluster.replicas;
  const [client] = clientsOf(cluster);
  if (first === undefined || client === undefined) throw new Error('there is no replica');
  const source = new EventSource(`${first.clientUrl}/v1/watch?prefix=`);
  onTestFinished(() => source.close());
  const keys: string[] = [];
  let opened = 0;
  source.addEventListener('open', () => {
    opened += 1;
  });
  source.addEventListener('put', (event) => {
    if ('data' in event) keys.push(PUT.parse(JSON.parse(String(event.data))).key);
  });
  await eventually(() => opened === 1, 'a watch');
  await client.put('before', '1');
  await eventually(() => keys.length === 1, 'its first event');
  await Promise.all(cluster.replicas.map((replica) => replica.stop()));
  first.start();
  // A single replica has no quorum, so it can serve nothing else.
  await eventually(() => opened === 2, 'the watch again');
  expect((await fetch(`${first.clientUrl}/readyz`)).status).toBe(503);
  for (const replica of others) replica.start();
  await cluster.ready();
  await client.put('after', '2');
  await eventually(() => keys.length === 2, 'its next event');
  expect([keys, source.readyState]).toEqual([['before', 'after'], source.OPEN]);
});

it('an EventSource learns that its replica has lost the quorum, waits, and misses nothing', async () => {
  const cluster = await startCluster();
  const [left, ...others] = [cluster.replica(1), cluster.replica(2), cluster.replica(3)];
  const source = new EventSource(`${left.clientUrl}/v1/watch?prefix=`);
  onTestFinished(() => source.close());
  const seen: string[] = [];
  for (const type of ['open', 'error', 'put']) source.addEventListener(type, () => seen.push(type));
  await eventually(() => seen.length === 1, 'a watch');
  await Promise.all(others.map((other) => other.kill()));
  await eventually(() => seen.length === 2, 'its end');
  expect(source.readyState).toBe(source.CONNECTING);
  await eventually(() => seen.length === 3, 'the watch again');
  await cluster.start();
  await clientsOf(cluster)[1]?.put('after', '1');
  await eventually(() => seen.includes('put'), 'an event');
  expect(seen).toEqual(['open', 'error', 'open', 'put']);
});
