/** Requirements for the state on every database. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Database } from '../../src/storage/database/database.ts';
import { MANIFEST_KEY } from '../../src/storage/engine/manifest.ts';
import type { State } from '../../src/storage/state/state.ts';
import { flush, keys, openState, page, write } from './calls.ts';
import type { Disk } from './disks.ts';
import { ballot, IDENTITY, put, textOf } from './records.ts';
import { seededRandom } from './random.ts';
import { DamagedRecordError } from '../../src/storage/database/storage-error.ts';

/** Three slots to apply one after another. */
function changesOf(store: State): (() => void)[] {
  return [
    () => store.apply({ slot: 1, timeMs: 10, ballot, revisions: [put('a', '1', 1)] }),
    () => store.apply({ slot: 2, timeMs: 11, revisions: [put('b', '2', 2), put('a', '3', 3)] }),
    () => {
      const revisions = [{ revision: 4, writes: [{ key: 'a', item: undefined }] }];
      store.apply({ slot: 3, timeMs: 12, revisions });
    },
  ];
}

export function testStateStore(makeDisk: () => Disk): void {
  describe('the state', () => {
    let disk: Disk;
    let database: Database;

    beforeEach(async () => {
      disk = makeDisk();
      database = await disk.open();
    });
    afterEach(() => disk.close());

    it('is empty at first', async () => {
      const store = await openState(database, IDENTITY);
      expect(store.item('k')).toBeUndefined();
      expect([store.appliedUpTo, store.durablyApplied, store.revision]).toEqual([0, 0, 0]);
      expect(await keys(store, '')).toEqual([]);
    });

    it('can be read before, during and after a flush, and after a restart', async () => {
      const store = await openState(database, IDENTITY);
      store.apply({
        slot: 1,
        timeMs: 10,
        ballot,
        revisions: [put('a', '1', 1), put('b', '2', 2)],
      });
      const check = async (opened = store): Promise<void> => {
        expect(textOf(opened.item('a')?.value)).toBe('1');
        expect(opened.item('b')).toMatchObject({ revision: 2, contentType: 'text/plain' });
        expect(opened.item('c')).toBeUndefined();
        expect(await keys(opened, '')).toEqual(['a', 'b']);
      };
      await check();
      const flushed = flush(store);
      expect([store.flushing, store.durablyApplied]).toEqual([true, 0]);
      await check();
      await flushed;
      expect([store.flushing, store.durablyApplied]).toEqual([false, 1]);
      await check();
      const again = await openState(database, IDENTITY);
      await check(again);
      expect([again.appliedUpTo, again.revision, again.timeMs, again.ballot]).toEqual([
        1,
        2,
        10,
        ballot,
      ]);
    });

    it('has a hash that depends only on its content, whatever was flushed, read or restarted', async () => {
      const plain = await openState(database, IDENTITY);
      const empty = plain.hash;
      const hashes = changesOf(plain).map((change) => {
        change();
        return plain.hash;
      });
      expect(new Set([...hashes, empty]).size).toBe(4);
      const other = makeDisk();
      try {
        const opened = await other.open();
        for (let slot = 1; slot <= 3; slot += 1) {
          const store = await openState(opened, IDENTITY);
          expect(store.hash).toBe(hashes[slot - 2] ?? empty);
          changesOf(store)[slot - 1]?.();
          expect(store.hash).toBe(hashes[slot - 1]);
          await flush(store);
          expect(store.hash).toBe(hashes[slot - 1]);
        }
      } finally {
        await other.close();
      }
    });

    it('has a different hash if times or ballots differ', async () => {
      const store = await openState(database, IDENTITY);
      store.apply({ slot: 1, timeMs: 10, revisions: [] });
      const before = store.hash;
      store.apply({ slot: 2, timeMs: 10, revisions: [] });
      expect(store.hash).toBe(before);
      store.apply({ slot: 3, timeMs: 11, revisions: [] });
      const later = store.hash;
      store.apply({ slot: 4, timeMs: 11, ballot, revisions: [] });
      expect(new Set([before, later, store.hash]).size).toBe(3);
    });

    it('contains a prefix of the applied slots after a power failure, including everything flushed', async () => {
      for (let seed = 1; seed <= 6; seed += 1) {
        const random = seededRandom(seed);
        const disk = makeDisk();
        try {
          const store = await openState(await disk.open(), IDENTITY);
          const slots = 30 + Math.floor(random() * 30);
          for (let slot = 1; slot <= slots; slot += 1) {
            const pad = 'x'.repeat(Math.floor(random() * 5000));
            const writes = [put(`k${slot % 5}`, `${slot} ${pad}`, slot)];
            store.apply({ slot, timeMs: slot, revisions: writes });
            if (slot % 4 === 0) await flush(store);
          }
          const durable = store.durablyApplied;
          store.flush(() => {});
          const again = await openState(await disk.loseAndOpen(random), IDENTITY);
          expect(again.appliedUpTo).toBeGreaterThanOrEqual(durable);
          expect(again.revision).toBe(again.appliedUpTo);
          for (let k = 0; k < 5; k += 1) {
            let last = again.revision;
            while (last % 5 !== k) last -= 1;
            const value = textOf(again.item(`k${k}`)?.value);
            expect(value?.split(' ')[0], `seed ${seed}`).toBe(String(last));
          }
        } finally {
          await disk.close();
        }
      }
    });

    it('does not open if it belongs to another replica, or without its manifest', async () => {
      const store = await openState(database, IDENTITY);
      store.apply({ slot: 1, timeMs: 1, revisions: [put('a', 'one', 1)] });
      await flush(store);
      const other = openState(database, { ...IDENTITY, replicaId: 2 });
      await expect(other).rejects.toThrow('it belongs to replica 1');
      // Nothing is damaged, so the state is not thrown away and the log beside it is not in doubt.
      await expect(other).rejects.not.toBeInstanceOf(DamagedRecordError);
      await write(database, [{ key: MANIFEST_KEY }]);
      await expect(openState(database, IDENTITY)).rejects.toThrow('though there are segments');
    });

    it('returns pages of keys with any bytes in order, at a fixed revision', async () => {
      const store = await openState(database, IDENTITY);
      const order = ['\0', '\0\0', '\0\x01', '\0\xff', '\x01', 'a', 'a\0', 'a\0b', 'ab', '\xff'];
      const revisions = order.map((key, i) => put(key, `v${i}`, i + 1));
      store.apply({ slot: 1, timeMs: 1, revisions });
      await flush(store);
      const old = store.item('a');
      const item = old && { ...old, value: Buffer.from('new'), revision: 11, version: 2 };
      const changed = { revision: 11, writes: [{ key: 'a', item }] };
      store.apply({ slot: 2, timeMs: 2, revisions: [changed, put('b', 'new', 12)] });
      const found: string[] = [];
      let start: string | undefined = '';
      while (start !== undefined) {
        const read = await page(store, {
          start,
          end: undefined,
          revision: 10,
          limit: 3,
          maxBytes: 1000,
        });
        if (read.type !== 'page') throw new Error(read.type);
        expect(read.entries.length).toBeLessThanOrEqual(3);
        for (const { key, item } of read.entries) {
          expect(textOf(item.value)).toBe(`v${order.indexOf(key)}`);
          found.push(key);
        }
        start = read.next;
      }
      expect(found).toEqual(order);
      expect(await keys(store, 'a')).toEqual(['a', 'a\0', 'a\0b', 'ab']);
      expect(await keys(store, '\xff')).toEqual(['\xff']);
      expect(await keys(store, '', 2)).toEqual(['\0', '\0\0']);
    });
  });
}
