/** The encrypted archive of a production run, and the restore of the whole cluster from it. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import type { Client } from '../../../../src/client/client.ts';
import type { Child } from '../../../../src/dev/processes/child.ts';
import { CATCH_UP_MS } from '../aftermath.ts';
import { eventually } from './patience.ts';
import type { Site } from './site.ts';
import { isEverywhere } from './tokens.ts';

const SOURCE = 'archive --identity backup.key';

/** Its periods are short, so that retention bounds the archive within a run. */
export async function startArchiver(site: Site): Promise<Child> {
  const identity = await generateIdentity();
  writeFileSync(site.path('backup.key'), `${identity}\n`, { mode: 0o600 });
  const options = `--every 1m --retain 2m --encrypt-to ${await identityToRecipient(identity)}`;
  const files = ['--follow', site.path('archive'), '--token-file', site.path('backup.token')];
  return site.startService('archiver', ['backup', ...files, ...options.split(' ')]);
}

/** Waits until the leases and TTLs that the clients left behind have ended. */
export function untilStill({ admin }: Site): Promise<void> {
  return eventually('end of all leases', async () => {
    const { items, leases } = await contentsOf(admin);
    return leases.length === 0 && items.every(({ expires }) => !expires);
  });
}

/** Replaces the cluster with one from the archive. For a store that has stopped changing. */
export async function restoreAndCompare(site: Site, archiver: Child): Promise<string> {
  const { admin, replicas } = site;
  const { lease } = await admin.locks.acquire('last', '1h');
  await admin.put('last', 'written just before the archiver stops', { lease });
  const before = await contentsOf(admin);
  const { clusterId } = await admin.cluster.status();
  assert(archiver.isRunning(), 'the archiver has ended by itself: see archiver.log');
  archiver.signal('SIGTERM');
  assert.equal(await archiver.ended, 0, 'the archiver failed on SIGTERM: see archiver.log');
  await Promise.all(replicas.map((replica) => replica.kill()));
  await site.synod(`backup verify ${SOURCE} --replay`);
  await site.synod(`init --restore ${SOURCE}`);
  for (const replica of replicas) replica.start();
  await Promise.all(replicas.map((replica) => replica.becomeReady(CATCH_UP_MS)));
  assert.notEqual((await admin.cluster.status()).clusterId, clusterId, 'it is the old cluster');
  assert.deepEqual(await contentsOf(admin), before);
  assert(await isEverywhere('accepted', site, site.appToken), 'the renewed token is refused');
  await admin.delete('last');
  return Object.entries(before)
    .map(([name, { length }]) => `${name} ${length}`)
    .join(', ');
}

/** Leaves out the remaining times. */
async function contentsOf(admin: Client) {
  const items = await admin.list('').toArray();
  const { items: leases } = await admin.leases.list();
  const { items: locks } = await admin.locks.list();
  const { tokens } = await admin.auth.status();
  const { quotas } = await admin.quotas.list();
  return {
    items: items.map(({ key, bytes, contentType, revision, version, lease, ttlMs }) => {
      return { key, bytes, contentType, revision, version, lease, expires: ttlMs !== undefined };
    }),
    leases: leases.map(({ id, ttl }) => ({ id, ttl })),
    locks: locks.map(({ name, fence, lease }) => ({ name, fence, lease })),
    tokens: tokens.map(({ name, rules, ttl, expired }) => ({ name, rules, ttl, expired })),
    quotas,
  };
}
