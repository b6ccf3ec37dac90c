/** What the engine frees under pressure and on request, and how much space it takes to do so. */
import assert from 'node:assert/strict';
import { describe, expect, it, vi } from 'vitest';
import { MemoryDatabase } from '../../harness/memory-storage/memory-database.ts';
import type { Engine } from '../../../src/storage/engine/engine.ts';
import type {
  DefragmentDone,
  DiskShortage,
  HistoryCut,
} from '../../../src/storage/state/space-reclaimer.ts';
import type { Entry } from '../../../src/storage/database/database.ts';
import type { StateView } from '../../../src/storage/state/state-view.ts';
import { flush } from '../calls.ts';
import { called, open, readWhole, settle, write } from '../engine/engines.ts';

const KEYS = 400;
const TENANTS = 20;
const SEVERE: DiskShortage = { historyMs: 1_000, isSevere: true };
const TICK_MS = 200;

/** An engine with the interleaved keys of 20 tenants, on a disk whose size the test sets. */
class Volume {
  readonly cuts: HistoryCut[] = [];
  capacityBytes = Infinity;
  minFreeBytes = Infinity;
  /** The disk always counts as full. */
  readonly spareBytes = 0;
  readonly database: MemoryDatabase;
  readonly store: Engine;
  #nowMs = 0;

  static async filled(valueBytes = 5_000): Promise<Volume> {
    const database = new MemoryDatabase();
    const sizes = { segmentBytes: 20 * valueBytes, workBytes: 4 * valueBytes };
    const store = await open(database, sizes);
    for (let at = 0; at < KEYS; at += 1) write(store, { [`key/${at}`]: 'x'.repeat(valueBytes) });
    await settle(store);
    return new Volume(database, store);
  }

  constructor(database: MemoryDatabase, store: Engine) {
    this.database = database;
    this.store = store;
    store.reclaimer.watchDisk(this);
    const sync = database.files.sync.bind(database.files);
    database.files.sync = (name, done) => {
      this.minFreeBytes = Math.min(this.minFreeBytes, this.freeBytes);
      sync(name, done);
    };
  }

  get usedBytes(): number {
    return [...this.database.files.sizes.values()].reduce((sum, bytes) => sum + bytes, 0);
  }

  get freeBytes(): number {
    return this.capacityBytes - this.usedBytes;
  }

  /** In one revision. Returns a function that tells which share of the deleted bytes is free. */
  deleteTenants(count: number): () => number {
    const [{ usedBytes }, { bytes }] = [this, this.store.size];
    const doomed = [...Array(KEYS).keys()].filter((at) => at % TENANTS < count);
    write(this.store, Object.fromEntries(doomed.map((at) => [`key/${at}`, undefined])));
    return () => (usedBytes - this.usedBytes) / (bytes - this.store.size.bytes);
  }

  /** No slot is applied meanwhile, so the cluster time stands still. */
  async run(ms: number, shortage?: DiskShortage): Promise<void> {
    const { store } = this;
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs; this.#nowMs += TICK_MS) {
      const cut = store.reclaimer.tick(this.#nowMs, shortage);
      if (cut !== undefined) this.cuts.push(cut);
      if (store.hasPendingWork || store.durablyApplied < store.appliedUpTo) await flush(store);
    }
  }

  async defragment(): Promise<readonly string[]> {
    const outcomes: string[] = [];
    this.store.reclaimer.defragment((outcome) => outcomes.push(outcome));
    for (let ticks = 0; outcomes.length === 0 && ticks < 500; ticks += 1) await this.run(TICK_MS);
    return outcomes;
  }
}

describe('an open backup', () => {
  it.each<[string, (volume: Volume) => Promise<unknown>]>([
    ['a full disk', (volume) => volume.run(60_000, SEVERE)],
    [
      'a defragmentation after a compaction',
      (volume) => {
        vi.spyOn(volume.store, 'compactedRevision', 'get').mockReturnValue(volume.store.revision);
        return volume.defragment();
      },
    ],
  ])('stays whole when %s cuts the history', async (_, cut) => {
    const volume = await Volume.filled(50_000);
    const { store } = volume;
    const openView = () => store.openView(undefined, 'items') ?? assert.fail('no view');
    const expected = await keysIn(openView());
    const view = openView();
    volume.deleteTenants(TENANTS);
    await flush(store);
    await cut(volume);
    expect(await keysIn(view)).toEqual(expected);
    await cut(volume);
    expect(store.oldestRevision).toBe(KEYS + 1);
  });
});

