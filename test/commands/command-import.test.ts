/**
 * `synod import --from-etcd`, with the etcd port of another Synod as the source. test/compatibility
 * has the tests with a real etcd and a real Consul.
 */
import { expect, test } from 'vitest';
import { freePorts } from '../../src/dev/processes/ports.ts';
import { sharedCluster } from '../support/cluster.ts';
import { beforeFirst, EtcdWriter, interpose, storeAt, textsOf } from '../support/copy.ts';
import { SynodCommand } from '../processes/synod-command.ts';

const sourceOf = sharedCluster({ replicas: 1, etcd: true });
const targetOf = sharedCluster({ replicas: 1 });

function both(prefix: string) {
  const etcd = new EtcdWriter(sourceOf().replica(1).etcdUrl);
  const { clientUrl: url } = targetOf().replica(1);
  const copyVia = (endpoint: string, ...args: readonly string[]) =>
    new SynodCommand([endpoint]).run([
      'import',
      '--from-etcd',
      etcd.url,
      '--prefix',
      prefix,
      ...args,
    ]);
  const copy = (...args: readonly string[]) => copyVia(url, ...args);
  return { etcd, store: storeAt(url), url, copy, copyVia };
}

test('copies, catches up, and leaves alone what clients of Synod wrote', async () => {
  const { copy, etcd, store } = both('a/');
  await etcd.putMany('a/', 100);
  await etcd.put('b', 'outside');
  await etcd.post('lease/grant', { ID: 77, TTL: 600 });
  await etcd.put('a/held', 'x', '77');
  expect((await copy('--dry-run')).stdout).toMatch(
    /^101 to write\t0 to delete\t0 unchanged\t1 lease/,
  );
  expect((await store.request('GET', '/v1/leases')).json()).toMatchObject({
    revision: 0,
    items: [],
  });
  expect(await copy()).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^101 written/),
  });
  expect(await store.list('a/held').toArray()).toMatchObject([{ text: 'x', lease: '77' }]);
  expect(await store.get('b')).toBeUndefined();

  for (const key of ['a/0', 'a/1', 'a/2', 'a/3']) await etcd.delete(key);
  await etcd.put('a/4', 'newer');
  await store.put('a/2', 'mine');
  await store.put('a/3', 'edited', { contentType: (await store.get('a/3'))?.contentType });
  await store.put('a/5', 'mine');
  await store.put('a/own', 'mine');
  const before = await textsOf(store, 'a/');
  expect(await copy()).toMatchObject({ status: 2, stderr: expect.stringContaining('discard') });
  expect(await copy('--keep-revision')).toMatchObject({
    status: 2,
    stderr: expect.stringMatching(/"a\/0"\n {2}"a\/1"\nsynod: Delete 2 keys .* --yes/),
  });
  expect(await textsOf(store, 'a/')).toEqual(before);

  const { status, stderr, stdout } = await copy('--yes', '--json');
  expect({ status, stderr }).toEqual({ status: 4, stderr: expect.stringContaining('"a/5"') });
  expect(JSON.parse(stdout)).toMatchObject({ written: 1, deleted: 2, own: 3, conflicts: 1 });
  const { 'a/0': _, 'a/1': __, ...kept } = before;
  expect(await textsOf(store, 'a/')).toEqual({ ...kept, 'a/4': 'newer' });
  expect(await copy('--overwrite')).toMatchObject({ status: 0 });
  expect(await textsOf(store, 'a/')).toEqual({ ...kept, 'a/4': 'newer', 'a/5': '5' });
});

test('a write to Synod between the comparison and the copy is not lost', async () => {
  const { copyVia, etcd, store, url } = both('race/');
  await etcd.putMany('race/', 2);
  const write = beforeFirst('/v1/txn', () => store.put('race/1', 'mine'));
  expect(await copyVia(await interpose(url, write), '--yes')).toMatchObject({ status: 4 });
  expect(await textsOf(store, 'race/')).toEqual({ 'race/0': '0', 'race/1': 'mine' });
});

test('does not attach keys to another lease that has the same id', async () => {
  const { copy, etcd, store } = both('taken/');
  const { id } = await store.lease({ ttlMs: 500_000 });
  await etcd.post('lease/grant', { ID: id, TTL: 600 });
  await etcd.put('taken/a', '1', id);
  expect(await copy('--yes')).toMatchObject({
    status: 4,
    stderr: expect.stringContaining(`the id ${id}`),
  });
  expect(await store.count('taken/')).toBe(0);
});

test('says what is wrong with the source or the options', async () => {
  const { url } = both('');
  const [port] = await freePorts(1);
  const cases: readonly (readonly [line: string, status: number, text: string])[] = [
    [`--from-etcd http://127.0.0.1:${port}`, 5, 'ECONNREFUSED'],
    [`--from-etcd ${url}`, 1, 'the client port of etcd'],
    [`--from-consul ${url}`, 1, 'responded with 404'],
    ['--from-etcd localhost:1', 2, 'write it like http://'],
    [`--from-etcd ${url} --from-user anna`, 2, '--from-password-file'],
    ['- --skip-too-large', 2, '--skip-too-large needs --from-etcd'],
  ];
  for (const [line, status, text] of cases) {
    const ended = await new SynodCommand([url]).run(['import', ...line.split(' ')]);
    expect(ended).toEqual({ status, stdout: '', stderr: expect.stringContaining(text) });
  }
});
