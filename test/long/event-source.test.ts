/**
 * An EventSource in a browser gives up for good after any status but 200. So a restart must never
 * answer with another one.
 */
import { EventSource } from 'undici';
import { expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { clientsOf, startCluster } from '../support/cluster.ts';

/** It reconnects after 3 s, and tries again after the same time if nobody listens yet. */
const LIMIT_MS = 30_000;

const PUT = z.looseObject({ key: z.string() });

function until(what: string, isSo: () => boolean): Promise<true> {
  return waitFor(() => isSo() || undefined, { what, limitMs: LIMIT_MS });
}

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
  await until('a watch', () => opened === 1);
  await client.put('before', '1');
  await until('its first event', () => keys.length === 1);
  await Promise.all(cluster.replicas.map((replica) => replica.stop()));
  first.start();
  // A single replica has no quorum, so it can serve nothing else.
  await until('the watch again', () => opened === 2);
  expect((await fetch(`${first.clientUrl}/readyz`)).status).toBe(503);
  for (const replica of others) replica.start();
  await cluster.ready();
  await client.put('after', '2');
  await until('its next event', () => keys.length === 2);
  expect([keys, source.readyState]).toEqual([['before', 'after'], source.OPEN]);
});
