import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Level } from 'level';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import {
  LevelDatabase,
  openLevelDatabase,
  staggeredBufferBytes,
} from '../../../src/storage/database/level-database.ts';
import { scanRange } from '../../../src/storage/database/scans.ts';
import { append, clear, openLog, scan, write } from '../calls.ts';
import { accepted, bytes, IDENTITY } from '../records.ts';

it('spreads the sizes of write buffers over the top quarter of the limit', () => {
  const mib = 1024 * 1024;
  const sizes = Array.from({ length: 1_000 }, () => staggeredBufferBytes(16 * mib));
  const wholeMib = new Set(sizes.map((size) => Math.ceil(size / mib)));
  expect(wholeMib).toEqual(new Set([13, 14, 15, 16]));
});

describe('the database on LevelDB', () => {
  let path: string;
  beforeEach(() => {
    path = mkdtempSync(join(tmpdir(), 'synod-level-'));
  });
  afterEach(() => rmSync(path, { recursive: true, force: true }));

  /**
   * A simulated power failure only shows what was asked of LevelDB. This checks that the request
   * arrives.
   */
  it('passes `sync` on to LevelDB, and the log asks for it with each append', async () => {
    const level = new Level<Uint8Array, Uint8Array>(path, {
      keyEncoding: 'view',
      valueEncoding: 'view',
    });
    await level.open();
    const probe = level.batch();
    const batches: typeof probe = Object.getPrototypeOf(probe);
    const asked = vi.spyOn(batches, 'write');
    await probe.close();
    const database = new LevelDatabase(level);
    await write(database, [{ key: bytes('a'), value: bytes('1') }], true);
    await write(database, [{ key: bytes('a'), value: bytes('2') }], false);
    const { log } = await openLog(database, IDENTITY);
    await append(log, { records: [accepted(1)], chosenUpTo: 0 });
    expect(asked.mock.calls).toEqual([[{ sync: true }], [{ sync: false }], [{ sync: true }]]);
    asked.mockRestore();
    await database.close();
  });

  it('completes operations in progress before it closes', async () => {
    const database = await openLevelDatabase(path);
    const ends: string[] = [];
    const writing = write(database, [{ key: bytes('a'), value: bytes('1') }]);
    const reading = scan(database, { gte: bytes('a'), lt: bytes('z'), limit: 10 });
    const all = Promise.all([
      writing.then(() => ends.push('written')),
      reading.then(() => ends.push('read')),
    ]);
    await database.close();
    ends.push('closed');
    await all;
    expect(ends).toHaveLength(3);
    expect(ends[2]).toBe('closed');
  });

  it('reports a failure to the callback instead of throwing', async () => {
    const database = await openLevelDatabase(path);
    await database.close();
    await expect(scan(database, { gte: bytes('a'), lt: bytes('z'), limit: 1 })).rejects.toThrow(
      /not open/,
    );
    expect(() => database.get(bytes('a'))).toThrow(/not open/);
  });

  /** LevelDB may return old values after an iterator was open for long (level-database.ts). */
  it('keeps no iterator open for more than a thousand entries, a mebibyte or 50 ms', async () => {
    const level = new Level<Uint8Array, Uint8Array>(path, {
      keyEncoding: 'view',
      valueEncoding: 'view',
    });
    await level.open();
    const database = new LevelDatabase(level);
    const small = Array.from({ length: 2_500 }, (_, at) => {
      return { key: bytes(`a${String(at).padStart(4, '0')}`), value: bytes('1') };
    });
    const large = Array.from({ length: 60 }, (_, at) => {
      return { key: bytes(`b${at}`), value: new Uint8Array(100 * 1024) };
    });
    await write(database, [...small, ...large]);
    const held: { entries: number; bytes: number; ms: number }[] = [];
    let open = 0;
    let nowMs = 0;
    let stepMs = 0;
    vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
    const probe = level.iterator();
    await probe.close();
    const iterators: { nextv: (size: number) => Promise<unknown[]>; close: () => Promise<void> } =
      Object.getPrototypeOf(probe);
    const { close, nextv } = iterators;
    const began = new WeakMap<object, (typeof held)[number]>();
    vi.spyOn(iterators, 'nextv').mockImplementation(async function (this: object, size) {
      const found = await nextv.call(this, size);
      const one = began.get(this) ?? { entries: 0, bytes: 0, ms: 0 };
      if (!began.has(this)) {
        open += 1;
        held.push(one);
      }
      began.set(this, one);
      nowMs += stepMs;
      one.ms += stepMs;
      one.entries += found.length;
      for (const part of found.flat()) if (part instanceof Uint8Array) one.bytes += part.length;
      return found;
    });
    vi.spyOn(iterators, 'close').mockImplementation(async function (this: object) {
      await close.call(this);
      if (began.has(this)) open -= 1;
    });
    const readAll = async (): Promise<number> => {
      let found = 0;
      const range = { gte: bytes('a'), lt: bytes('c') };
      const take = (): boolean => (found += 1) > 0;
      await new Promise<void>((resolve, reject) => {
        scanRange(database, range, take, (error) => (error ? reject(error) : resolve()));
      });
      return found;
    };
    const all = small.length + large.length;
    expect(await readAll()).toBe(all);
    const fast = held.length;
    stepMs = 30;
    expect(await readAll()).toBe(all);
    expect(held.length - fast).toBeGreaterThan(fast);
    await clear(database, { gte: bytes('a'), lt: bytes('c') });
    expect(await readAll()).toBe(0);
    expect(open).toBe(0);
    expect(Math.max(...held.map(({ entries }) => entries))).toBe(1_000);
    expect(Math.max(...held.map((one) => one.bytes))).toBeLessThan(1.2 * 1024 * 1024);
    // The last step may start just before the time is up.
    expect(Math.max(...held.map(({ ms }) => ms))).toBeLessThan(50 + stepMs);
    vi.restoreAllMocks();
    await database.close();
  });

  it('refuses a path where no database can be created', async () => {
    const opening = openLevelDatabase(join('/dev/null', 'x'));
    await expect(opening).rejects.toThrow(/cannot open the database in .*permissions/);
  });
});
