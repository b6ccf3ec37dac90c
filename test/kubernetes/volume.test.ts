import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { podMember } from '../../src/kubernetes/release.ts';
import { PodVolume } from '../../src/kubernetes/volume.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const EMPTY = { from: '', to: '', archive: '' };

function newVolume(root = temporaryFolder(), namespace = 'prod'): [PodVolume, string] {
  const { id: replicaId, ...address } = podMember({ name: 'synod', namespace, settings: {} }, 1);
  return [
    new PodVolume({
      root,
      replicaId,
      address,
      servingFile: '',
      identity: undefined,
      say: () => {},
    }),
    root,
  ];
}

test('the last staged cluster takes the place of the data, which is kept', async () => {
  const [volume, root] = newVolume();
  const { cluster: former } = await volume.stage(EMPTY);
  volume.useStaged();
  await volume.stage(EMPTY);
  const { cluster: last } = await volume.stage(EMPTY);
  expect([volume.clusterIn('replica'), volume.clusterIn('staged')]).toEqual([former, last]);
  volume.useStaged();
  expect(volume.clusterIn('replica')).toBe(last);
  expect(readdirSync(root).toSorted()).toEqual([
    expect.stringContaining(`replaced-${former}-`),
    'replica',
  ]);
});

test('a volume is known as a copy in another namespace', async () => {
  const [volume, root] = newVolume();
  const [copy] = newVolume(root, 'staging');
  expect(copy.copiedFrom()).toBeUndefined();
  await volume.stage(EMPTY);
  volume.useStaged();
  expect([volume.copiedFrom(), copy.copiedFrom()]).toEqual([undefined, 'synod-replicas.prod.svc']);
});

test('a damaged data directory has no cluster, and is kept too', () => {
  const [volume, root] = newVolume();
  mkdirSync(join(root, 'replica'));
  writeFileSync(join(root, 'replica', 'identity.json'), 'damaged');
  expect(volume.clusterIn('replica')).toBeUndefined();
  expect(readFileSync(join(volume.setAside(), 'identity.json'), 'utf8')).toBe('damaged');
});

test('a file is awaited, and stages nothing if it is no backup', async () => {
  const [volume, root] = newVolume();
  const from = join(root, 'today.backup');
  expect([volume.lacks(from), volume.lacks('s3://bucket')]).toEqual([true, false]);
  writeFileSync(from, 'no backup');
  await expect(volume.stage({ ...EMPTY, from })).rejects.toThrow('not restored');
  expect(volume.clusterIn('staged')).toBeUndefined();
});
