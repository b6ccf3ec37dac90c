/** The etcd port, as the npm package `etcd3` uses it. */
import { readFileSync } from 'node:fs';
import { type Etcd3, EtcdLockFailedError, EtcdPermissionDeniedError } from 'etcd3';
import { expect } from 'vitest';
import { fetchWith } from '../../../src/client/tls.ts';
import { callerOf } from '../caller.ts';
import { withEtcd } from '../site.ts';
import type { Feature } from './feature.ts';

const keysAndLeases: Feature = {
  begin: (_, site) => ({
    atEach: ({ call, name, replica }) =>
      withEtcd(site, replica, async (etcd) => {
        const prefix = `etcd/${name}/`;
        const [a, b] = [`${prefix}a`, `${prefix}b`];
        const create = () => etcd.if(a, 'Create', '==', 0).then(etcd.put(a).value('1')).commit();
        expect([await create(), await create()]).toMatchObject([
          { succeeded: true },
          { succeeded: false },
        ]);
        expect(await call(`GET kv/${a}`, 200)).toBe('1');
        const lease = etcd.lease(600, { autoKeepAlive: false });
        await lease.put(b).value('2');
        expect(await lease.keepaliveOnce()).toMatchObject({ TTL: '600' });
        expect(await etcd.getAll().prefix(prefix).strings()).toEqual({ [a]: '1', [b]: '2' });
        await lease.revoke();
        expect(await etcd.delete().prefix(prefix)).toMatchObject({ deleted: '1' });
        const lock = await etcd.lock(a).ttl(600).acquire();
        await expect(etcd.lock(a).acquire()).rejects.toThrow(EtcdLockFailedError);
        await lock.release();
      }),
  }),
};

async function expectReader(etcd: Etcd3): Promise<void> {
  expect(await etcd.get('public').string()).toBe('open');
  await expect(etcd.put('public').value('x').exec()).rejects.toThrow(EtcdPermissionDeniedError);
}

/** A user signs in with a certificate, and with the password that it got in the step before. */
const users: Feature = {
  async begin(call, site) {
    const login = { username: 'reader', password: 'first' };
    await call('PUT kv/public', 201, 'open');
    await withEtcd(site, site.cluster.replica(1), async (etcd) => {
      const role = await etcd.role('readers').create();
      await role.grant({ permission: 'Read', key: 'public' });
      await (await etcd.user(login.username).create(login.password)).addRole(role);
    });
    const { certFile, keyFile } = await site.ca.certify({ name: login.username });
    const [cert, key] = [certFile, keyFile].map((file) => readFileSync(file, 'utf8'));
    const asUser = { ...site, access: undefined, fetch: fetchWith({ ca: site.ca.pem, cert, key }) };
    return {
      async atEach({ replica }) {
        const call = callerOf(asUser, replica);
        expect(await call('GET kv/public', 200)).toBe('open');
        await call('PUT kv/public', '403 forbidden', 'x');
      },
      async atChanged({ name, replica }) {
        await withEtcd(site, replica, expectReader, login);
        await withEtcd(site, replica, (etcd) => etcd.user(login.username).setPassword(name));
        login.password = name;
      },
    };
  },
};

export const ETCD_FEATURES = [keysAndLeases, users];
