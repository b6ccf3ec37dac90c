/** What only files on a real disk have: a folder, descriptors, threads and system errors. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { readlinkSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import {
  type LevelDatabase,
  openLevelDatabase,
} from '../../../src/storage/database/level-database.ts';
import { spansOf } from '../../../src/storage/database/read-spans.ts';
import { DiskFullError, StorageError } from '../../../src/storage/database/storage-error.ts';
import { change, list, read, whole } from '../file-calls.ts';
import { bytes } from '../records.ts';
import { WITHOUT_DEV_FULL } from '../../support/platform.ts';

const isLinux = process.platform === 'linux';
let root: string;
let folder: string;
let database: LevelDatabase;

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'synod-files-'));
  folder = join(root, 'segments');
  database = await openLevelDatabase(root);
});
afterEach(async () => {
  await database.close();
  rmSync(root, { recursive: true });
});

function write(name: string): Promise<void> {
  return change((done) => database.files.write(name, 0, [bytes(name)], done));
}

function openFiles(): number {
  const links = readdirSync('/proc/self/fd').map((name) => `/proc/self/fd/${name}`);
  return links.filter((link) => existsSync(link) && readlinkSync(link).startsWith(folder)).length;
}

it('creates its folder on the first write, and the damage check ignores it', async () => {
  await list(database.files);
  await whole(database.files, 'a');
  await change((done) => database.files.remove('a', done));
  expect(existsSync(folder)).toBe(false);
  await write('000009.ldb');
  await write('000009.log');
  await database.close();
  database = await openLevelDatabase(root, { isStrict: true });
  expect(database.isIntact).toBe(true);
  expect(await list(database.files)).toEqual({ '000009.ldb': 10, '000009.log': 10 });
});

it('waits for pending operations and their follow-ups before closing', async () => {
  const { files } = database;
  const results: unknown[] = [];
  files.write('a', 0, [bytes('late')], () => files.sync('a', (error) => results.push(error)));
  await database.close();
  expect(results).toEqual([undefined]);
  expect(readFileSync(join(folder, 'a'), 'utf8')).toBe('late');
});

it.runIf(isLinux)('keeps a bounded number of files open, and none after closing', async () => {
  const names = Array.from({ length: 600 }, (_, at) => String(at));
  mkdirSync(folder);
  for (const name of names) writeFileSync(join(folder, name), name);
  const ranges = names.map((name) => ({ name, position: 0, length: 9 }));
  expect((await read(database.files, ranges)).map(String)).toEqual(names);
  await expect.poll(openFiles).toBe(256);
  await database.close();
  expect(openFiles()).toBe(0);
});

it('returns the right bytes to concurrent reads, up to the end of the file', async () => {
  const content = Buffer.from(Array.from({ length: 3_000_000 }, (_, at) => at % 251));
  await change((done) => database.files.write('a', 0, [content], done));
  const ranges = Array.from({ length: 400 }, (_, at) => {
    return { name: 'a', position: at * 7_601, length: at % 50 === 0 ? 700_000 : 100 + at };
  });
  const parts = await Promise.all(ranges.map((range) => read(database.files, [range])));
  const wrong = ranges.filter(({ length, position }, at) => {
    return parts[at]?.[0]?.equals(content.subarray(position, position + length)) !== true;
  });
  expect(wrong).toEqual([]);
});

it('does not queue a short read behind a long one', async () => {
  await write('a');
  const far = Array.from({ length: 300 }, (_, at) => ({
    name: 'a',
    position: at << 20,
    length: 1,
  }));
  expect(await Promise.race([read(database.files, far), whole(database.files, 'a')])).toBe('a');
});

it('reads ranges that are close to each other with one system call', () => {
  const near = Array.from({ length: 300 }, (_, at) => ({
    name: 'a',
    position: 999 * at,
    length: 9,
  }));
  const others = [
    { name: 'b', position: 0, length: 9 },
    { name: 'a', position: 400_000, length: 9 },
  ];
  const spans = spansOf([...others, ...near.toReversed()]);
  expect(spans.map(({ members }) => members.length)).toEqual([300, 1, 1]);
});

it('reports a full disk, and treats a failed fsync as permanent', async ({ skip }) => {
  skip(...WITHOUT_DEV_FULL);
  await write('a');
  symlinkSync('/dev/full', join(folder, 'full'));
  await expect(write('full')).rejects.toThrow(DiskFullError);
  await expect(change((done) => database.files.sync('full', done))).rejects.toThrow(/EINVAL/);
  await expect(change((done) => database.files.sync('a', done))).rejects.toThrow(/EINVAL/);
});

it('names the file that cannot be read', async () => {
  mkdirSync(join(folder, 'odd'), { recursive: true });
  await expect(whole(database.files, 'odd')).rejects.toThrow(/segments.odd/);
  expect(() => database.files.readNow({ name: 'odd', position: 0, length: 1 })).toThrow(
    StorageError,
  );
});
