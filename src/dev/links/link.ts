/** A one-way link that applies fault rules to messages before delivering them to an `Outlet`. */
import { Buffer } from 'node:buffer';
import { DelayQueue, QueueSpace } from './delay-queue.ts';
import { bodyTypeOf, damageLine } from './frame-lines.ts';
import { NO_RULES, type LinkRules } from './fault-table.ts';

/** Maximum queueing delay on a throttled link. Messages that would wait longer are dropped. */
const MAX_QUEUE_MS = 5_000;
/** Maximum transmission time on a throttled link. Messages that would take longer are dropped. */
const MAX_TRANSFER_MS = 30_000;
const PACKET_BYTES = 1_400;
const MS_PER_SECOND = 1_000;
const NO_COPIES = { most: 1, lateMs: 0 };

export interface LinkMessage {
  readonly from: number;
  readonly to: number;
  /** The type of the message body, such as `accept`. */
  readonly type: string;
  /** The raw frame, without its trailing newline. */
  readonly line: Buffer;
}

/** Where a link delivers messages: a stream, or a single request or response. */
export interface Outlet {
  readonly queue: DelayQueue;
  /**
   * Sends a line with its newline, byte by byte if `split` is set. Returns false if there is no
   * connection to send it on.
   */
  put(line: Buffer, split: boolean): boolean;
  /** Sends a duplicate of a message. If omitted, duplicates go to the link's newest open stream. */
  readonly repeat?: (line: Buffer, split: boolean) => boolean;
  /** Called when a message is lost because of a rule. */
  lost(): void;
}

/** Counts what happened to messages on all links. */
export class Tally {
  /** Messages delivered, including delayed and damaged ones but not duplicates. */
  passed = 0;
  /** Messages dropped by a fault rule or a `Watcher` callback, or because the connection closed. */
  lost = 0;
  /** Messages that were delayed, whether already delivered or still queued. */
  delayed = 0;
  repeated = 0;
  damaged = 0;
  /** Messages dropped because the queue was full or the link too slow. */
  droppedForLimit = 0;

  read(): Readonly<Record<string, number>> {
    const { passed, lost, delayed, repeated, damaged, droppedForLimit } = this;
    return { passed, lost, delayed, repeated, damaged, droppedForLimit };
  }
}

export interface LinkOptions {
  readonly from: number;
  readonly to: number;
  readonly tally: Tally;
  readonly random: () => number;
  readonly latencyMs: () => number;
  /** Returns the message watcher callback, or `undefined` if there is none. */
  readonly watcher: () => ((message: LinkMessage) => 'pass' | 'lose') | undefined;
}

export class Link {
  readonly #options: LinkOptions;
  readonly #space = new QueueSpace();
  readonly #queues = new Set<DelayQueue>();
  /** Duplicates have their own queue, because they may outlive the original message's stream. */
  readonly #copies = new DelayQueue(this.#space);
  /** The open streams, the newest last. */
  readonly #streams = new Set<Outlet>();
  #rules: LinkRules = NO_RULES;
  /** The time until which earlier messages occupy the link's bandwidth. */
  #busyUntilMs = 0;
  /** For each connection, the time at which its last message finishes transmitting. */
  #sentAtMs = new WeakMap<Outlet, number>();

  constructor(options: LinkOptions) {
    this.#options = options;
  }

  get rules(): LinkRules {
    return this.#rules;
  }

  get isCut(): boolean {
    return this.#rules.cut === true;
  }

  setRules(rules: LinkRules): void {
    if (rules.bytesPerSecond !== this.#rules.bytesPerSecond) {
      this.#busyUntilMs = 0;
      this.#sentAtMs = new WeakMap();
    }
    this.#rules = rules;
  }

