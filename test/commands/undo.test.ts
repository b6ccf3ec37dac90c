/** `synod undo` and `synod rollback`, at a follower of a real cluster. */
import { randomBytes } from 'node:crypto';
import path from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { collect } from '../../src/backup/stores/object-store.ts';
import { type Client, connect } from '../../src/client/client.ts';
import type { Send } from '../../src/client/atomic-limits.ts';
import { undoSteps, writeBatch } from '../../src/client/undo.ts';
import { sharedCluster } from '../support/cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { until } from '../support/until.ts';
import { SynodCommand } from '../processes/synod-command.ts';

const clusterOf = sharedCluster();
let store: Client;
let synod: SynodCommand;
const send: Send = (call) => store.send(call);

beforeEach(async () => {
  const urls = (await clusterOf().followers()).map(({ clientUrl }) => clientUrl);
  [store, synod] = [connect(urls), new SynodCommand(urls)];
  await store.kv.deleteRange({ prefix: '' }, { all: true });
  return () => store.close();
});

const put = async (key: string, value = 'old', options = {}) =>
  (await store.kv.put(key, value, options)).revision;
const deleteAll = async () => (await store.kv.deleteRange({ prefix: '' }, { all: true })).revision;
const grant = async () => (await store.leases.grant('10m')).id;

async function values(): Promise<Record<string, string>> {
  const { items } = await store.kv.range();
  return Object.fromEntries(items.map(({ key, key64, value }) => [key ?? key64, value]));
}

test('the command that a delete prints brings back all but changed and ended keys, atomically', async () => {
  const [alive, ended] = [await grant(), await grant()];
  await store.kv.put(Uint8Array.of(0xff), Uint8Array.of(0xfe, 0));
  await put('json', '\uFEFF{}', { contentType: 'application/json' });
  await put('timed', 'old', { ttl: '1h' });
  await put('leased', 'old', { lease: alive });
  await put('ended', 'old', { lease: ended });
  for (const key of ['rewritten', 'deleted twice']) await put(key);
  const { stderr } = await synod.run(['del', '--all', '--yes']);
  const undo =
    /^To undo this: {2}synod (undo \d+ --endpoints=\S+)\n$/.exec(stderr)?.[1]?.split(' ') ?? [];
  await store.leases.revoke(ended);
  for (const key of ['rewritten', 'deleted twice']) await put(key, 'new');
  const { revision: since } = await store.kv.delete('deleted twice');
  expect(await synod.output(...undo, '--dry-run')).toContain(
    'dry run\t4 to restore\t0 to delete\t3 skipped',
  );
  expect(await synod.run(undo)).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('--yes'),
  });
  expect(await values()).toEqual({ rewritten: 'new' });

  const { status, stdout } = await synod.run([...undo, '--yes']);
  expect(status).toBe(4);
  expect(stdout.split('\n').filter((line) => line.startsWith('skip'))).toEqual([
    'skip\tdeleted twice\tit has changed again',
    'skip\tended\tits lease or TTL has ended',
    'skip\trewritten\tit has changed again',
  ]);
  const revision = since + 1;
  expect((await store.kv.range()).items).toMatchObject([
    { key: 'json', value: '\uFEFF{}', contentType: 'application/json', revision },
    { key: 'leased', lease: alive, revision },
    { key: 'rewritten', value: 'new' },
    { key: 'timed', ttl: expect.stringMatching(/^35\d\d(\d{3}m)?s$/), revision },
    { key64: '_w', value: '/gA=', revision },
  ]);
  expect(await synod.output('watch', 'json', '--since', `${since}`, '--count', '1')).toContain(
    'put',
  );
});

test('a range goes back to before its first change, and --deletes to before the first delete', async () => {
  for (const key of ['a', 'b', 'other']) await put(key);
  const first = await put('a', 'second');
  await store.kv.delete('b');
  for (const key of ['b', 'created', 'other']) await put(key, 'second');
  for (const key of ['a', 'b']) await store.kv.delete(key);
  await synod.output('undo', `${first}..now`, '--deletes', '--yes');
  expect(await values()).toEqual({ a: 'second', b: 'old', created: 'second', other: 'second' });
  await synod.output('undo', `${first}..now`, '--end', 'o', '--yes');
  expect(await values()).toEqual({ a: 'old', b: 'old', other: 'second' });
});

test('what changes between the plan and the write is left alone', async () => {
  const lease = await grant();
  for (const key of ['a', 'b', 'raced']) await put(key);
  await put('leased', 'old', { lease });
  const steps = await collect(undoSteps(send, await deleteAll(), {}));
  await put('raced', 'new');
  await store.leases.revoke(lease);
  const results: string[] = [];
  const revisions = await writeBatch(send, steps, ({ key }, result) =>
    results.push(`${key} ${result}`),
  );
  expect(results).toEqual(['raced conflict', 'leased ended', 'a restored', 'b restored']);
  expect(revisions).toHaveLength(1);
  expect(await values()).toEqual({ a: 'old', b: 'old', raced: 'new' });
});

