/** A client certificate is a user, on both ports. */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { fetchWith } from '../../src/client/tls.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import { TestCa } from '../support/certificates.ts';
import { layOutCluster } from '../support/cluster.ts';

const ADMIN = { authorization: `Bearer ${'a'.repeat(64)}` };

test.each([true, false])(
  'a certificate names a user or a token; requireCertificate: %s',
  async (requireCertificate) => {
    const [ca, foreign] = [await TestCa.create(), await TestCa.create('Other')];
    const adminTokenFile = path.join(ca.folder, 'admin.token');
    writeFileSync(adminTokenFile, 'a'.repeat(64), { mode: 0o600 });
    const client = { ...(await ca.certify()), requireCertificate, allowPlainText: true };
    const cluster = await layOutCluster({
      replicas: 1,
      etcd: true,
      settings: { adminTokenFile, tls: { client } },
    });
    cluster.replica(1).start();
    const { clientUrl, etcdUrl } = cluster.replica(1);
    const post = async (url: string, json: object): Promise<true> => {
      const response = await fetch(url, {
        method: 'POST',
        body: JSON.stringify(json),
        headers: { ...ADMIN, 'content-type': 'application/json' },
      });
      if (!response.ok) throw new Error(await response.text());
      return true;
    };
    await waitFor(
      () =>
        post(`${clientUrl}/v1/access/tokens`, {
          name: 'shop',
          rules: [{ allow: 'write', keys: 'a' }],
        }),
      { what: 'token', limitMs: 20_000 },
    );
    await post(`${etcdUrl}/v3/auth/user/add`, {
      name: 'system:web',
      options: { no_password: true },
    });
    await post(`${etcdUrl}/v3/auth/role/add`, { name: 'web' });
    await post(`${etcdUrl}/v3/auth/role/grant`, {
      name: 'web',
      perm: { permType: 'READWRITE', key: 'YQ==' },
    });
    await post(`${etcdUrl}/v3/auth/user/grant`, { user: 'system:web', role: 'web' });

    const as = async (name: string, signer = ca, until = 1_000) => {
      const { certFile, keyFile } = await signer.certify({ name, purpose: 'clientAuth', until });
      const send = fetchWith({
        ca: ca.pem,
        cert: readFileSync(certFile, 'utf8'),
        key: readFileSync(keyFile, 'utf8'),
      });
      return (url: string, init: RequestInit = {}) => send(url.replace('http:', 'https:'), init);
    };
    /** Of a put on each port. */
    const statusesOf = async (send: Awaited<ReturnType<typeof as>>, key: string, headers = {}) => [
      (
        await send(`${clientUrl}/v1/kv/${key}`, {
          method: 'PUT',
          body: '1',
          headers: { ...headers, 'idempotency-key': key },
        })
      ).status,
      (
        await send(`${etcdUrl}/v3/kv/put`, {
          method: 'POST',
          body: `{"key":"${btoa(key)}"}`,
          headers,
        })
      ).status,
    ];
    const [web, shop] = [await as('system:web'), await as('shop')];
    expect(await statusesOf(web, 'a')).toEqual([201, 200]);
    expect(await statusesOf(shop, 'a')).toEqual([200, 200]);
    expect(await statusesOf(web, 'b')).toEqual([403, 403]);
    expect(await statusesOf(web, 'b', ADMIN)).toEqual([201, 200]);
    expect(await statusesOf(web, 'a', { authorization: 'Bearer wrong' })).toEqual([401, 401]);
    for (const name of ['nobody', 'admin', 'user:system:web'])
      expect(await statusesOf(await as(name), 'a')).toEqual([401, 403]);
    expect(await statusesOf(await as('shop', foreign), 'a')).toEqual([
      requireCertificate ? 400 : 401,
      400,
    ]);
    for (const url of [`${clientUrl}/v1/txn`, `${etcdUrl}/v3/kv/put`]) {
      const response = await (await as('shop', ca, -0.5))(url, { method: 'POST', body: '{}' });
      expect(await response.text()).toContain('it has expired');
    }
    const alarms = { method: 'POST', body: '{}' };
    expect((await (await as('nobody'))(`${etcdUrl}/v3/maintenance/alarm`, alarms)).status).toBe(
      200,
    );
    await post(`${etcdUrl}/v3/lease/grant`, { ID: 7, TTL: 600 });
    expect((await web(`${clientUrl}/v1/leases`)).status).toBe(200);
    await post(`${etcdUrl}/v3/kv/put`, { key: btoa('b'), lease: 7 });
    expect((await web(`${clientUrl}/v1/leases`)).status).toBe(403);
    expect(await (await web(`${clientUrl}/v1/access/self`)).json()).toMatchObject({
      name: 'user:system:web',
      rules: [
        { leases: true, ownKeysOnly: true },
        { allow: 'write', range: { start: 'a', end: 'a\0' } },
      ],
    });
  },
);
