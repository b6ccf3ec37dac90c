/** The files in memory are as bad as a real disk may be. */
import { describe, expect, it } from 'vitest';
import { MemoryDatabase } from '../memory-database.ts';
import { change, list, whole } from '../../../storage/file-calls.ts';
import { seededRandom } from '../../../storage/random.ts';
import { bytes } from '../../../storage/records.ts';

const SEEDS = 300;

async function withSyncedFile(fail?: () => Error | undefined): Promise<MemoryDatabase> {
  const database = new MemoryDatabase(fail === undefined ? {} : { fail });
  await change((done) => database.files.write('a', 0, [bytes('<>')], done));
  await change((done) => database.files.sync('a', done));
  return database;
}

const never = (): never => expect.unreachable('it completed after the crash');

/** What different power cuts leave of a file after `act`. */
async function leftOf(name: string, act: (database: MemoryDatabase) => unknown): Promise<string[]> {
  const left = new Set<string>();
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const database = await withSyncedFile();
    const random = seededRandom(seed);
    const acting = act(database);
    if (acting instanceof Promise) await acting;
    database.crash({ choose: (below) => Math.floor(random() * below) });
    left.add(name in (await list(database.files)) ? await whole(database.files, name) : 'gone');
  }
  return [...left];
}

describe('a power cut', () => {
  it('leaves unsynced bytes missing, in part, out of order, zeros or garbage', async () => {
    const left = await leftOf('a', async ({ files }) => {
      await change((done) => files.write('a', 2, [bytes('12')], done));
      await change((done) => files.write('a', 4, [bytes('34')], done));
    });
    const some = ['<>', '<>1', '<>1234', '<>\0\u000034', '<>12\0\0'];
    expect(left).toEqual(expect.arrayContaining(some));
    expect(left.some((text) => /[a-z]/.test(text))).toBe(true);
    expect(left.filter((text) => !text.startsWith('<>'))).toEqual([]);
  });

  it('may lose a file that was never synced', async () => {
    const left = await leftOf('b', ({ files }) => {
      return change((done) => files.write('b', 0, [bytes('new')], done));
    });
    expect(left).toEqual(expect.arrayContaining(['gone', '', 'new']));
  });

  it('may or may not let an operation in progress happen', async () => {
    const removed = await leftOf('a', ({ files }) => files.remove('a', never));
    expect(removed.toSorted()).toEqual(['<>', 'gone']);
    const truncated = await leftOf('a', ({ files }) => files.truncate('a', 1, never));
    expect(truncated.toSorted()).toEqual(['<', '<>']);
    const written = await leftOf('a', ({ files }) => files.write('a', 2, [bytes('12')], never));
    expect(written).toEqual(expect.arrayContaining(['<>', '<>1', '<>12']));
  });

  it('still loses what a killed process had not synced', async () => {
    const database = await withSyncedFile();
    await change((done) => database.files.write('a', 2, [bytes('12')], done));
    database.crash({ keepsPower: true });
    expect(await whole(database.files, 'a')).toBe('<>12');
    database.crash();
    expect(await whole(database.files, 'a')).toBe('<>');
  });
});

describe('a sync', () => {
  it('does not cover a write that was in progress', async () => {
    const database = await withSyncedFile();
    await Promise.all([
      change((done) => database.files.write('a', 2, [bytes('12')], done)),
      change((done) => database.files.sync('a', done)),
    ]);
    database.crash();
    expect(await whole(database.files, 'a')).toBe('<>');
  });

  it('cannot be repeated after it has failed', async () => {
    const errors: Error[] = [];
    const database = await withSyncedFile(() => errors.pop());
    await change((done) => database.files.write('a', 2, [bytes('12')], done));
    errors.push(new Error('EIO'));
    await expect(change((done) => database.files.sync('a', done))).rejects.toThrow('EIO');
    await expect(change((done) => database.files.sync('a', done))).rejects.toThrow('EIO');
    database.crash();
    expect(await whole(database.files, 'a')).toBe('<>');
  });
});
