/** Requirements for the files of every database. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { DamagedStateError } from '../../src/storage/database/storage-error.ts';
import type { Files } from '../../src/storage/database/files.ts';
import type { Disk } from './disks.ts';
import { change, list, read, whole } from './file-calls.ts';
import { seededRandom } from './random.ts';
import { bytes, textOf } from './records.ts';

export function testFiles(makeDisk: () => Disk): void {
  describe('the files of the database', () => {
    let disk: Disk;
    let files: Files;

    const write = (name: string, position: number, ...texts: string[]): Promise<void> =>
      change((done) => files.write(name, position, texts.map(bytes), done));

    beforeEach(async () => {
      disk = makeDisk();
      ({ files } = await disk.open());
    });
    afterEach(() => disk.close());

    it('do not exist at first, and a missing one reads as empty', async () => {
      expect(await list(files)).toEqual({});
      expect(await whole(files, 'a')).toBe('');
      expect(files.readNow({ name: 'a', position: 0, length: 9 })).toHaveLength(0);
      await change((done) => files.remove('a', done));
      await expect(change((done) => files.sync('a', done))).rejects.toThrow(/\ba\b/);
      await expect(change((done) => files.truncate('a', 0, done))).rejects.toThrow(/\ba\b/);
      await expect(change((done) => files.sync('a', done))).rejects.toThrow(DamagedStateError);
      expect(await list(files)).toEqual({});
    });

    it('are written at any position, with zeros in a gap', async () => {
      await Promise.all([write('a', 0, 'one', '', 'two'), write('a', 8, 'end'), write('b', 0)]);
      await write('a', 2, 'E');
      expect(await list(files)).toEqual({ a: 11, b: 0 });
      expect(await whole(files, 'a')).toBe('onEtwo\0\0end');
      expect(textOf(files.readNow({ name: 'a', position: 9, length: 5 }))).toBe('nd');
    });

    it('accept more buffers than fit in one system call', async () => {
      const parts = Array.from({ length: 3000 }, (_, at) => `${at},`);
      await write('a', 0, ...parts);
      expect(await whole(files, 'a')).toBe(parts.join(''));
    });

    it('read many ranges at once: near, far, overlapping and beyond the end', async () => {
      const random = seededRandom(1);
      const below = (limit: number): number => Math.floor(random() * limit);
      const text = Array.from({ length: 400_000 }, (_, at) => at).join();
      const texts = new Map([
        ['long', text],
        ['short', text.slice(7, 900)],
        ['missing', ''],
      ]);
      for (const name of ['long', 'short']) await write(name, 0, texts.get(name) ?? '');
      const ranges = [...texts].flatMap(([name, { length }]) =>
        Array.from({ length: 100 }, () => {
          return { name, position: below(1.1 * length), length: below(300) };
        }),
      );
      const shuffled = ranges.toSorted((one, other) => one.length - other.length);
      const parts = await read(files, shuffled);
      expect(parts.map(textOf)).toEqual(
        shuffled.map(({ name, position: at, length }) => texts.get(name)?.slice(at, at + length)),
      );
      expect(await read(files, [])).toEqual([]);
    });

    it('never modify a buffer that a read returned', async () => {
      await write('a', 0, 'old');
      const range = { name: 'a', position: 0, length: 3 };
      const kept = [files.readNow(range), ...(await read(files, [range]))];
      await write('a', 0, 'new');
      expect(await whole(files, 'a')).toBe('new');
      expect(kept.map(textOf)).toEqual(['old', 'old']);
    });

    it('start empty if their name is used again', async () => {
      await write('a', 0, 'the first');
      await Promise.all([whole(files, 'a'), change((done) => files.remove('a', done))]);
      expect(await whole(files, 'a')).toBe('');
      await write('a', 0, 'second');
      expect(await list(files)).toEqual({ a: 6 });
      expect(await whole(files, 'a')).toBe('second');
    });

    it('keep synced writes, truncations and removals after a power cut', async () => {
      for (const name of ['synced', 'cut', 'gone']) {
        await write(name, 0, 'durable');
        await change((done) => files.sync(name, done));
      }
      await change((done) => files.truncate('cut', 3, done));
      await change((done) => files.remove('gone', done));
      await write('synced', 7, ' or not');
      ({ files } = await disk.loseAndOpen(seededRandom(1)));
      expect(Object.keys(await list(files)).toSorted()).toEqual(['cut', 'synced']);
      expect(await whole(files, 'synced')).toMatch(/^durable/);
      expect(await whole(files, 'cut')).toBe('dur');
    });
  });
}