test('a large undo says that it is not atomic, and continues after an interruption', async () => {
  const lines = Array.from({ length: 5_600 }, (_, at) =>
    JSON.stringify({ key: `k${at}`, value: `${at}` }),
  );
  await synod.run(['import', '-'], { input: lines.join('\n') });
  // In JSON, the second value is larger than a transaction may be.
  const large = [randomBytes(1024 * 1024), Buffer.alloc(1024 * 1024, 1)];
  for (const [at, value] of large.entries()) await store.kv.put(`large${at}`, value);
  const revision = await deleteAll();
  await writeBatch(
    send,
    (await collect(undoSteps(send, revision, {}))).slice(0, 500),
    () => undefined,
  );
  expect(await synod.run(['undo', `${revision}`, '--yes'])).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('ok\t5,102 restored\t0 deleted\t500 already as before'),
    stderr: expect.stringContaining('too large to be atomic'),
  });
  expect((await store.kv.count()).count).toBe(5_602);
  for (const [at, value] of large.entries())
    expect(value.equals((await store.kv.value(`large${at}`)).body)).toBe(true);
});

test('rollback sets a prefix back to the time that history shows', async () => {
  await put('app/deleted');
  const revision = await put('app/changed');
  const [, time = ''] =
    /\told\t(\S+)\t-\t-\n/.exec(await synod.output('history', 'app/changed')) ?? [];
  expect(Date.now() - Date.parse(time)).toBeLessThan(60_000);
  expect(await synod.output('history', '--prefix', 'app/', '--limit', '1')).toContain(
    `\n${revision}\t${time}\t1\t0\t0\tapp/changed\t-\t-\n`,
  );
  await until(() => Date.now() > Date.parse(time) + 100);
  await store.kv.delete('app/deleted');
  for (const key of ['app/changed', 'app/created', 'other']) await put(key, 'new');
  const { stderr } = await synod.run(['rollback', 'app/', '--to', time, '--yes']);
  expect(stderr).toContain(`back to revision ${revision} (${time})`);
  expect(await values()).toEqual({ 'app/changed': 'old', 'app/deleted': 'old', other: 'new' });
});

test('beyond the history, both point to a backup, from which rollback revives nothing that ended', async () => {
  const file = path.join(temporaryFolder(), 'a.backup');
  const [alive, ended] = [await grant(), await grant()];
  await put('kept');
  await put('leased', 'old', { lease: alive });
  await put('ended', 'old', { lease: ended });
  await put('expired', 'old', { ttl: '2s' });
  await synod.output('backup', file);
  await until(async () => !('expired' in (await values())));
  await store.leases.revoke(ended);
  const revision = await deleteAll();
  await store.kv.compact(revision);
  for (const words of [
    ['undo', `${revision}`],
    ['rollback', '--all', '--to', '1h'],
  ]) {
    expect(await synod.run(words)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('--from SOURCE'),
    });
  }
  await put('lock', '', { lease: alive });
  const rollback = ['rollback', '--all', '--from', file, '--yes'];
  expect(await synod.run(rollback)).toMatchObject({
    status: 4,
    stdout: expect.stringMatching(/skip\tended\t.*skip\tlock\ta live lease.*\nincomplete/s),
  });
  expect(await values()).toHaveProperty('lock');
  await synod.run([...rollback, '--overwrite-leased']);
  expect((await store.kv.range()).items).toMatchObject([
    { key: 'kept' },
    { key: 'leased', lease: alive },
  ]);
});

test('get, ls and export print the same from a backup as from the cluster', async () => {
  const file = path.join(temporaryFolder(), 'a.backup.gz');
  for (const key of ['b/2', 'a', 'b/1', 'b/c/1', 'b/c/2', '键/值', 'c']) await put(key, `${key}\n`);
  await store.kv.put(Uint8Array.of(0xff, 0x2f, 1), Uint8Array.of(0xfe));
  await synod.output('backup', file);
  const offline = new SynodCommand([clusterOf().replica(1).plan.peerUrl]);
  for (const line of [
    'get b/1',
    'get b',
    'get 键/值 --meta',
    'get --prefix b/',
    'export',
    'ls --delimiter /',
    'ls b/ --count',
    'ls --start b/2 --end c -l',
    'ls --order revision --descending --limit 3',
  ]) {
    const words = line.split(' ');
    const [{ status, stdout }, saved] = await Promise.all([
      synod.run(words),
      offline.run([...words, '--from', file]),
    ]);
    expect({ line, ...saved }).toMatchObject({ line, status, stdout });
  }
});
