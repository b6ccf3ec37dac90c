import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { PassThrough } from 'node:stream';
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { FolderStore } from '../../src/backup/stores/folder-store.ts';
import { isInS3 } from '../../src/backup/stores/locations.ts';
import {
  collect,
  type ObjectStore,
  type StoredObject,
} from '../../src/backup/stores/object-store.ts';
import { startS3, WITHOUT_S3 } from '../support/s3-server.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { eventually } from '../support/until.ts';
import { openS3 } from './mock-s3.ts';

const MIB = 1024 * 1024;
const SMALL_PARTS = { AWS_S3_PART_MIB: '8' };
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
        ? await openS3({ ...(await startS3()).env, ...SMALL_PARTS }, `backups/${ODD_PATH}`)
        : new FolderStore(path.join(temporaryFolder(), ODD_PATH));
    expect(await namesOf(store.list('log/'))).toEqual([]);
    for (const name of ['log/2/b', 'log/1/b', 'log/1/a', 'other'])
      await store.write(name, Buffer.from(name));
    await expect(store.write('other', brokenAfter(9 * MIB))).rejects.toThrow('the source broke');
    expect(String(await read(store, 'other'))).toBe('other');
    expect(await namesOf(store.list('log/'))).toEqual(['log/1/a', 'log/1/b', 'log/2/b']);
    expect(await namesOf(store.list('log/', 'log/1/aa'))).toEqual(['log/1/b', 'log/2/b']);
    expect(await collect(store.list('o'))).toEqual([{ name: 'other', bytes: 5 }]);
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
    const store = await openS3({ ...s3.env, ...SMALL_PARTS });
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
    expect(await namesOf((await openS3(s3.env)).list('log/'))).toEqual(names);
    expect(s3.requests).toHaveLength(3);
  });

  test('wrong credentials and a wrong bucket fail at once, with advice', async () => {
    const s3 = await startS3();
    for (const [bucket, env, advice] of [
      ['backups', { AWS_SECRET_ACCESS_KEY: 'another-secret' }, 'AWS_SECRET_ACCESS_KEY'],
      ['backups', { AWS_ACCESS_KEY_ID: 'nobody' }, 'AWS_ACCESS_KEY_ID'],
      ['absent', {}, 'create the bucket'],
    ] as const) {
      await expect((await openS3({ ...s3.env, ...env }, bucket)).has('a')).rejects.toMatchObject({
        kind: 'refused',
        hints: [expect.stringContaining(advice)],
      });
    }
    expect(s3.requests).toHaveLength(3);
  });
});

test('locations that are not understood are refused', () => {
  for (const location of ['gs://bucket/a', 's3:/bucket', 's3://', 'https://example.com/a'])
    expect(() => isInS3(location)).toThrow('neither a local path');
});

async function* fullDisk(): AsyncIterable<Buffer> {
  yield Buffer.alloc(1);
  throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC', syscall: 'write' });
}

test.for([-1, 1])(
  'on a full disk with a clock %i year off, only abandoned partial files go',
  async (years) => {
    const root = temporaryFolder();
    const partials = path.join(root, '.partial');
    mkdirSync(partials);
    vi.useFakeTimers({ toFake: ['Date', 'performance', 'setInterval', 'clearInterval'] });
    onTestFinished(() => void vi.useRealTimers());
    const slow = new PassThrough();
    const writing = new FolderStore(root).write('slow', slow);
    await eventually(async () => readdirSync(partials).length === 1);
    const [live = ''] = readdirSync(partials);
    utimesSync(path.join(partials, live), 1, 1);
    writeFileSync(path.join(partials, 'abandoned'), 'x');
    vi.setSystemTime(Date.now() + years * 365 * 86_400_000);

    const store = new FolderStore(root);
    await expect(store.write('a', fullDisk())).rejects.toMatchObject({ kind: 'full' });
    expect(readdirSync(partials)).toHaveLength(2);
    vi.advanceTimersByTime(180_000);
    await eventually(async () => statSync(path.join(partials, live)).mtimeMs > 1_000);
    await expect(store.write('a', fullDisk())).rejects.toMatchObject({ kind: 'full' });
    expect(readdirSync(partials)).toEqual([live]);
    slow.end('done');
    await writing;
    expect(String(await read(store, 'slow'))).toBe('done');
  },
);

async function namesOf(objects: AsyncIterable<StoredObject>): Promise<string[]> {
  return (await collect(objects)).map(({ name }) => name);
}
