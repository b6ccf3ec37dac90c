/** The traffic between real replicas without TLS is recorded, and sent again. */
import { fail } from 'node:assert';
import { expect, test } from 'vitest';
import type { LinkMessage } from '../../src/dev/links/link.ts';
import { MEMBERSHIP_PATH } from '../../src/transport/routes.ts';
import { caughtUp, layOutCluster, statusOf } from '../support/cluster.ts';
import { postFrame } from '../transport/raw-peer.ts';

const START_LIMIT_MS = 60_000;

test('recorded changes of the members and of a key are not repeated, also after a restart', async () => {
  const cluster = await layOutCluster({ linkHost: '127.0.0.1' });
  await cluster.start(START_LIMIT_MS);
  const { links, replicas } = cluster;
  const leader = await cluster.leader();
  const follower = cluster.replica((leader.id % 3) + 1);
  async function put(path: string, value: unknown): Promise<void> {
    await caughtUp(cluster);
    const headers = { 'content-type': 'application/json' };
    const request = { method: 'PUT', headers, body: JSON.stringify(value) };
    const response = await fetch(`${follower.clientUrl}/v1/${path}`, request);
    expect({ ok: response.ok, body: await response.text() }).toMatchObject({ ok: true });
  }
  const recorded: LinkMessage[] = [];
  const stop = links.watch((message) => {
    if (message.from === follower.id) recorded.push(message);
    return 'pass';
  });
  await put('cluster/quorums', { phase1: 2, phase2: 2 });
  await put('kv/key', 1);
  stop();
  await put('kv/key', 2);
  const { epoch } = await statusOf(leader);
  const order = recorded.find(({ type }) => type === 'order') ?? fail('no order');
  expect(recorded.map(({ type }) => type)).toContain('forward');

  async function replay(): Promise<string> {
    for (const { from, line, to } of recorded) links.inject(from, to, line);
    const url = `http://127.0.0.1:${links.portTo(order.to)}`;
    const outcome = await postFrame(url, MEMBERSHIP_PATH, order.line);
    // This write follows the repeated one on the stream.
    await put('kv/other', 0);
    expect(await (await fetch(`${leader.clientUrl}/v1/kv/key`)).text()).toBe('2');
    expect(await statusOf(leader)).toMatchObject({ epoch });
    return outcome;
  }
  expect(await replay()).toBe('replayed');
  for (const replica of replicas) await replica.kill();
  await cluster.start(START_LIMIT_MS);
  expect(await replay()).toBe('wrongChallenge');
});
