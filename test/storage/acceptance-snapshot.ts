/**
 * Requirements for snapshots on every database: sent in chunks, staged, and installed as a whole.
 */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { COMPACTION_KEY } from '../../src/kv/revisions.ts';
import type { Database, Entry } from '../../src/storage/database/database.ts';
import {
  bytesOf,
  encodeRecords,
  firstDigest,
  nextDigest,
  type SnapshotChunk,
} from '../../src/storage/state/snapshot-chunk.ts';
import type { RevisionWrites, State } from '../../src/storage/state/state.ts';
import {
  META_KEY,
  parseMeta,
  type StateIdentity,
  writeMeta,
} from '../../src/storage/state/state-meta.ts';
import { type Added, Staging } from '../../src/storage/state/snapshot-staging.ts';
import { StagingLock } from '../../src/storage/state/staging-lock.ts';
import type { StatePart, StateView } from '../../src/storage/state/state-view.ts';
import { DamagedStateError } from '../../src/storage/database/storage-error.ts';
import { flush, openState, page } from './calls.ts';
import type { Disk } from './disks.ts';
import { bytes, IDENTITY } from './records.ts';
import { engineStatus, flipIn } from './state-kinds.ts';

const RECEIVER = { ...IDENTITY, replicaId: 2, incarnation: '2'.repeat(32) };
const ID = '7'.repeat(32);
const ITEMS = 30;
/** Writes each key once or twice. */
const KEYS = 17;
const HISTORY_MS = 1_000;

function valueOf(slot: number): string {
  return `${slot}`.padEnd(60, '.');
}

