import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { FolderStore } from '../../src/backup/stores/folder-store.ts';
import { isInS3 } from '../../src/backup/stores/locations.ts';
import {
  collect,
  type ObjectStore,
  type StoredObject,
} from '../../src/backup/stores/object-store.ts';
import { bucketUrl } from '../../src/backup/stores/s3-client.ts';
import { S3Store } from '../../src/backup/stores/s3-store.ts';
import { startS3, WITHOUT_S3 } from '../support/s3-server.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const MIB = 1024 * 1024;
const ODD_PATH = "a b+c&(备份)'/";

const read = async (store: ObjectStore, name: string) =>
  Buffer.concat(await collect(store.read(name)));

async function* brokenAfter(bytes: number): AsyncIterable<Buffer> {
  yield Buffer.alloc(bytes);
  throw new Error('the source broke');
}

test.for(['a folder', 'S3'])(
  '%s writes whole objects or none, and lists them in order',
  async (kind, { skip }) => {
    if (kind === 'S3') skip(...WITHOUT_S3);
    const store: ObjectStore =
      kind === 'S3'
        ? new S3Store('backups', ODD_PATH, (await startS3()).env)
        : new FolderStore(path.join(temporaryFolder(), ODD_PATH));
    expect(await namesOf(store.list('log/'))).toEqual([]);
    for (const name of ['log/2/b', 'log/1/b', 'log/1/a', 'other'])
      await store.write(name, Buffer.from(name));
    await expect(store.write('other', brokenAfter(9 * MIB))).rejects.toThrow('the source broke');
    expect(String(await read(store, 'other'))).toBe('other');
    expect(await namesOf(store.list('log/'))).toEqual(['log/1/a', 'log/1/b', 'log/2/b']);
    expect(await namesOf(store.list('log/', 'log/1/aa'))).toEqual(['log/1/b', 'log/2/b']);
    await store.remove('log/2/b');
    await store.remove('log/2/b');
    expect([await store.has('log/1/a'), await store.has('log/2/b')]).toEqual([true, false]);
    await expect(read(store, 'log/2/b')).rejects.toMatchObject({ kind: 'missing' });
  },
);

describe('S3', () => {
  beforeEach(({ skip }) => skip(...WITHOUT_S3));

  test('a multipart upload survives 503s, and a download a broken connection', async () => {
    const s3 = await startS3();
    const store = new S3Store('backups', '', s3.env);
    const content = randomBytes(17 * MIB);
    s3.fault = () => (s3.requests.length % 2 === 1 ? 'busy' : undefined);
    await store.write('large', content);
    expect(s3.requests.splice(0).filter((line) => line.includes('partNumber'))).toHaveLength(2 * 3);
    s3.fault = () => (['cut', 'busy', 'cut'] as const)[s3.requests.length - 1];
    expect((await read(store, 'large')).equals(content)).toBe(true);
    await expect(store.write('cut', brokenAfter(9 * MIB))).rejects.toThrow('the source broke');
    expect(s3.requests.at(-1)).toMatch(/^DELETE .*uploadId/);
  });

  test('lists more than 1,000 objects', async () => {
    const s3 = await startS3();
    const names = Array.from({ length: 2_100 }, (_, at) => `log/${10_000 + at}`);
    mkdirSync(path.join(s3.bucket, 'log'));
    for (const name of names) writeFileSync(path.join(s3.bucket, name), '.');
    expect(await namesOf(new S3Store('backups', '', s3.env).list('log/'))).toEqual(names);
    expect(s3.requests).toHaveLength(3);
  });

  test('wrong credentials and a wrong bucket fail at once, with advice', async () => {
    const s3 = await startS3();
    for (const [bucket, env, advice] of [
      ['backups', { AWS_SECRET_ACCESS_KEY: 'another-secret' }, 'AWS_SECRET_ACCESS_KEY'],
      ['backups', { AWS_ACCESS_KEY_ID: 'nobody' }, 'AWS_ACCESS_KEY_ID'],
      ['absent', {}, 'create the bucket'],
    ] as const) {
      await expect(new S3Store(bucket, '', { ...s3.env, ...env }).has('a')).rejects.toMatchObject({
        kind: 'refused',
        hints: [expect.stringContaining(advice)],
      });
    }
    expect(s3.requests).toHaveLength(3);
  });
});

test('locations and settings that are not understood are refused', () => {
  for (const location of ['gs://bucket/a', 's3:/bucket', 's3://', 'https://example.com/a'])
    expect(() => isInS3(location)).toThrow('neither a local path');
  expect(() => new S3Store('backups', '', {})).toThrow('AWS_ACCESS_KEY_ID');
  expect(() => bucketUrl('b', 'x', 'localhost:9000')).toThrow('AWS_ENDPOINT_URL');
  expect(bucketUrl('b', 'eu-west-1', '')).toBe('https://b.s3.eu-west-1.amazonaws.com');
  expect(bucketUrl('b.c', 'cn-north-1', '')).toBe('https://s3.cn-north-1.amazonaws.com.cn/b.c');
});

async function namesOf(objects: AsyncIterable<StoredObject>): Promise<string[]> {
  return (await collect(objects)).map(({ name }) => name);
}
