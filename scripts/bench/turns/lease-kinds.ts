/** Leases, locks and elections. */
import {
  deletingHeld,
  EXPIRING_KEYS,
  HELD_KEYS,
  HELD_LEASE,
  LARGEST_VALUE,
  MANY_LEASES,
  rangeOf,
} from './data.ts';
import { etcdRows, type Kind, many, v1Row } from './site.ts';
import { at, expectAt, expectThat, linesOf, textAt } from './turn-clients.ts';

const ID = HELD_LEASE;
const WAITERS = 100;

/** gRPC gives bytes, and JSON base64. */
function bytesAt(response: unknown, path: string): Uint8Array {
  const value = at(response, path);
  return value instanceof Uint8Array ? value : Buffer.from(String(value), 'base64');
}

export const LEASE_KINDS: readonly Kind[] = [
  v1Row('read and renew a lease of many keys', HELD_KEYS, async (v1, { keys }) => {
    expectAt(await v1.json(`GET /v1/leases/${ID}`), 'keys.length', Math.min(keys, 1000));
    expectAt(await v1.json(`POST /v1/leases/${ID}/keepalive`), 'id', ID);
  }),
  ...etcdRows('read and renew a lease of many keys', HELD_KEYS, async (client, { keys }) => {
    expectAt(await client.ask('LeaseTimeToLive', { ID, keys: true }), 'keys.length', keys);
    expectAt(await client.ask('LeaseKeepAlive', { ID }), 'TTL', 3600);
  }),
  v1Row('revoke a lease of many keys', HELD_KEYS, (v1, site) =>
    deletingHeld(site, async () =>
      expectAt(await v1.json(`DELETE /v1/leases/${ID}`), 'deleted', site.keys),
    ),
  ),
  ...etcdRows('revoke a lease of many keys', HELD_KEYS, (client, site) =>
    deletingHeld(site, () => client.ask('LeaseRevoke', { ID })),
  ),
  ...etcdRows('delete many keys of a lease by their prefix', HELD_KEYS, (client, site) =>
    deletingHeld(site, async () =>
      expectAt(await client.ask('DeleteRange', rangeOf('held')), 'deleted', site.keys),
    ),
  ),
  v1Row('a lease of many keys expires, and is watched', EXPIRING_KEYS, async (v1, site) => {
    const headers = { accept: 'application/x-ndjson' };
    let expired = 0;
    for await (const line of linesOf(
      await v1.open('GET /v1/watch?prefix=expiring/', { headers }),
    )) {
      if (line.includes('"expire"')) expired += 1;
      if (expired === site.keys) break;
    }
    expectThat(expired, site.keys, 'expired keys');
  }),
  v1Row('list many leases', MANY_LEASES, async (v1, { keys }) => {
    expectAt(await v1.json('GET /v1/leases?limit=256'), 'items.length', Math.min(keys / 10, 256));
  }),
  ...etcdRows('list many leases', MANY_LEASES, async (client, { keys }) => {
    const listed = Number(at(await client.ask('LeaseLeases', {}), 'leases.length'));
    expectThat(listed >= keys / 10, true, 'all leases');
  }),
  v1Row('100 clients take one lock in turn', (v1) =>
    many(WAITERS, WAITERS, async () => {
      const fence = textAt(
        await v1.json('POST /v1/locks/lock', { body: { ttl: '60s', wait: '60s' } }),
        'fence',
      );
      const headers = { fence: `lock=${fence}` };
      expectAt(await v1.json('GET /v1/locks/lock'), 'fence', fence);
      await v1.json('POST /v1/locks/lock/keepalive', { headers });
      await v1.json('DELETE /v1/locks/lock', { headers });
    }),
  ),
  v1Row('list the most locks of a page', async (v1) => {
    await many(256, 64, (n) => v1.json(`POST /v1/locks/listed-${n}`, { body: { ttl: '1h' } }));
    expectAt(await v1.json('GET /v1/locks?prefix=listed-&limit=256'), 'items.length', 256);
  }),
  ...etcdRows('100 clients take one lock in turn', (client) =>
    many(WAITERS, WAITERS, async () => {
      const lease = Number(at(await client.ask('LeaseGrant', { TTL: 3600 }), 'ID'));
      const held = await client.ask('Lock', { name: Buffer.from('lock'), lease });
      await client.ask('Unlock', { key: bytesAt(held, 'key') });
    }),
  ),
  ...etcdRows('an election with the largest value', async (client) => {
    const [name, value] = [Buffer.from('election'), LARGEST_VALUE];
    const won = await client.ask('Campaign', { name, value });
    const leader = { key: bytesAt(won, 'leader.key'), rev: Number(at(won, 'leader.rev')) };
    await client.ask('Proclaim', { leader, value });
    const observed = client.stream('Observe', [{ name }]);
    for (const response of [(await observed.next()).value, await client.ask('Leader', { name })]) {
      expectThat(value.equals(bytesAt(response, 'kv.value')), true, 'the same value');
    }
    await observed.return(undefined);
    await client.ask('Resign', { leader });
  }),
];
