/** gRPC clients end their watch at a response above 4 MiB. */
import { expect, test } from 'vitest';
import { bytes, type Client, ServiceWorld } from '../service-world.ts';

const MIB = 1024 * 1024;

function watch(world: ServiceWorld, from = 0): Client<'Watch'> {
  const stream = world.open('Watch');
  const flags = { progress_notify: false, prev_kv: true, fragment: false, filters: [] };
  const range = { key: bytes('k'), range_end: bytes('l'), start_revision: from, watch_id: 0 };
  stream.request({
    create_request: { ...flags, ...range },
    cancel_request: null,
    progress_request: null,
  });
  world.settle();
  return stream;
}

/** Waits for this many events, and describes the responses that have them. */
function received(world: ServiceWorld, { responses }: Client<'Watch'>, count: number) {
  world.until(() => responses.flatMap(({ events = [] }) => events).length === count);
  return responses.flatMap(({ events }) => {
    if (events === undefined) return [];
    const values = events.flatMap(({ kv, prev_kv: prev }) => [kv?.value, prev?.value]);
    const size = values.reduce((sum, value) => sum + (value?.length ?? 0), 0);
    return { size, revisions: events.map(({ kv }) => kv?.mod_revision) };
  });
}

test('leases that expire together have a revision each, with all their keys', () => {
  const world = new ServiceWorld();
  const leases = Array.from({ length: 25 }, (_, at) => at + 1);
  for (const lease of leases)
    world.cluster.write(world.cluster.leader, { type: 'leaseGrant', ttlMs: 5_000, lease });
  world.settle();
  for (const lease of leases)
    for (const key of 'ab') world.put(`k${key}${lease}`, 'v'.repeat(100_000), lease);
  const responses = received(world, watch(world), 50);
  expect(Math.max(...responses.map(({ size }) => size))).toBeLessThan(2 * MIB);
  expect(responses.flatMap(({ revisions }) => [...new Set(revisions)])).toHaveLength(25);
});

test('keys with a TTL that expire together are divided by their size', () => {
  const world = new ServiceWorld();
  const put = {
    type: 'put',
    value: new Uint8Array(100_000),
    contentType: '',
    prev: false,
  } as const;
  const lifetime = { type: 'ttl', ttlMs: 2_000 } as const;
  for (let at = 0; at < 50; at += 1)
    world.cluster.write(world.cluster.leader, { key: `k${at}`, lifetime, ...put });
  world.runMs(1_000);
  const responses = received(world, watch(world), 50);
  expect(Math.max(...responses.map(({ size }) => size))).toBeLessThan(2 * MIB);
});

test('a large revision stays whole, and does not share a response with earlier ones', () => {
  const world = new ServiceWorld();
  const lease = world.grant(1);
  for (const key of 'abcd') world.put(`k${key}`, 'v'.repeat(900_000), lease);
  const first = world.put('ke', 'v'.repeat(900_000));
  const { revision } = world.write({ type: 'leaseRevoke', lease });
  expect(received(world, watch(world, first), 5)).toEqual([
    { size: 900_000, revisions: [first] },
    { size: 3_600_000, revisions: [revision, revision, revision, revision] },
  ]);
});