async function keysIn(view: StateView): Promise<readonly Uint8Array[]> {
  const entries = await called<readonly Entry[]>((done) => readWhole(view, 1e6, done));
  return entries.map(([key]) => key);
}

describe('on a full disk', () => {
  it.each([1, 8, 11, 14, 20])('frees the space of %i of 20 tenants', async (count) => {
    const volume = await Volume.filled();
    volume.capacityBytes = volume.usedBytes + 300_000;
    const freedShare = volume.deleteTenants(count);
    await volume.run(60_000, SEVERE);
    expect(freedShare()).toBeGreaterThan(0.75);
    expect(volume.minFreeBytes).toBeGreaterThan(130_000);
    expect(volume.cuts).toEqual([{ cause: 'disk', oldestRevision: KEYS + 1 }]);
    expect(volume.store.hasPendingWork).toBe(false);
    expect((await open(volume.database)).hash).toBe(volume.store.hash);
  });

  it('copies only one segment while a backup pins the history', async () => {
    const volume = await Volume.filled();
    volume.capacityBytes = volume.usedBytes + 300_000;
    const view = volume.store.openView(undefined, 'items');
    const freedShare = volume.deleteTenants(11);
    await volume.run(60_000, SEVERE);
    expect(volume.minFreeBytes).toBeGreaterThan(200_000);
    expect(volume.store.hasPendingWork).toBe(false);
    view?.close();
    await volume.run(60_000, SEVERE);
    expect(freedShare()).toBeGreaterThan(0.75);
  });

  it('pauses without disk space, and resumes when there is enough', async () => {
    const volume = await Volume.filled();
    const freedShare = volume.deleteTenants(8);
    await flush(volume.store);
    volume.capacityBytes = volume.usedBytes + 1_000;
    await volume.run(10_000, SEVERE);
    expect([volume.freeBytes, volume.store.hasPendingWork]).toEqual([1_000, false]);
    expect(await volume.defragment()).toEqual(['diskFull']);
    volume.capacityBytes += 200_000;
    await volume.run(60_000, SEVERE);
    expect(freedShare()).toBeGreaterThan(0.75);
  });

  it('abandons a checkpoint that no longer fits', async () => {
    const database = new MemoryDatabase();
    const store = await open(database, { checkpointBytes: 1, workBytes: 1 });
    const volume = new Volume(database, store);
    const hasCheckpoint = (): boolean => database.files.sizes.has('1.checkpoint');
    for (let at = 0; at < 1_000; at += 1) write(store, { [`key/${at}`]: 'x' });
    volume.capacityBytes = 0;
    await volume.run(TICK_MS);
    expect(hasCheckpoint()).toBe(false);
    volume.capacityBytes = Infinity;
    await volume.run(TICK_MS);
    expect(hasCheckpoint()).toBe(true);
    volume.capacityBytes = volume.usedBytes;
    await volume.run(TICK_MS);
    expect([hasCheckpoint(), store.hasPendingWork]).toEqual([false, false]);
  });

  it('keeps a small history, and always the newest changes', async () => {
    const volume = await Volume.filled();
    await volume.run(10_000, SEVERE);
    expect(volume.store.oldestRevision).toBe(0);
    volume.deleteTenants(8);
    await volume.run(SEVERE.historyMs, SEVERE);
    expect(volume.store.oldestRevision).toBe(KEYS);
  });
});

describe('a defragmentation', () => {
  it.each([1, 8, 14])('frees %i of 20 tenants whose deletion was compacted', async (count) => {
    const volume = await Volume.filled();
    const freedShare = volume.deleteTenants(count);
    vi.spyOn(volume.store, 'compactedRevision', 'get').mockReturnValue(volume.store.revision);
    expect(await volume.defragment()).toEqual(['done']);
    expect(freedShare()).toBeGreaterThan(0.75);
    expect(volume.cuts).toEqual([]);
  });

  it('keeps history that was not compacted, however much space it takes', async () => {
    const volume = await Volume.filled(65_000);
    volume.deleteTenants(14);
    expect(await volume.defragment()).toEqual(['done']);
    await volume.run(10_000);
    expect([volume.store.oldestRevision, volume.cuts]).toEqual([0, []]);
  });

  it('tells waiting callers that the replica has stopped', async () => {
    const { reclaimer } = await open(new MemoryDatabase());
    const [gone, waiting] = [vi.fn<DefragmentDone>(), vi.fn<DefragmentDone>()];
    reclaimer.defragment(gone)();
    reclaimer.defragment(waiting);
    reclaimer.stop();
    expect([gone.mock.calls, waiting.mock.calls]).toEqual([[], [['stopped']]]);
  });
});
