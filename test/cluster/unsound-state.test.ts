/** Data of a cluster that version 0.6.0 recovered without a repair (test/released/7c04b8f4). */
import path from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { connect } from '../../src/client/client.ts';
import { unpack } from '../released/archive.ts';
import { layOutCluster } from '../support/cluster.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { SynodCommand } from '../processes/synod-command.ts';

const FLAW = /the quota on "shop\/" counts \d of 1\d keys/;
const synod = new SynodCommand([]);
let cwd: string;

beforeEach(() => {
  cwd = temporaryFolder();
  unpack(path.resolve('test/released/7c04b8f4/unsound.tar.br'), cwd);
});

test.each(['unsound.backup', 'archive'])('verify --replay fails for %s', async (source) => {
  const { status, stderr, stdout } = await synod.run(['backup', 'verify', '--replay', source], {
    cwd,
  });
  expect([status, stderr]).toEqual([1, expect.stringMatching(FLAW)]);
  expect(stderr).toContain('a restore repairs this');
  expect(stdout).not.toMatch(/verified|replayed/);
});

// `shop/late` was acknowledged, although a correct count would have refused it.
test.each([
  [['restore', 'unsound.backup'], ['shop/new']],
  [
    ['restore', 'archive'],
    ['shop/late', 'shop/new'],
  ],
  [
    ['recover', '--dir', 'dead', '--write'],
    ['shop/late', 'shop/new'],
  ],
])('%j repairs the quota, and the cluster survives a delete', async (args, left) => {
  const cluster = await layOutCluster({ replicas: 1 });
  const { clientUrl, plan } = cluster.replica(1);
  const { status, stderr } = await synod.run([...args, '--config', plan.configFile], { cwd });
  expect([status, stderr]).toEqual([0, expect.stringMatching(FLAW)]);
  await cluster.start();
  const { kv, quotas } = connect(clientUrl, { timeoutMs: 60_000 });
  await kv.deleteRange({ prefix: 'shop/old/' });
  expect((await kv.range()).items.map(({ key }) => key)).toEqual(left);
  expect((await quotas.list()).quotas).toMatchObject([{ keys: left.length }]);
});

test('recover --backup applies the delete that stopped the replica, and saves a sound state', async () => {
  const { stderr } = await synod.run(['recover', '--dir', 'dead', '--backup', 'new'], { cwd });
  expect(stderr).toMatch(FLAW);
  expect(await synod.output('backup', 'verify', '--replay', path.join(cwd, 'new'))).toMatch(
    /\t2 keys.*verified/,
  );
});
