/** A state is sent completely, however much is written meanwhile. */
import { expect, test } from 'vitest';
import { DEFAULT_REPLICA_LIMITS } from '../../src/replica/limits.ts';
import { SnapshotSender } from '../../src/host/snapshots/snapshot-sender.ts';
import { VirtualTime } from '../harness/simulator/time/virtual-time.ts';
import { MemoryDatabase } from '../harness/memory-storage/memory-database.ts';
import type { SnapshotResponse } from '../../src/transport/network.ts';
import { flush, openState } from '../storage/calls.ts';
import { IDENTITY, put } from '../storage/records.ts';

test('a receiver is refused if the read hangs, however short `idleMs` is', async () => {
  const time = new VirtualTime();
  const database = new MemoryDatabase();
  const store = await openState(database, IDENTITY, {});
  store.apply({ slot: 1, timeMs: 1, revisions: [put('a', 'x', 1)] });
  await flush(store);
  database.defer = () => undefined;
  const sender = new SnapshotSender({
    openView: (watchScan) => store.openView(watchScan),
    watchDisk: () => () => undefined,
    clock: time,
    limits: { ...DEFAULT_REPLICA_LIMITS.snapshots, idleMs: 100 },
    drawId: () => '7'.repeat(32),
    onSent: () => undefined,
    onSending: () => undefined,
    onFatal: (error) => expect.fail(error.message),
  });
  const answers: (SnapshotResponse | undefined)[] = [];
  const request = { epoch: 1, above: 0, id: '', index: 0, after: new Uint8Array(0), maxBytes: 9 };
  sender.serve(2, request, (answer) => answers.push(answer));
  // The caller stops ticking once nothing is being sent.
  while (answers.length === 0 && sender.hasOpenSnapshots && time.nowMs() < 10_000) {
    time.after(100, () => sender.tick());
    time.step();
  }
  expect(answers).toEqual([undefined]);
});

/** A sender whose first chunk takes `readMs`, on a disk that is slow but does not hang. */
async function slowSender(readMs: number) {
  const time = new VirtualTime();
  const store = await openState(new MemoryDatabase(), IDENTITY, {});
  store.apply({ slot: 1, timeMs: 1, revisions: [put('a', 'x', 1)] });
  await flush(store);
  let views = 0;
  const sender = new SnapshotSender({
    openView: (watchScan) => {
      const view = store.openView(watchScan);
      if (view === undefined) throw new Error('there is no state');
      const read = view.read.bind(view);
      views += 1;
      view.read = (after, maxBytes, done) => {
        for (let ms = 1_000; ms < readMs; ms += 1_000) time.after(ms, () => watchScan()());
        read(after, maxBytes, (...result) => time.after(readMs, () => done(...result)));
      };
      return view;
    },
    watchDisk: () => () => undefined,
    clock: time,
    limits: DEFAULT_REPLICA_LIMITS.snapshots,
    drawId: () => `${views}`.repeat(32),
    onSent: () => undefined,
    onSending: () => undefined,
    onFatal: (error) => expect.fail(error.message),
  });
  /** Requests a first chunk, and returns what has come when `waitMs` are over. */
  const ask = async (waitMs: number, above = 0): Promise<SnapshotResponse | undefined> => {
    const answers: (SnapshotResponse | undefined)[] = [];
    const request = { epoch: 1, above, id: '', index: 0, after: new Uint8Array(0), maxBytes: 999 };
    sender.serve(2, request, (answer) => answers.push(answer));
    for (const endMs = time.nowMs() + waitMs; time.nowMs() < endMs; time.step()) {
      await new Promise((done) => setImmediate(done));
      time.after(100, () => sender.tick());
    }
    return answers[0];
  };
  return { ask };
}

const chunkOfView = (view: number) => ({ type: 'snapshotChunk', id: `${view}`.repeat(32) });

test('a slow first chunk is not read again after the receiver times out', async () => {
  const { ask } = await slowSender(25_000);
  expect([await ask(10_000), await ask(10_000)]).toEqual([undefined, undefined]);
  expect(await ask(10_000)).toMatchObject(chunkOfView(1));
});

test('a late first chunk is repeated once, in case its receiver had given up', async () => {
  const { ask } = await slowSender(11_000);
  await ask(12_000);
  expect(await ask(200)).toMatchObject(chunkOfView(1));
  expect(await ask(12_000)).toMatchObject(chunkOfView(2));
});

test('a first chunk is not repeated if it came in time, or if the receiver needs a later state', async () => {
  const quick = await slowSender(100);
  await quick.ask(1_000);
  expect(await quick.ask(1_000)).toMatchObject(chunkOfView(2));
  const slow = await slowSender(11_000);
  await slow.ask(12_000);
  expect(await slow.ask(200, 1)).toEqual({ type: 'snapshotBehind', appliedUpTo: 1 });
});
