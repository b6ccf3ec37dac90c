/** Catching up over real connections: read-ahead and its bound, and timeouts on silence. */
import { Buffer } from 'node:buffer';
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { Links } from '../../src/dev/links/links.ts';
import { encodeRecords } from '../../src/storage/state/snapshot-chunk.ts';
import {
  DEFAULT_LIMITS,
  MAX_READ_AHEAD_BYTES,
  type TransportLimits,
} from '../../src/transport/limits.ts';
import { encodeFetch } from '../../src/transport/messages/chosen-messages.ts';
import type { OnProgress, SnapshotResponse } from '../../src/transport/network.ts';
import { CHOSEN_STREAM_PATH, STREAM_TYPE } from '../../src/transport/routes.ts';
import { SYSTEM_TIMERS, type Timers } from '../../src/transport/timers.ts';
import { until } from '../support/until.ts';
import { accept, heartbeat, membershipOf, openCluster, Station } from './network-kit.ts';
import { challenged, chunk, RawClient, RawServer, signerOf } from './raw-peer.ts';

const SLOTS = 100;
const SLOT_BYTES = 192 * 1024;
const FRAME_BYTES = (SLOT_BYTES * 4) / 3;
const { fetchMs } = DEFAULT_LIMITS;

/** The test decides when time passes for the fetches. Other timers are real. */
class FetchTimers implements Timers {
  readonly #waiting = new Map<{ leftMs: number }, () => void>();

  after(delayMs: number, action: () => void): () => void {
    if (delayMs !== fetchMs) return SYSTEM_TIMERS.after(delayMs, action);
    const timer = { leftMs: delayMs };
    this.#waiting.set(timer, action);
    return () => void this.#waiting.delete(timer);
  }