export function testSnapshot(makeDisk: () => Disk): void {
  describe('a snapshot', () => {
    let disks: Disk[];
    let source: Database;
    let sender: State;
    let target: Database;
    let staging: Staging;

    const put = (key: string, value: string, revision: number): RevisionWrites => {
      const { createRevision = revision, version = 0 } = sender.item(key) ?? {};
      const item = { value: bytes(value), contentType: '', revision };
      return {
        revision,
        writes: [{ key, item: { ...item, createRevision, version: version + 1 } }],
      };
    };

    const open = (): Promise<Database> => {
      const disk = makeDisk();
      disks.push(disk);
      return disk.open();
    };

    beforeEach(async () => {
      disks = [];
      source = await open();
      sender = await openState(source, IDENTITY, { historyMs: HISTORY_MS });
      for (let slot = 1; slot <= ITEMS; slot += 1) {
        sender.apply({
          slot,
          timeMs: slot,
          revisions: [put(`k${slot % KEYS}`, valueOf(slot), slot)],
        });
        await flush(sender);
      }
      target = await open();
      staging = openStaging(target, RECEIVER);
      staging.begin({ from: 1, id: ID, slot: ITEMS });
    });
    afterEach(() => Promise.all(disks.map((disk) => disk.close())));

    it('contains the state at one slot, whatever is written while it is sent', async () => {
      const view = viewOf(sender);
      sender.apply({ slot: ITEMS + 1, timeMs: 99, revisions: [put('k1', 'later', ITEMS + 1)] });
      await flush(sender);
      expect(view.slot).toBe(ITEMS);
      const chunks = await chunksOf(view, 100);
      expect(chunks.length).toBeGreaterThan(10);
      expect(await addAll(staging, chunks)).toBe('complete');
      expect(await finish(staging)).toBe(true);
      const installed = await openState(target, RECEIVER);
      expect(installed).toMatchObject({ appliedUpTo: ITEMS, base: ITEMS, revision: ITEMS });
      for (let revision = 0; revision <= ITEMS; revision += 1) {
        expect(await valuesOf(installed, revision)).toEqual(await valuesOf(sender, revision));
      }
      view.close();
    });

    it('has the same history as its sender', async () => {
      for (let slot = ITEMS + 1; slot <= ITEMS + 3; slot += 1) {
        sender.apply({ slot, timeMs: HISTORY_MS + slot - 20, revisions: [put('k1', 'x', slot)] });
        await flush(sender);
      }
      const { oldestRevision } = sender;
      expect(oldestRevision).toBeGreaterThan(1);
      expect(oldestRevision).toBeLessThan(ITEMS);
      const view = viewOf(sender);
      staging.begin({ from: 1, id: ID, slot: view.slot });
      expect(await addAll(staging, await chunksOf(view, 1_000_000))).toBe('complete');
      view.close();
      expect(await finish(staging)).toBe(true);
      const installed = await openState(target, RECEIVER);
      for (let revision = oldestRevision; revision <= ITEMS + 3; revision += 1) {
        expect(await valuesOf(installed, revision)).toEqual(await valuesOf(sender, revision));
      }
      const older = {
        start: '',
        end: undefined,
        revision: oldestRevision - 1,
        limit: 1,
        maxBytes: 1,
      };
      expect(await page(installed, older)).toEqual({ type: 'compacted', oldestRevision });
    });

    it('that is closed during a read completes the read before it releases the history', async () => {
      const view = viewOf(sender);
      let slot = ITEMS;
      const writeLater = (): Promise<void> => {
        slot += 1;
        const revisions = [put(`k${slot % KEYS}`, valueOf(slot), slot)];
        sender.apply({ slot, timeMs: HISTORY_MS * slot, revisions });
        return flush(sender);
      };
      for (let left = 2 * KEYS; left > 0; left -= 1) await writeLater();
      const reading = read(view, undefined, 1_000_000);
      view.close();
      await Promise.all([reading, writeLater()]);
      expect((await reading).entries).toHaveLength(ITEMS + 3);
      await writeLater();
      await writeLater();
      expect(sender.oldestRevision).toBeGreaterThan(ITEMS);
    });

    it('returns nothing after its last record', async () => {
      const view = viewOf(sender);
      expect(await read(view, META_KEY, 100)).toEqual({ entries: [], more: false });
      view.close();
    });

    it('keeps its history only as long as it is open', async () => {
      const before = await valuesOf(sender, ITEMS);
      const view = viewOf(sender);
      for (let slot = ITEMS + 1; slot <= ITEMS + 2 * KEYS; slot += 1) {
        const timeMs = HISTORY_MS * slot;
        sender.apply({ slot, timeMs, revisions: [put(`k${slot % KEYS}`, valueOf(slot), slot)] });
        await flush(sender);
      }
      expect(sender.oldestRevision).toBe(0);
      expect(await valuesOf(sender, ITEMS)).toEqual(before);
      expect(await addAll(staging, await chunksOf(view, 100))).toBe('complete');
      expect(await finish(staging)).toBe(true);
      expect(await valuesOf(await openState(target, RECEIVER), ITEMS)).toEqual(before);
      view.close();
      view.close();
      for (let slot = ITEMS + 2 * KEYS + 1; slot <= ITEMS + 2 * KEYS + 2; slot += 1) {
        sender.apply({ slot, timeMs: HISTORY_MS * slot, revisions: [] });
        await flush(sender);
      }
      expect(sender.oldestRevision).toBeGreaterThan(ITEMS);
    });

    it('is not a state before it is finished, nor the state of another replica afterwards', async () => {
      const chunks = await chunksOf(viewOf(sender), 500);
      expect(await addAll(staging, chunks.slice(0, -1))).toBe('more');
      expect(engineStatus(target)).toBe('importing');
      await addAll(staging, chunks.slice(-1));
      expect(engineStatus(target)).toBe('importing');
      await finish(staging);
      await expect(openState(target, IDENTITY)).rejects.toThrow('it belongs to replica 2');
    });

    it('continues after a restart where it stopped, and fetches the last chunk again', async () => {
      const chunks = await chunksOf(viewOf(sender), 300);
      await addAll(staging, chunks.slice(0, 2));
      const again = openStaging(target, RECEIVER);
      expect(again.progress).toEqual(staging.progress);
      expect(await addAll(again, chunks.slice(2))).toBe('complete');
      const third = openStaging(target, RECEIVER);
      expect(third.progress.chunks).toBe(chunks.length - 1);
      expect(await addAll(third, chunks.slice(-1))).toBe('complete');
      expect(await finish(third)).toBe(true);
      expect((await openState(target, RECEIVER)).appliedUpTo).toBe(ITEMS);
    });

    it('is refused if any byte differs', async () => {
      const chunks = await chunksOf(viewOf(sender), 300);
      for (const chunk of chunks.slice(0, 2)) {
        for (let at = 0; at < chunk.records.length; at += 1) {
          const records = chunk.records.map((byte, index) => (index === at ? byte ^ 1 : byte));
          expect(await addAll(staging, [{ ...chunk, records }])).toBe('refused');
        }
        expect(await addAll(staging, [chunk])).toBe('more');
      }
      expect(await addAll(staging, chunks.slice(2))).toBe('complete');
      expect(await finish(staging)).toBe(true);
    });

    it('cannot be continued by another replica', async () => {
      await addAll(staging, (await chunksOf(viewOf(sender), 300)).slice(0, 2));
      expect(openStaging(target, IDENTITY).progress.slot).toBe(0);
    });

    it.each<[string, (chunks: SnapshotChunk[]) => SnapshotChunk[]]>([
      ['out of order', ([a, b, c, ...rest]) => compact([a, c, b, ...rest])],
      ['twice', ([a, b, ...rest]) => compact([a, a, b, ...rest])],
      ['not all', ([a, , ...rest]) => compact([a, ...rest])],
      [
        'with a digest of its own',
        ([a, b, ...rest]) => {
          const forged = b === undefined ? b : { ...b, digest: 'f'.repeat(64) };
          return compact([a, forged, ...rest]);
        },
      ],
      [
        'with totals that are wrong',
        (chunks) =>
          withLast(chunks, (chunk) => ({
            ...chunk,
            totals: { records: 1, bytes: 1 },
          })),
      ],
    ])('whose chunks arrive %s is refused', async (_, damage) => {
      const chunks = damage([...(await chunksOf(viewOf(sender), 300))]);
      expect(await addAll(staging, chunks)).toBe('refused');
    });

    it('with a damaged record is refused even if its digest is correct', async () => {
      const { entries } = await read(viewOf(sender), undefined, 1_000_000);
      const chunk = chunkOf(entries.map((entry, index) => (index === 9 ? flipped(entry) : entry)));
      expect(await addAll(openBegun(target), [chunk])).toBe('refused');
    });

    it('whose items do not add up to the sum in its meta record is not installed', async () => {
      const { entries } = await read(viewOf(sender), undefined, 1_000_000);
      const { identity, meta } = parseMeta(entries.at(-1)?.[1] ?? new Uint8Array());
      const contentSum = '1'.repeat(meta.contentSum.length);
      const { key, value = new Uint8Array() } = writeMeta(identity, { ...meta, contentSum });
      expect(await addAll(staging, [chunkOf([...entries.slice(0, -1), [key, value]])])).toBe(
        'complete',
      );
      expect(await finish(staging)).toBe(false);
    });

    it('keeps the next transfer waiting until its chunk is durable', async () => {
      const lock = new StagingLock();
      const first = new Staging(target, { identity: RECEIVER, lock });
      first.begin({ from: 1, id: ID, slot: ITEMS });
      const adding = addAll(first, (await chunksOf(viewOf(sender), 300)).slice(0, 1));
      const next = new Promise<Staging>((resolve) => {
        lock.whenFree(() => resolve(openStaging(target, RECEIVER)));
      });
      expect((await next).progress.chunks).toBe(1);
      await adding;
    });

    it('is not sent with a damaged record', async () => {
      await flipIn(source, valueOf(3));
      const view = viewOf(sender);
      await expect(read(view, undefined, 1_000_000)).rejects.toThrow(DamagedStateError);
    });

    it('whose record of the compaction is damaged after it arrived is not installed', async () => {
      const slot = ITEMS + 1;
      // Revision 0, followed by a string that `flipIn` can find.
      const compaction = put(COMPACTION_KEY, '\0\0\0\0\0\0\0\0compaction', slot);
      const revisions = [compaction, put('last', valueOf(slot), slot + 1)];
      sender.apply({ slot, timeMs: slot, revisions });
      await flush(sender);
      staging.begin({ from: 1, id: ID, slot });
      expect(await addAll(staging, await chunksOf(viewOf(sender), 1))).toBe('complete');
      await flipIn(target, 'compaction');
      expect(await finish(staging)).toBe(false);
    });

    it('whose file is damaged after it arrived is not installed', async () => {
      await addAll(staging, await chunksOf(viewOf(sender), 300));
      await flipIn(target, valueOf(3));
      expect(await finish(staging)).toBe(false);
    });

    it('of another cluster, or of another slot than announced, is refused', async () => {
      const chunks = await chunksOf(viewOf(sender), 1_000_000);
      const other = openStaging(target, { ...RECEIVER, clusterId: '0'.repeat(32) });
      other.begin({ from: 1, id: ID, slot: ITEMS });
      expect(await addAll(other, chunks)).toBe('refused');
      const wrong = openStaging(target, RECEIVER);
      wrong.begin({ from: 1, id: ID, slot: ITEMS - 1 });
      expect(await addAll(wrong, [rechained(chunks, ITEMS - 1)])).toBe('refused');
    });
  });
}

