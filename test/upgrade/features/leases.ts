/** Leases, keys that expire, and locks. */
import { expect } from 'vitest';
import { until } from '../../support/until.ts';
import { LIMIT_MS } from '../site.ts';
import type { Feature } from './feature.ts';

const HOUR = { ttl: '1h' };

const leases: Feature = {
  async begin(call) {
    const kept = (await call('POST leases', 201, HOUR)).id;
    await call(`PUT kv/leased?lease=${kept}`, 201, 'x');
    return {
      async atEach({ call, name }) {
        const prefix = `leased/${name}/`;
        await call(`PUT kv/${prefix}short?ttl=100ms`, 201, 'x');
        await call(`POST leases/${kept}/keepalive`, 200);
        expect(await call(`GET leases/${kept}`, 200)).toMatchObject({ keys: ['leased'] });
        const { id } = await call('POST leases?trace', 201, HOUR);
        await call(`PUT kv/${prefix}long?lease=${id}`, 201, 'x');
        expect(await call(`DELETE leases/${id}`, 200)).toMatchObject({ deleted: 1 });
        await call(`POST leases/${id}/keepalive`, '404 lease_expired');
        await until(
          async () => (await call(`GET kv?prefix=${prefix}&count`, 200)).count === 0,
          LIMIT_MS,
        );
      },
    };
  },
};

/** A lock is held through each step, and then passes to the next holder. */
const locks: Feature = {
  async begin(call) {
    let { fence } = await call('POST locks/office', 201, HOUR);
    return {
      async atEach({ call, name }) {
        const held = { Fence: `office=${fence}` };
        await call('POST locks/office', '409 lock_held', HOUR);
        await call('POST locks/office/keepalive', 200, undefined, held);
        await call(`PUT kv/fenced/${name}`, 201, 'x', held);
      },
      async atChanged({ call }) {
        const held = { Fence: `office=${fence}` };
        await call('POST locks/office', '409 lock_held', { ...HOUR, wait: '1ms' });
        const [next] = await Promise.all([
          call('POST locks/office?trace', 201, { ...HOUR, wait: '60s' }),
          call('DELETE locks/office', 200, undefined, held),
        ]);
        expect(next.fence).toBeGreaterThan(fence);
        ({ fence } = next);
        await call('PUT kv/fenced/late', '412 stale_fence', 'x', held);
      },
    };
  },
};

const tickets: Feature = {
  begin: () => ({
    async atEach({ call, name }) {
      const request = `POST locks/${name}`;
      const { fence } = await call(request, 201, HOUR);
      const stay = { Prefer: 'stay-queued' };
      const { ticket } = await call(request, '409 lock_held', { ...HOUR, wait: '1ms' }, stay);
      await call(`DELETE locks/${name}`, 200, undefined, { Fence: `${name}=${fence}` });
      await call(request, '409 lock_held', HOUR);
      expect((await call(request, 201, { ...HOUR, ticket })).fence).toBeGreaterThan(fence);
    },
  }),
};

const namedHolders: Feature = {
  begin: () => ({
    async atEach({ call, name }) {
      await call(`POST locks/named-${name}`, 201, HOUR, { 'Synod-Process': name });
      expect(await call(`GET locks/named-${name}`, 200)).toMatchObject({ process: name });
    },
  }),
};

export const LEASE_FEATURES = [leases, locks, tickets, namedHolders];