  pass(ms: number): void {
    for (const [timer, action] of new Map(this.#waiting)) {
      timer.leftMs -= ms;
      if (timer.leftMs <= 0 && this.#waiting.delete(timer)) action();
    }
  }
}

/** Passes bytes on as far as they are allowed. */
class Valve {
  #allowed = Infinity;
  readonly #held: { readonly to: Socket; bytes: Buffer }[] = [];

  join(from: Socket, to: Socket): void {
    from.on('data', (bytes: Buffer) => {
      this.#held.push({ to, bytes });
      this.allow(this.#allowed);
    });
  }

  allow(bytes: number): void {
    this.#allowed = bytes;
    for (let [next] = this.#held; next !== undefined && this.#allowed > 0; [next] = this.#held) {
      const part = next.bytes.subarray(0, this.#allowed);
      next.to.write(part);
      this.#allowed -= part.length;
      next.bytes = next.bytes.subarray(part.length);
      if (next.bytes.length === 0) this.#held.shift();
    }
  }
}

/** Replica 1 reaches replica 2 through valves: for the responses to fetches, and for its stream. */
async function pair(limits: Partial<TransportLimits> = {}) {
  const timers = new FetchTimers();
  const [one, two] = [new Station(1), new Station(2)];
  await one.open({ limits, timers });
  await two.open({ limits });
  const [responses, stream] = [new Valve(), new Valve()];
  const fetches: Socket[] = [];
  const proxy = new RawServer((near) => {
    near.once('data', (head: Buffer) => {
      const far = connect(two.network.port, '127.0.0.1').on('error', () => {});
      near.on('close', () => far.destroy());
      far.write(head);
      const isFetch = /^POST \S+(chosen|snapshot)/.test(head.toString());
      if (isFetch) fetches.push(near);
      (isFetch ? responses : new Valve()).join(far, near);
      (isFetch ? new Valve() : stream).join(near, far);
    });
  });
  const route = (url: string): void => {
    const membership = membershipOf(
      new Map([
        [1, one.url],
        [2, url],
      ]),
    );
    for (const { network } of [one, two]) network.setMembership(membership);
  };
  route(await proxy.listen());
  onTestFinished(async () => {
    await Promise.all([one.network.close(), two.network.close(), proxy.close()]);
  });
  await until(() => one.network.isLinked(2));
  const served: number[] = [];
  const command = { type: 'batch', timeMs: 1, bytes: Buffer.alloc(SLOT_BYTES) } as const;
  two.serveChosen = ({ from }, done) => {
    served.push(from);
    const proposal = { epoch: 1, slot: from, ballot: { round: 1, leader: 2 }, command };
    done({ type: 'chosenSlots', chosenUpTo: SLOTS, proposals: [proposal] });
  };
  /** Resolves to the slot that has arrived. */
  const fetch = (from: number, onProgress?: OnProgress) =>
    new Promise<number | undefined>((resolve) => {
      one.network.fetchChosen(
        2,
        { epoch: 1, from, maxBytes: 1 },
        (response) =>
          resolve(response?.type === 'chosenSlots' ? response.proposals[0]?.slot : undefined),
        onProgress,
      );
    });
  return { fetch, fetches, one, responses, route, served, stream, timers, two };
}

test('slots come over one connection, each once, and a bounded way ahead of the replica', async () => {
  const { fetch, fetches, served } = await pair();
  let mostAhead = 0;
  for (let slot = 1; slot <= SLOTS; slot += 1) {
    expect(await fetch(slot)).toBe(slot);
    // The sender could run far ahead meanwhile.
    for (let turn = 0; turn < 10; turn += 1) await new Promise((done) => setImmediate(done));
    mostAhead = Math.max(mostAhead, served.length - slot);
  }
  expect(mostAhead).toBeGreaterThan(1);
  expect(mostAhead).toBeLessThanOrEqual(MAX_READ_AHEAD_BYTES / FRAME_BYTES);
  expect([served.length, fetches.length]).toEqual([SLOTS, 1]);
  await until(() => fetches.every(({ closed }) => closed));
});

test('a stream is closed when other slots are wanted, or none for a long time', async () => {
  const { fetch, fetches, served, timers } = await pair();
  expect([await fetch(1), await fetch(7)]).toEqual([1, 7]);
  await until(() => fetches[0]?.closed === true);
  timers.pass(fetchMs);
  await until(() => fetches[1]?.closed === true);
  expect(await fetch(8)).toBe(8);
  expect(served).toEqual([1, 7, 8]);
});

test('each chunk of a streamed snapshot continues after the last key of the one before', async () => {
  const { fetches, one, two } = await pair();
  const id = 'a'.repeat(32);
  const asked: unknown[] = [];
  two.serveSnapshot = (_from, { after, index }, done) => {
    asked.push([...after]);
    const records = encodeRecords([0, 1].map((at) => [Buffer.of(index, at), Buffer.of(9)]));
    const totals = index === 2 ? { records: 6, bytes: 18 } : undefined;
    done({ type: 'snapshotChunk', id, slot: 5, index, records, digest: id.slice(16), totals });
  };
  for (const index of [0, 1, 2]) {
    const place =
      index === 0 ? { id: '', after: Buffer.of() } : { id, after: Buffer.of(index - 1, 1) };
    const request = { epoch: 1, above: 0, index, maxBytes: 9, ...place };
    const response = await new Promise((done) => one.network.fetchSnapshot(2, request, done));
    expect(response).toMatchObject({ index });
  }
  expect(asked).toEqual([[], [0, 1], [1, 1]]);
  expect(fetches).toHaveLength(1);
});

const recordsOf = (index: number) =>
  encodeRecords([[Buffer.of(index), Buffer.alloc(SLOT_BYTES + index, index)]]);

test('a streamed snapshot reuses its memory, but not before the next chunk is asked for', async () => {
  const { one, two } = await pair();
  const [id, chunks] = ['a'.repeat(32), 200];
  two.serveSnapshot = (_from, { index }, done) => {
    const totals = index === chunks - 1 ? { records: chunks, bytes: 1 } : undefined;
    const records = recordsOf(index);
    done({ type: 'snapshotChunk', id, slot: 5, index, records, digest: id.slice(16), totals });
  };
  const memory = new Set<ArrayBufferLike>();
  for (let index = 0; index < chunks; index += 1) {
    const place =
      index === 0 ? { id: '', after: Buffer.of() } : { id, after: Buffer.of(index - 1) };
    const request = { epoch: 1, above: 0, index, maxBytes: 2 * SLOT_BYTES, ...place };
    const response = await new Promise<SnapshotResponse | undefined>((done) =>
      one.network.fetchSnapshot(2, request, done),
    );
    if (response?.type !== 'snapshotChunk') throw new Error(`chunk ${index} did not arrive`);
    // Later chunks arrive meanwhile.
    await sleep(1);
    expect(Buffer.compare(response.records, recordsOf(index))).toBe(0);
    memory.add(response.records.buffer);
  }
  expect(memory.size).toBeLessThanOrEqual(MAX_READ_AHEAD_BYTES / FRAME_BYTES + 2);
});

test('a fetch ends on silence and not on duration', async () => {
  const { fetch, responses, timers } = await pair();
  let pieces = 0;
  const onProgress = (): boolean => (pieces += 1) > 0;
  const trickle = async (thenMs: number): Promise<void> => {
    const before = pieces;
    responses.allow(1_000);
    await until(() => pieces > before);
    timers.pass(thenMs);
  };
  const slow = fetch(1, onProgress);
  for (let step = 0; step < 5; step += 1) await trickle(fetchMs - 1);
  responses.allow(Infinity);
  expect(await slow).toBe(1);
  const silent = fetch(2, onProgress);
  await trickle(fetchMs);
  expect(await silent).toBeUndefined();
});

test('a response that is not wanted leaves the link', async () => {
  const { fetch, fetches, responses } = await pair();
  responses.allow(1_000);
  const aborted = fetch(1, () => false);
  await until(() => fetches[0]?.closed === true);
  expect(await Promise.race([aborted, Promise.resolve('no call')])).toBe('no call');
});

test('an accept is not repeated while its first copy is crossing the link, but afterwards', async () => {
  const { one, stream, two } = await pair();
  await until(() => one.network.isLinked(2));
  const message = accept(1, Buffer.alloc(1_500));
  stream.allow(1_000);
  one.network.send(2, message);
  await until(() => two.network.isReceiving(1));
  // A message that is passed to the link is encoded, which reads its command.
  const isRepeated = (): boolean => {
    let isRead = false;
    const get = (target: object, name: string): unknown => {
      isRead ||= name === 'command';
      return Reflect.get(target, name);
    };
    expect(one.network.send(2, new Proxy<typeof message>(message, { get }))).toBe(true);
    return isRead;
  };
  await until(() => !isRepeated());
  const news = [accept(2, Buffer.of(1)), heartbeat(1)];
  for (const next of news) one.network.send(2, next);
  stream.allow(Infinity);
  await until(() => two.messages.some((it) => it.type === 'accept' && it.slot === 2));
  await until(isRepeated);
});

test('the links of a local cluster relay a stream, and show that a slow frame is moving', async () => {
  const { fetch, one, route, two } = await pair();
  const links = await Links.open({
    host: '127.0.0.1',
    targets: [one, two].map(({ id, network }) => ({ id, host: '127.0.0.1', port: network.port })),
  });
  onTestFinished(() => links.close());
  route(`http://127.0.0.1:${links.portTo(2)}`);
  // This stream runs to its end, or a frame that it reads ahead could occupy the slow link.
  for (const slot of [SLOTS - 2, SLOTS - 1, SLOTS]) expect(await fetch(slot)).toBe(slot);
  links.setRules(2, 1, { bytesPerSecond: 10_000 });
  let pieces = 0;
  const slow = fetch(SLOTS, () => (pieces += 1) > 0);
  await until(() => pieces > 1);
  links.heal();
  expect(await slow).toBe(SLOTS);
});

test.each([
  ['a credit that is not a number', '-1\n', 400],
  ['a line that is too long', '1'.repeat(70_000), 413],
])('%s is refused', async (_name, line, status) => {
  const cluster = await openCluster(2);
  onTestFinished(() => cluster.close());
  const signer = await challenged(signerOf(2, cluster.membership), cluster.station(1));
  const client = new RawClient(cluster.station(1).network.port);
  const body = Buffer.from(encodeFetch('9'.repeat(32), { epoch: 1, from: 1, maxBytes: 1 }));
  client.write(
    `POST ${CHOSEN_STREAM_PATH} HTTP/1.1\r\nHost: peer\r\nContent-Type: ${STREAM_TYPE}\r\nTransfer-Encoding: chunked\r\n\r\n`,
  );
  client.write(chunk(signer.signBody(1, 'fetchChosen', body)));
  client.write(chunk(line));
  await client.closed;
  expect(client.status).toBe(status);
});

test('proposals that wait for a slow peer are not overwritten by later ones', async () => {
  const { one, route, two } = await pair({ silentPeriods: Infinity });
  const sockets: Socket[] = [];
  const proxy = new RawServer((near) => {
    const far = connect(two.network.port, '127.0.0.1').on('error', () => {});
    near.on('data', (bytes: Buffer) => far.write(bytes)).on('close', () => far.destroy());
    far.pipe(near);
    sockets.push(near);
  });
  onTestFinished(() => proxy.close());
  route(await proxy.listen());
  await until(() => one.network.isLinked(2));
  // The proposals fill the kernel's buffers, then the socket's, and then the queue.
  for (const socket of sockets) socket.pause();
  for (let slot = 1; slot <= 20; slot += 1) {
    expect(one.network.send(2, accept(slot, Buffer.alloc(400_000, slot)))).toBe(true);
    await new Promise((done) => setImmediate(done));
  }
  for (const socket of sockets) socket.resume();
  await until(() => two.heard.length + (two.network.refusals.badMac ?? 0) === 20);
  expect(two.heard.length).toBe(20);
});