function openStaging(target: Database, identity: StateIdentity): Staging {
  return new Staging(target, { identity, lock: new StagingLock() });
}

function openBegun(target: Database): Staging {
  const staging = openStaging(target, RECEIVER);
  staging.begin({ from: 1, id: ID, slot: ITEMS });
  return staging;
}

function viewOf(store: State): StateView {
  const view = store.openView();
  if (view === undefined) throw new Error('there is no state');
  return view;
}

function read(view: StateView, after: Uint8Array | undefined, maxBytes: number) {
  return new Promise<StatePart>((resolve, reject) => {
    view.read(after, maxBytes, (error, part) => {
      if (error === undefined) resolve(part);
      else reject(error);
    });
  });
}

async function chunksOf(view: StateView, maxBytes: number): Promise<SnapshotChunk[]> {
  const chunks: SnapshotChunk[] = [];
  let digest = firstDigest(ID, view.slot);
  let after: Uint8Array | undefined;
  let totals = { records: 0, bytes: 0 };
  for (let more = true; more;) {
    const part = await read(view, after, maxBytes);
    ({ more } = part);
    const records = encodeRecords(part.entries);
    expect(records.equals(part.records ?? records)).toBe(true);
    digest = nextDigest(digest, records);
    after = part.entries.at(-1)?.[0];
    totals = {
      records: totals.records + part.entries.length,
      bytes: totals.bytes + bytesOf(part.entries),
    };
    chunks.push({ index: chunks.length, records, digest, totals: more ? undefined : totals });
  }
  return chunks;
}

