/** The Jobs' calls for tokens, on a real replica. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { drawTokenText } from '../../src/api/access/token-text.ts';
import { PodReplicas } from '../../src/kubernetes/replicas.ts';
import { PodVolume } from '../../src/kubernetes/volume.ts';
import { UsageError } from '../../src/process/exit-status.ts';
import { backupOf } from '../../src/recovery/backup-streams.ts';
import { startStore } from '../client/store.ts';
import { turnOn } from '../http/access/tokens.ts';
import { settle } from '../storage/engine/engines.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const ADMIN = 'the-secret-of-the-admin';
const WEB = {
  name: 'web',
  rules: [{ allow: 'read', keys: '网/' }],
  declaredSecret: drawTokenText('web'),
} as const;

async function start() {
  const { replica, store, url } = await startStore({ token: ADMIN }, { adminToken: ADMIN });
  await turnOn(replica);
  const replicas = new PodReplicas({
    count: 1,
    memberOf: (id) => ({ id, clientUrl: url, peerUrl: url }),
    credentials: { token: ADMIN, secret: Buffer.alloc(0), ca: '', cert: '', key: '' },
    log: () => {},
  });
  return { auth: store.auth, replicas, engine: replica.store };
}

test('a declared secret is accepted until an operator replaces it, even with an overlap', async () => {
  const { auth, replicas } = await start();
  const verdict = (): Promise<string> => replicas.tryToken(WEB.declaredSecret);
  expect(await verdict()).toBe('refused');
  await replicas.declareToken(WEB);
  expect(await replicas.tokens()).toMatchObject([
    { name: 'web', rules: WEB.rules, declared: true },
  ]);
  expect(await verdict()).toBe('accepted');
  await replicas.changeToken({ name: 'web', rules: [], ratePerSecond: 50 });
  expect(await replicas.tokens()).toMatchObject([{ rules: [], ratePerSecond: 50, declared: true }]);
  await replicas.changeToken({ name: 'web', rules: [] });
  expect((await replicas.tokens())[0]).not.toHaveProperty('ratePerSecond');
  expect(await verdict()).toBe('accepted');
  await auth.tokenRenew('web', { overlap: '1h' });
  expect(await verdict()).toBe('refused');
  await auth.disable();
  expect(await verdict()).toBe('unknown');
});

test('revisions tell whether a restored backup was taken before a change, or after it', async () => {
  const { engine, replicas } = await start();
  await replicas.setQuota('web/', { maxKeys: 1, maxBytes: null });
  await replicas.declareToken(WEB);
  const declared = await replicas.revision();
  const root = temporaryFolder();
  const from = join(root, 'today.backup');
  const clusterId = 'c'.repeat(32);
  await settle(engine);
  await writeFile(from, backupOf(engine, { clusterId, epoch: 1 }, 1));
  await replicas.deleteQuota('web/');
  expect(await replicas.revision()).toBeGreaterThan(declared);
  const volume = new PodVolume({
    root,
    replicaId: 1,
    address: { peerUrl: 'http://127.0.0.1:7601', clientUrl: 'http://127.0.0.1:7600' },
    servingFile: '',
    identity: undefined,
    say: () => {},
  });
  expect(await volume.stage({ from, to: '', archive: '' })).toMatchObject({
    sourceCluster: clusterId,
    sourceRevision: String(declared),
  });
});

test('the name of another token, a weak secret and the secret of another name are refused', async () => {
  const { auth, replicas } = await start();
  for (const declaredSecret of ['', 'synod_web_password', drawTokenText('shop')])
    await expect(replicas.declareToken({ ...WEB, declaredSecret })).rejects.toThrow(
      '32 random bytes',
    );
  const { token } = await auth.tokenAdd({ name: 'web', rules: [] });
  await expect(replicas.declareToken(WEB)).rejects.toThrow(UsageError);
  expect(await replicas.tryToken(token)).toBe('accepted');
});