  /** Clears the fault rules and sends delayed messages now. Queued duplicates stay delayed. */
  heal(): void {
    this.setRules(NO_RULES);
    for (const queue of this.#queues) queue.flush();
  }

  close(): void {
    for (const queue of [...this.#queues, this.#copies]) queue.drop();
  }

  openQueue(): DelayQueue {
    const queue = new DelayQueue(this.#space);
    this.#queues.add(queue);
    return queue;
  }

  /** Closes a queue, counting its remaining messages as lost. */
  closeQueue(queue: DelayQueue): void {
    this.#options.tally.lost += queue.drop();
    this.#queues.delete(queue);
  }

  addStream(stream: Outlet): void {
    this.#streams.add(stream);
  }

  removeStream(stream: Outlet): void {
    this.#streams.delete(stream);
  }

  /** Runs a message through the `Watcher` callbacks and fault rules. `line` ends in a newline. */
  arrive(line: Buffer, outlet: Outlet): void {
    const { from, to, watcher } = this.#options;
    const watch = watcher();
    if (watch !== undefined) {
      const type = bodyTypeOf(line);
      const decision = watch({ from, to, type, line: line.subarray(0, -1) });
      if (decision === 'lose') return this.#lose(outlet);
    }
    return this.#send(line, outlet);
  }

  /** Injects a frame, bypassing the `Watcher` callbacks. Returns false if no stream is open. */
  inject(line: Buffer): boolean {
    const stream = this.#newestStream;
    if (stream === undefined) return false;
    this.#send(line, stream);
    return true;
  }

  #send(line: Buffer, outlet: Outlet): void {
    const { cut, loss, corruption, delayMs, reorder } = this.#rules;
    const { latencyMs, random, tally } = this.#options;
    if (cut === true || this.#happens(loss)) return this.#lose(outlet);
    const nowMs = performance.now();
    const sentMs = this.#transmit(line.length, nowMs, outlet);
    if (sentMs === undefined) return this.#dropForLimit(outlet);
    const [least, most] = delayMs ?? [0, 0];
    const ownMs = sentMs + latencyMs() + least + (most > least ? random() * (most - least) : 0);
    const dueMs = reorder === true ? ownMs : Math.max(ownMs, outlet.queue.lastDueMs);
    const isDamaged = this.#happens(corruption);
    const isDelayed = dueMs > nowMs;
    const intact = isDelayed ? detached(line) : line;
    const bytes = isDamaged ? damageLine(line, random) : intact;
    const send = () => this.#put(bytes, outlet, isDamaged);
    if (!outlet.queue.add({ bytes: line.length, dueMs, send })) return this.#dropForLimit(outlet);
    if (isDelayed) tally.delayed += 1;
    return this.#repeat(line, outlet, dueMs);
  }

  /**
   * Returns when a message will finish transmitting under the bandwidth limit, or `undefined` if
   * that would take too long. Real networks interleave packets from different connections, so a
   * message that fits in one packet waits only for earlier messages on the same connection.
   */
  #transmit(bytes: number, nowMs: number, outlet: Outlet): number | undefined {
    const { bytesPerSecond } = this.#rules;
    if (bytesPerSecond === undefined) return nowMs;
    const startMs = Math.max(
      nowMs,
      bytes > PACKET_BYTES ? this.#busyUntilMs : (this.#sentAtMs.get(outlet) ?? 0),
    );
    const endMs = startMs + (bytes * MS_PER_SECOND) / bytesPerSecond;
    if (startMs - nowMs > MAX_QUEUE_MS || endMs - startMs > MAX_TRANSFER_MS) return undefined;
    this.#busyUntilMs = Math.max(nowMs, this.#busyUntilMs) + (endMs - startMs);
    this.#sentAtMs.set(outlet, endMs);
    return endMs;
  }

  #put(line: Buffer, outlet: Outlet, isDamaged: boolean): void {
    const { tally } = this.#options;
    if (this.isCut) return this.#lose(outlet);
    if (!outlet.put(line, this.#splits)) {
      tally.lost += 1;
      return undefined;
    }
    tally.passed += 1;
    if (isDamaged) tally.damaged += 1;
    return undefined;
  }

  #repeat(line: Buffer, outlet: Outlet, dueMs: number): void {
    const { duplication, copies = NO_COPIES } = this.#rules;
    if (!this.#happens(duplication)) return;
    const { random, tally } = this.#options;
    const count = 1 + Math.floor(random() * copies.most);
    const kept = detached(line);
    for (let copy = 0; copy < count; copy += 1) {
      const send = () => this.#putCopy(kept, outlet);
      const lateMs = random() * copies.lateMs;
      if (!this.#copies.add({ bytes: line.length, dueMs: dueMs + lateMs, send })) {
        tally.droppedForLimit += 1;
      }
    }
  }

  #putCopy(line: Buffer, outlet: Outlet): void {
    const { tally } = this.#options;
    const put = outlet.repeat ?? ((copy, split) => this.#newestStream?.put(copy, split) ?? false);
    if (!this.isCut && put(line, this.#splits)) tally.repeated += 1;
    else tally.lost += 1;
  }

  get #newestStream(): Outlet | undefined {
    return [...this.#streams].at(-1);
  }

  get #splits(): boolean {
    return this.#rules.byteByByte === true;
  }

  #happens(share = 0): boolean {
    return share > 0 && this.#options.random() < share;
  }

  #lose(outlet: Outlet): void {
    this.#options.tally.lost += 1;
    outlet.lost();
  }

  #dropForLimit(outlet: Outlet): void {
    this.#options.tally.droppedForLimit += 1;
    outlet.lost();
  }
}

/** Copies a line, so that queuing it does not retain the larger buffer it was sliced from. */
function detached(line: Buffer): Buffer {
  return Buffer.from(line);
}