/** The whole snapshot as one chunk. */
function chunkOf(entries: readonly Entry[], slot = ITEMS): SnapshotChunk {
  const records = encodeRecords(entries);
  const totals = { records: entries.length, bytes: bytesOf(entries) };
  return {
    index: 0,
    records,
    digest: nextDigest(firstDigest(ID, slot), records),
    totals,
  };
}

function rechained([only]: readonly SnapshotChunk[], slot: number): SnapshotChunk {
  if (only === undefined) throw new Error('no chunk');
  return { ...only, digest: nextDigest(firstDigest(ID, slot), only.records) };
}

async function addAll(staging: Staging, chunks: readonly SnapshotChunk[]): Promise<Added> {
  let added: Added = 'more';
  for (const chunk of chunks) {
    added = await new Promise<Added>((resolve, reject) => {
      staging.add(chunk, (error, result) => {
        if (error === undefined) resolve(result);
        else reject(error);
      });
    });
    if (added === 'refused') return added;
  }
  return added;
}

function finish(staging: Staging): Promise<boolean> {
  return new Promise((resolve, reject) => {
    staging.finish((error, isWhole) => {
      if (error === undefined) resolve(isWhole);
      else reject(error);
    });
  });
}

async function valuesOf(store: State, revision: number): Promise<readonly string[]> {
  const query = { start: '', end: undefined, revision, limit: 100, maxBytes: 1 << 20 };
  const answer = await page(store, query);
  if (answer.type !== 'page') throw new Error(answer.type);
  return answer.entries.map(({ key, item }) => `${key} ${Buffer.from(item.value).toString()}`);
}

function flipped([key, value]: Entry): Entry {
  return [key, value.map((byte, at) => (at === value.length - 1 ? byte ^ 1 : byte))];
}

function compact(chunks: readonly (SnapshotChunk | undefined)[]): SnapshotChunk[] {
  return chunks.filter((chunk) => chunk !== undefined);
}

function withLast(
  chunks: readonly SnapshotChunk[],
  change: (chunk: SnapshotChunk) => SnapshotChunk,
): SnapshotChunk[] {
  return chunks.map((chunk, index) => (index === chunks.length - 1 ? change(chunk) : chunk));
}
