/**
 * Sends the state to peers that need slots which are no longer in the log. Each peer reads one
 * consistent view of the state, and requests it chunk by chunk, so only one chunk is in memory. The
 * read rate is limited, and the loop never waits for these reads. A peer can rewind far enough to
 * resume after a lost connection or a crash.
 */
import { toError } from '../../runtime/errors.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import {
  bytesOf,
  encodeRecords,
  firstDigest,
  nextDigest,
} from '../../storage/state/snapshot-chunk.ts';
import { MAX_BUFFERED_CHUNKS } from '../../storage/state/snapshot-staging.ts';
import { MAX_READ_AHEAD_FRAMES } from '../../transport/limits.ts';
import type { PartDone, StatePart, StateView } from '../../storage/state/state-view.ts';
import type { WatchScan } from '../../storage/database/scans.ts';
import type { SnapshotResponse, SnapshotRequest } from '../../transport/network.ts';
import type { SendingFact } from '../replica-events.ts';
import type { SnapshotLimits } from '../../replica/limits.ts';
import type { Clock } from '../../runtime/clock.ts';

export interface SnapshotSenderOptions {
  /** Opens a consistent view of the state; `undefined` if there is no state yet. */
  readonly openView: (watchScan: WatchScan) => StateView | undefined;
  readonly watchDisk: WatchScan;
  /** Estimates a snapshot's size; `undefined` if it is not known. */
  readonly expectedBytes?: () => number | undefined;
  readonly clock: Clock;
  readonly limits: SnapshotLimits;
  /** Generates a snapshot id: 32 random hexadecimal digits. */
  readonly drawId: () => string;
  /** Called when a peer requests a chunk of the snapshot taken at `slot`. */
  readonly onSent: (to: ReplicaId, slot: Slot) => void;
  /** Called when a peer requests the first chunk of a snapshot, and when it gets the last. */
  readonly onSending: (fact: SendingFact, to: ReplicaId, slot: Slot) => void;
  /** Called if the state cannot be read. */
  readonly onFatal: (error: Error) => void;
}

/**
 * A scan that takes longer than this indicates a hung disk, so receivers should ask another peer.
 * For comparison, skipping millions of recently deleted keys takes a second or two.
 */
const HUNG_MS = 5_000;
/**
 * If reading a snapshot's first chunk takes this long, the chunk is kept for the receiver's retry.
 * Must be below `HUNG_MS` and the transport's `fetchMs`, either of which triggers that retry.
 */
const LATE_MS = 4_000;
/** How many chunks a transfer can rewind: twice the maximum that are sent but not yet durable. */
const KEPT_POSITIONS = 2 * (MAX_READ_AHEAD_FRAMES + MAX_BUFFERED_CHUNKS);
/** The rate limiter's burst allowance. Without it, each chunk would wait for a timer tick. */
const BURST_MS = 50;

type Done = (answer: SnapshotResponse | undefined) => void;

/** A chunk's start position in the snapshot, with running totals of the preceding chunks. */
interface Position {
  readonly index: number;
  readonly after: Uint8Array;
  readonly digest: string;
  readonly records: number;
  readonly bytes: number;
}

interface Sending {
  readonly to: ReplicaId;
  readonly id: string;
  readonly view: StateView;
  readonly expectedBytes: number | undefined;
  /** Start positions of the recent chunks and the next one, keyed by chunk number. */
  readonly positions: Map<number, Position>;
  /** The start position of the most recently read chunk. */
  last: Position;
  next: Position;
  chunk: SnapshotResponse | undefined;
  usedAtMs: number;
  /** Whether the final chunk was sent. It is kept in case the peer requests it again. */
  isDone: boolean;
  /** Whether reading the first chunk took so long that the receiver may time out and retry. */
  isFirstLate: boolean;
  waiting: { readonly request: SnapshotRequest; readonly done: Done } | undefined;
}

/** The progress of a snapshot transfer to one peer, as shown to the operator. */
export interface SnapshotProgress {
  readonly to: ReplicaId;
  readonly slot: Slot;
  readonly records: number;
  readonly bytes: number;
  readonly expectedBytes?: number;
}

const NOTHING = new Uint8Array(0);

export class SnapshotSender {
  readonly #options: SnapshotSenderOptions;
  readonly #sendings = new Map<ReplicaId, Sending>();
  #freeAtMs = Number.NEGATIVE_INFINITY;
  /**
   * When the current chunk read last made progress: it began, or one of its scans began or ended.
   * `undefined` when idle. A read can also stall between scans, queued behind hung ones.
   */
  #progressAtMs: number | undefined;
  /** The request whose chunk is being read. */
  #reader: { readonly to: ReplicaId; readonly answer: Done } | undefined;
  #isClosed = false;

  constructor(options: SnapshotSenderOptions) {
    this.#options = options;
  }

