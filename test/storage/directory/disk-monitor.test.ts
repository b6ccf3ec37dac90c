/** The levels for free disk space, and the reserve file that is deleted when the disk is full. */
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { deflateSync } from 'node:zlib';
import { describe, expect, onTestFinished, test } from 'vitest';
import { waitFor } from '../../../src/dev/processes/wait.ts';
import { openDiskMonitor, type DiskMonitor } from '../../../src/storage/directory/disk-monitor.ts';
import { capacityLevelOf } from '../../../src/storage/watermarks.ts';

const MARKS = { softBytes: 4_000, hardBytes: 800, reserveBytes: 500 };
const LIMIT_MS = 20_000;

describe('levels', () => {
  test.each([
    [4_000, 'ok', 'ok'],
    [3_999, 'ok', 'low'],
    [4_499, 'low', 'low'],
    [4_500, 'low', 'ok'],
    [800, 'low', 'low'],
    [799, 'ok', 'full'],
    [899, 'full', 'full'],
    [900, 'full', 'low'],
    [4_499, 'full', 'low'],
    [4_500, 'full', 'ok'],
  ] as const)('%i bytes after %s: %s', (room, before, after) => {
    expect(capacityLevelOf(room, before, MARKS)).toBe(after);
  });

  test('watermarks of 0 are never reached', () => {
    expect(capacityLevelOf(0, 'ok', { softBytes: 0, hardBytes: 0 })).toBe('ok');
  });
});

/** A monitor of a disk whose free space the test sets. */
class Disk {
  readonly folder = mkdtempSync(join(tmpdir(), 'synod-disk-'));
  /** Includes the reserve if there is one. */
  room = 10_000;
  isBroken = false;
  readonly failures: Error[] = [];

  constructor() {
    onTestFinished(() => rmSync(this.folder, { recursive: true, force: true }));
  }

  get reserved(): number {
    const file = join(this.folder, 'reserve');
    return existsSync(file) ? statSync(file).size : 0;
  }

  async open(marks = MARKS): Promise<DiskMonitor> {
    const monitor = await openDiskMonitor(this.folder, {
      marks,
      freeBytes: () => {
        if (this.isBroken) return Promise.reject(new Error('EIO'));
        return Promise.resolve(this.room - this.reserved);
      },
      onFailed: (error) => this.failures.push(error),
    });
    onTestFinished(() => monitor.close());
    return monitor;
  }
}

function becomes(what: string, isSo: () => boolean): Promise<true> {
  return waitFor(() => isSo() || undefined, { what, limitMs: LIMIT_MS });
}

describe('a monitor', () => {
  test('knows the level at once, and holds a reserve while there is space', async () => {
    const disk = new Disk();
    expect((await disk.open()).level).toBe('ok');
    expect(disk.reserved).toBe(MARKS.reserveBytes);
    const full = new Disk();
    full.room = 100;
    expect((await full.open()).level).toBe('full');
    expect(full.reserved).toBe(0);
  });

  test('counts a disk as full while the next checkpoint still fits', async () => {
    const monitor = await new Disk().open();
    monitor.neededBytes = () => 9_201;
    await becomes('full disk', () => monitor.level === 'full');
    expect(monitor.spareBytes).toBe(0);
  });

  test('says how much to free so that some bytes fit beside all reserves', async () => {
    const disk = new Disk();
    disk.room = 100;
    const monitor = await disk.open();
    disk.room += 50 - monitor.lastingSpareBytes;
    await becomes('room', () => monitor.lastingSpareBytes === 50);
    expect(monitor.spareBytes).toBeGreaterThanOrEqual(50);
  });

  test('deletes the reserve when the disk is full, which does not change the level, and creates it again', async () => {
    const disk = new Disk();
    const monitor = await disk.open();
    disk.room = 799;
    await becomes('full disk', () => monitor.level === 'full' && disk.reserved === 0);
    disk.room = 899;
    await becomes('measure', () => monitor.level === 'full');
    disk.room = 900;
    await becomes('room', () => disk.reserved === MARKS.reserveBytes);
    expect(monitor.level).toBe('low');
  });

  test('keeps a reserve for the next start while the disk is low or full', async () => {
    const disk = new Disk();
    const file = join(disk.folder, 'start-reserve');
    disk.room = 3_000;
    const monitor = await disk.open();
    disk.room = 500;
    await becomes('full disk', () => monitor.level === 'full' && disk.reserved === 0);
    expect(statSync(file).size).toBe(2 * MARKS.reserveBytes);
    disk.room = 10_000;
    await becomes('release', () => !existsSync(file));
  });

  test('finds the reserve of an earlier process', async () => {
    const disk = new Disk();
    await (await disk.open()).close();
    disk.room = 700;
    expect((await disk.open()).level).toBe('full');
    expect(disk.reserved).toBe(0);
  });

  test('writes a reserve that can be neither compressed nor deduplicated', async () => {
    const disk = new Disk();
    const pieces = 3;
    const reserveBytes = pieces * 1024 * 1024;
    disk.room = 10 * reserveBytes;
    await disk.open({ softBytes: 2 * reserveBytes, hardBytes: 2 * reserveBytes, reserveBytes });
    const reserve = readFileSync(join(disk.folder, 'reserve'));
    expect(reserve.length).toBe(reserveBytes);
    expect(deflateSync(reserve).length).toBeGreaterThan(0.99 * reserveBytes);
    const parts = Array.from({ length: pieces }, (_, at) =>
      reserve.toString('hex', at * 1024 * 1024, at * 1024 * 1024 + 32),
    );
    expect(new Set(parts).size).toBe(pieces);
  });

  test('replaces a reserve of zeros, and keeps any other', async () => {
    const disk = new Disk();
    const file = join(disk.folder, 'reserve');
    writeFileSync(file, Buffer.alloc(MARKS.reserveBytes));
    await (await disk.open()).close();
    const reserve = readFileSync(file);
    expect(reserve.length).toBe(MARKS.reserveBytes);
    expect(reserve.some((byte) => byte !== 0)).toBe(true);
    await (await disk.open()).close();
    expect(readFileSync(file)).toEqual(reserve);
    writeFileSync(file, Buffer.alloc(MARKS.reserveBytes));
    disk.room = 700;
    expect((await disk.open()).level).toBe('full');
    expect(disk.reserved).toBe(0);
  });

  test('keeps its level while the disk cannot be measured, and reports the error', async () => {
    const disk = new Disk();
    const monitor = await disk.open();
    disk.room = 799;
    await becomes('full disk', () => monitor.level === 'full');
    disk.room = 10_000;
    disk.isBroken = true;
    await becomes('failure', () => disk.failures.length > 0);
    expect(monitor.level).toBe('full');
    disk.isBroken = false;
    await becomes('room', () => monitor.level === 'ok');
  });
});
