/** Tokens and quotas. */
import { expect } from 'vitest';
import { bearer } from '../../released/contents.ts';
import { until } from '../../support/until.ts';
import type { Call } from '../caller.ts';
import { LIMIT_MS } from '../site.ts';
import type { Feature } from './feature.ts';

const rules = [{ allow: 'write', keys: 'app/' }];

async function issue(call: Call, name: string, ttl?: string) {
  return bearer((await call('POST access/tokens', 201, { name, rules, ttl })).token);
}

const tokens: Feature = {
  async begin(call) {
    const [web, revoked] = [await issue(call, 'web'), await issue(call, 'revoked')];
    await call('DELETE access/tokens/revoked', 200);
    return {
      async atEach({ call, name }) {
        const put = `PUT kv/app/${name}`;
        await call(put, 201, 'x', web);
        await call('PUT kv/foreign', '403 forbidden', 'x', web);
        await call(put, '401 unauthorized', 'x', revoked);
        const own = await issue(call, name);
        await call(put, 200, 'x', own);
        await call(`PUT access/tokens/${name}`, 200, { rules: [{ allow: 'read', keys: 'app/' }] });
        await call(put, '403 forbidden', 'x', own);
        await call(`DELETE access/tokens/${name}`, 200);
      },
    };
  },
};

const expiringTokens: Feature = {
  async begin(call) {
    const expired = await issue(call, 'past', '1s');
    const secrets = [await issue(call, 'job', '1h')];
    await until(
      async () => JSON.stringify(await call('GET access', 200)).includes('"expired":true'),
      LIMIT_MS,
    );
    return {
      async atEach({ call }) {
        await call('GET kv/app/none', '401 unauthorized', undefined, expired);
        for (const secret of secrets.slice(-3)) {
          await call('GET kv/app/none', '404 key_not_found', undefined, secret);
        }
      },
      async atChanged({ call }) {
        secrets.push(bearer((await call('POST access/tokens/job/renew?overlap=30m', 200)).token));
      },
    };
  },
};

/** A quota is full, and each step makes room for one more key. */
const quotas: Feature = {
  async begin(call) {
    let [keys, bytes] = [0, 0];
    const grow = async (at: Call): Promise<void> => {
      keys += 1;
      bytes += `shop/${keys}`.length + 1;
      await at('PUT quotas?prefix=shop/', 200, { maxKeys: keys, maxBytes: 1_000 });
      await at(`PUT kv/shop/${keys}`, 201, 'x');
    };
    await grow(call);
    return {
      async atEach({ call }) {
        await call('PUT kv/shop/more', '422 quota_exceeded', 'x');
        const quota = { prefix: 'shop/', maxKeys: keys, maxBytes: 1_000, keys, bytes };
        expect(await call('GET quotas', 200)).toMatchObject({ quotas: [quota] });
      },
      atChanged: ({ call }) => grow(call),
    };
  },
};

const TEAM = {
  name: 'team',
  rules: [{ allow: 'write', ownLeases: true }],
  bytesPerSecond: 1_048_576,
};

const ownLeases: Feature = {
  async begin(call) {
    const team = bearer((await call('POST access/tokens', 201, TEAM)).token);
    const own = await call('POST leases', 201, { ttl: '1h' }, team);
    const foreign = await call('POST leases', 201, { ttl: '1h' });
    return {
      async atEach({ call }) {
        await call(`GET leases/${own.id}`, 200, undefined, team);
        await call(`DELETE leases/${foreign.id}`, '403 forbidden', undefined, team);
      },
    };
  },
};

/** A change keeps the fields that it leaves out, and can have a condition. */
const partialChanges: Feature = {
  begin: () => ({
    async atChanged({ call, name }) {
      const token = `partial-${name}`;
      await call('POST access/tokens', 201, { name: token, rules, ratePerSecond: 50 });
      // The client of 0.9.0 sends `partial`.
      const change = `PUT access/tokens/${token}?partial`;
      await call(change, '412 condition_failed', { rules: [] }, { 'If-Match': '"1"' });
      expect(await call(change, 200, { rules: [] })).toMatchObject({ ratePerSecond: 50 });
    },
  }),
};

export const TEAM_FEATURES = [tokens, expiringTokens, quotas, ownLeases, partialChanges];