  /** The unfinished transfers. A snapshot stays open for a while after its last chunk. */
  get progress(): readonly SnapshotProgress[] {
    const unfinished = [...this.#sendings.values()].filter(({ isDone }) => !isDone);
    return unfinished.map((sending) => {
      const { next, to, view } = sending;
      const { bytes, records } = next;
      return { to, slot: view.slot, records, bytes, ...estimateOf(sending) };
    });
  }

  get hasOpenSnapshots(): boolean {
    return this.#sendings.size > 0;
  }

  /**
   * Serves a chunk when the rate limit allows, or `undefined` if too many peers are being served.
   */
  serve(from: ReplicaId, request: SnapshotRequest, done: Done): void {
    if (this.#isClosed || this.#isHung(this.#options.clock.nowMs())) return done(undefined);
    const known = this.#sendings.get(from);
    if (request.id === '') {
      if (known === undefined || !isOwed(known, request)) return this.#begin(from, request, done);
      // Reuse the open snapshot, since a new one would be just as slow to read. Resend its first
      // chunk only once: a further request may mean that the receiver rejected the data.
      known.isFirstLate = known.chunk === undefined;
      return this.#queue(known, request, done);
    }
    if (known?.id !== request.id || positionOf(known, request) === undefined) {
      return done({ type: 'snapshotGone' });
    }
    known.isFirstLate = false;
    this.#queue(known, request, done);
  }

  /** Keeps a snapshot open, and later log slots untrimmed, while the peer is downloading it. */
  keep(to: ReplicaId): void {
    const sending = this.#sendings.get(to);
    if (sending?.chunk === undefined) return;
    sending.usedAtMs = this.#options.clock.nowMs();
    this.#options.onSent(to, sending.view.slot);
  }

  /**
   * Reads requested chunks at the allowed rate, and closes snapshots that are not requested any
   * more.
   */
  tick(): void {
    const nowMs = this.#options.clock.nowMs();
    for (const [to, sending] of this.#sendings) {
      const unusedMs = nowMs - sending.usedAtMs;
      sending.isFirstLate ||= sending.chunk === undefined && unusedMs >= LATE_MS;
      const isIdle = unusedMs >= this.#options.limits.idleMs;
      const isWanted = sending.waiting !== undefined || this.#reader?.to === to;
      if (isIdle && !isWanted) this.#end(to);
    }
    if (this.#isHung(nowMs)) this.#refuseAll();
    this.#readNext(nowMs);
  }

  #isHung(nowMs: number): boolean {
    return nowMs - (this.#progressAtMs ?? nowMs) >= HUNG_MS;
  }

  /** Refuses all waiting requests, including the one whose chunk is being read. */
  #refuseAll(): void {
    this.#reader?.answer(undefined);
    for (const sending of this.#sendings.values()) {
      sending.waiting?.done(undefined);
      sending.waiting = undefined;
    }
  }

  #readNext(nowMs: number): void {
    if (this.#progressAtMs !== undefined || nowMs < this.#freeAtMs) return;
    for (const [to, sending] of this.#sendings) {
      if (sending.waiting === undefined) continue;
      // Move this receiver to the back of the queue, for round-robin order.
      this.#sendings.delete(to);
      this.#sendings.set(to, sending);
      this.#read(sending, sending.waiting);
      return;
    }
  }

  /** Closes all snapshots, and refuses pending and future chunk requests. */
  close(): void {
    this.#isClosed = true;
    for (const to of this.#sendings.keys()) this.#end(to);
  }

  /** A peer has one snapshot at a time. If it begins another one, the previous one is closed. */
  #begin(from: ReplicaId, request: SnapshotRequest, done: Done): void {
    this.#end(from);
    const { drawId, limits, onFatal, openView } = this.#options;
    this.#makeRoom();
    if (this.#sendings.size >= limits.sent) return done(undefined);
    let view: StateView | undefined;
    try {
      view = openView(() => this.#watchScan());
    } catch (error) {
      return onFatal(toError(error));
    }
    if (view === undefined || view.slot <= request.above) {
      view?.close();
      return done({ type: 'snapshotBehind', appliedUpTo: view?.slot ?? 0 });
    }
    if (view.epoch < request.epoch) {
      // The snapshot predates the epoch in which the peer joined, so the peer cannot use it.
      view.close();
      return done(undefined);
    }
    const id = drawId();
    const digest = firstDigest(id, view.slot);
    const start = { index: 0, after: NOTHING, digest, records: 0, bytes: 0 };
    const place = { positions: new Map([[0, start]]), last: start, next: start, chunk: undefined };
    const use = { usedAtMs: 0, isDone: false, isFirstLate: false, waiting: undefined };
    const expectedBytes = this.#options.expectedBytes?.();
    const sending: Sending = { to: from, id, view, expectedBytes, ...place, ...use };
    this.#sendings.set(from, sending);
    this.#options.onSending('begun', from, view.slot);
    this.#queue(sending, request, done);
  }

  /** Evicts fully sent snapshots while the limit on open snapshots is reached. */
  #makeRoom(): void {
    for (const [to, { isDone }] of this.#sendings) {
      if (this.#sendings.size < this.#options.limits.sent) return;
      if (isDone) this.#end(to);
    }
  }

  #queue(sending: Sending, request: SnapshotRequest, done: Done): void {
    this.#options.onSent(sending.to, sending.view.slot);
    sending.waiting?.done(undefined);
    sending.waiting = { request, done };
    sending.usedAtMs = this.#options.clock.nowMs();
    this.#readNext(sending.usedAtMs);
  }

  #read(sending: Sending, { request, done }: NonNullable<Sending['waiting']>): void {
    const { clock, limits, onFatal } = this.#options;
    const position = positionOf(sending, request);
    sending.waiting = undefined;
    if (position === undefined) return done({ type: 'snapshotGone' });
    const after = position.index === 0 ? undefined : position.after;
    if (position === sending.last && sending.chunk !== undefined) return done(sending.chunk);
    this.#progressAtMs = clock.nowMs();
    let isAnswered = false;
    const answer: Done = (chunk) => {
      if (!isAnswered) done(chunk);
      isAnswered = true;
    };
    this.#reader = { to: sending.to, answer };
    const maxBytes = Math.min(request.maxBytes, limits.chunkBytes);
    const onRead: PartDone = (error, part) => {
      this.#progressAtMs = undefined;
      this.#reader = undefined;
      if (this.#isClosed) return answer(undefined);
      if (error !== undefined) {
        answer(undefined);
        return onFatal(error);
      }
      // Keep the chunk even if its receiver has given up: if it asks again, the response is ready.
      sending.chunk = this.#chunk(sending, position, part);
      answer(sending.chunk);
      this.#readNext(clock.nowMs());
    };
    sending.view.read(after, maxBytes, onRead, request.allocate);
  }

  #watchScan(): () => void {
    const end = this.#options.watchDisk();
    this.#noteProgress();
    return () => {
      this.#noteProgress();
      end();
    };
  }

  #noteProgress(): void {
    if (this.#progressAtMs !== undefined) this.#progressAtMs = this.#options.clock.nowMs();
  }

  #chunk(sending: Sending, position: Position, part: StatePart): SnapshotResponse {
    const { clock, limits } = this.#options;
    const { id, view } = sending;
    const { entries, more, records = encodeRecords(entries) } = part;
    const next: Position = {
      index: position.index + 1,
      // The key is copied, because it may be part of a much larger buffer.
      after: new Uint8Array(entries.at(-1)?.[0] ?? position.after),
      digest: nextDigest(position.digest, records),
      records: position.records + entries.length,
      bytes: position.bytes + bytesOf(entries),
    };
    sending.last = position;
    sending.next = next;
    sending.positions.set(next.index, next).delete(next.index - KEPT_POSITIONS);
    if (!more && !sending.isDone) this.#options.onSending('whole', sending.to, view.slot);
    sending.isDone = !more;
    sending.usedAtMs = clock.nowMs();
    const burstMs = position.index === 0 ? 0 : BURST_MS;
    this.#freeAtMs =
      Math.max(this.#freeAtMs, sending.usedAtMs - burstMs) +
      (records.length / limits.bytesPerSecond) * 1_000;
    const { digest } = next;
    const totals = more ? undefined : { records: next.records, bytes: next.bytes };
    const { slot } = view;
    return {
      type: 'snapshotChunk',
      id,
      slot,
      index: position.index,
      records,
      digest,
      totals,
      ...estimateOf(sending),
    };
  }

  #end(to: ReplicaId): void {
    const sending = this.#sendings.get(to);
    this.#sendings.delete(to);
    sending?.view.close();
    sending?.waiting?.done(undefined);
  }
}

/** Whether a retried request for the first chunk can reuse this open snapshot. */
function isOwed({ isFirstLate, view }: Sending, { above, epoch }: SnapshotRequest): boolean {
  return isFirstLate && view.slot > above && view.epoch >= epoch;
}

/** Where the requested chunk begins; `undefined` if it can no longer be read. */
function positionOf({ positions }: Sending, request: SnapshotRequest): Position | undefined {
  const position = positions.get(request.index);
  return position !== undefined && isSameBytes(position.after, request.after)
    ? position
    : undefined;
}

/** The snapshot's estimated size, adjusted so that progress reaches 100 % only at the end. */
function estimateOf({ expectedBytes, isDone, next }: Sending): { readonly expectedBytes?: number } {
  if (expectedBytes === undefined) return {};
  return { expectedBytes: isDone ? next.bytes : Math.max(expectedBytes, next.bytes + 1) };
}

function isSameBytes(one: Uint8Array, other: Uint8Array): boolean {
  return one.length === other.length && one.every((byte, at) => byte === other[at]);
}
