/**
 * A client that does at random whatever the protocol allows, and checks each frame of the server
 * against its own account of streams and windows.
 */
import assert from 'node:assert/strict';
import {
  FIRST_WINDOW_BYTES,
  FLAG,
  FRAME,
  FRAME_BYTES,
  SETTING,
} from '../../../src/etcd/http2/frames.ts';
import type { Random } from '../simulator/random.ts';
import {
  cancel,
  END,
  errorIn,
  type Frame,
  frame,
  type Pair,
  ping,
  settings,
  windowUpdate,
} from './client-frames.ts';
import { randomBytes } from './damage.ts';
import { HeaderWriter, padded, randomRequest } from './header-writer.ts';

export interface Request {
  readonly id: number;
  readonly pairs: readonly Pair[];
  readonly body: Buffer;
  readonly response: Buffer[];
  sentBytes: number;
  isSent: boolean;
  /** Each window without the setting that it starts from. */
  sendCredit: number;
  receiveCredit: number;
  state: 'waiting' | 'answered' | 'complete' | 'cancelled' | 'reset';
}

const MAX_STREAM_ID = 2 ** 31 - 1;
const WIDE_BYTES = 2 ** 24;

export class FuzzClient {
  readonly requests = new Map<number, Request>();
  /** The last stream that the server serves, if it has said so. */
  finalId = MAX_STREAM_ID;
  /** Whether a GOAWAY has left out a request that was already on its way. */
  hasCrossed = false;
  readonly #random: Random;
  readonly #send: (frame: Buffer) => void;
  readonly #headers: HeaderWriter;
  readonly #pings: string[] = [];
  /** The window of a stream in each SETTINGS without an acknowledgement. That of the opening is the first. */
  readonly #proposed = [FIRST_WINDOW_BYTES];
  #pairs: readonly Pair[] | undefined;
  #nextId = 1;
  /** It has few requests, which are long enough to fill every window. */
  readonly #isBulky: boolean;
  readonly #toServer = { connection: FIRST_WINDOW_BYTES, stream: FIRST_WINDOW_BYTES };
  readonly #fromServer = { connection: FIRST_WINDOW_BYTES, stream: FIRST_WINDOW_BYTES };

  constructor(random: Random, send: (frame: Buffer) => void) {
    this.#random = random;
    this.#send = send;
    this.#isBulky = random.chance(0.15);
    this.#headers = new HeaderWriter(random);
  }

  get open(): readonly Request[] {
    return [...this.requests.values()].filter((one) => isOpen(one) && one.id <= this.finalId);
  }

  get isSentAway(): boolean {
    return this.finalId < MAX_STREAM_ID;
  }

  get isAnswered(): boolean {
    return this.open.length + this.#pings.length + this.#proposed.length === 0;
  }

  act(): void {
    const random = this.#random;
    const { open } = this;
    const draw = random.between(0, 19);
    if (draw === 0) this.#ping();
    else if (draw === 1) this.#setWindow(random.pick([0, 1, 100, 20_000, 1_000_000]));
    else if (draw === 2) this.#sendIgnored();
    else if (draw === 3) this.#widen(undefined, random.pick([1, 1000, 500_000]));
    else if ((draw < 8 && !this.#isBulky) || open.length === 0) this.#request();
    else if (draw === 8 && !this.#isBulky) this.#cancel(random.pick(open));
    else if (draw < 11) this.#widen(random.pick(open), random.pick([1, 1000, 500_000]));
    else this.continueBody(random.pick(open));
  }

  openWindows(): void {
    this.#setWindow(WIDE_BYTES);
    this.#widen(undefined, 16 * WIDE_BYTES);
  }

  /** Sends some frames, as far as the windows allow. */
  continueBody(request: Request): void {
    const random = this.#random;
    for (let count = random.pick([1, 1, 30]); count > 0 && !request.isSent; count -= 1) {
      const { body, id, sendCredit, sentBytes } = request;
      const room = Math.min(
        FRAME_BYTES,
        this.#toServer.connection,
        this.#toServer.stream + sendCredit,
      );
      const padding = Math.min(room, random.pick([0, 0, 0, 1, 256]));
      const length = Math.min(room - padding, random.pick([0, 1, 100, FRAME_BYTES, FRAME_BYTES]));
      const part = body.subarray(sentBytes, sentBytes + length);
      request.sentBytes += part.length;
      request.sendCredit -= part.length + padding;
      this.#toServer.connection -= part.length + padding;
      request.isSent = request.sentBytes === body.length && random.chance(0.8);
      const hasTrailers = request.isSent && random.chance(0.1);
      this.#send(padded(FRAME.data, request.isSent && !hasTrailers ? END : 0, id, part, padding));
      if (hasTrailers) this.#headers.frames(id, END, [['a', 'b']]).forEach(this.#send);
      if (room === 0) return;
    }
  }

  onFrame(one: Frame): void {
    const { flags, id, payload, type } = one;
    if (id !== 0) return this.#onStreamFrame(one);
    if (type === FRAME.windowUpdate) this.#toServer.connection += payload.readUInt32BE();
    else if (type === FRAME.ping && flags !== FLAG.ack)
      this.#send(frame(type, FLAG.ack, 0, payload));
    else if (type === FRAME.ping) assert.equal(payload.toString('latin1'), this.#pings.shift());
    else if (type === FRAME.goAway) {
      assert.equal(errorIn(one), 'none', payload.toString('latin1', 8));
      const finalId = payload.readUInt32BE();
      assert(finalId <= this.finalId, 'no GOAWAY takes back an earlier one');
      this.hasCrossed ||= this.open.some((request) => request.id > finalId);
      this.finalId = finalId;
    } else if (flags === FLAG.ack)
      this.#fromServer.stream = this.#proposed.shift() ?? assert.fail('an ACK too many');
    else {
      for (let at = 0; at < payload.length; at += 6) {
        if (payload.readUInt16BE(at) === SETTING.initialWindowSize)
          this.#toServer.stream = payload.readUInt32BE(at + 2);
      }
      this.#send(frame(FRAME.settings, FLAG.ack, 0));
    }
  }

  #onStreamFrame(one: Frame): void {
    const { flags, id, payload, type } = one;
    const request = this.requests.get(id) ?? assert.fail(`stream ${id} was not opened`);
    if (type === FRAME.data && payload.length > 0) {
      this.#fromServer.connection -= payload.length;
      request.receiveCredit -= payload.length;
      assert(this.#fromServer.connection >= 0, 'the window of the connection holds');
      assert(this.#fromServer.stream + request.receiveCredit >= 0, 'the window of a stream holds');
    }
    if (request.state === 'cancelled') return;
    if (type === FRAME.reset) {
      assert.equal(errorIn(one), request.state === 'complete' ? 'none' : 'internal');
      if (isOpen(request)) request.state = 'reset';
      return;
    }
    assert(isOpen(request), `stream ${id} gets nothing after its end`);
    if (type === FRAME.windowUpdate) return void (request.sendCredit += payload.readUInt32BE());
    if (type === FRAME.data) request.response.push(payload);
    assert(
      request.state === 'waiting' ? type === FRAME.headers : type === FRAME.data || flags & END,
    );
    request.state = (flags & END) === 0 ? 'answered' : 'complete';
  }

  #request(): void {
    const random = this.#random;
    const id = this.#nextId;
    const length = random.chance(this.#isBulky ? 1 : 0.005)
      ? 600_000
      : random.pick([0, 0, 5, 300, 20_000]);
    const isSent = length === 0 && random.chance(0.5);
    const same = (this.#pairs =
      this.#pairs && random.chance(0.6) ? this.#pairs : randomRequest(random));
    const pairs: readonly Pair[] = random.chance(0.1)
      ? [...same, ['content-length', `${length}`]]
      : same;
    const body = randomBytes(random, length);
    const start = { sentBytes: 0, sendCredit: 0, receiveCredit: 0, state: 'waiting' } as const;
    this.#nextId += random.pick([2, 2, 2, 10]);
    this.requests.set(id, { id, pairs, body, response: [], isSent, ...start });
    this.#headers.frames(id, isSent ? END : 0, pairs).forEach(this.#send);
  }

  #cancel(request: Request): void {
    request.state = 'cancelled';
    this.#send(cancel(request.id));
  }

  #ping(): void {
    const payload = randomBytes(this.#random, 8).toString('latin1');
    this.#pings.push(payload);
    this.#send(ping(payload));
  }

  #setWindow(bytes: number): void {
    this.#proposed.push(bytes);
    this.#send(settings([SETTING.headerTableSize, 0], [99, 1], [SETTING.initialWindowSize, bytes]));
  }

  #widen(request: Request | undefined, bytes: number): void {
    if (request === undefined) this.#fromServer.connection += bytes;
    else request.receiveCredit += bytes;
    this.#send(windowUpdate(request?.id ?? 0, bytes));
  }

  #sendIgnored(): void {
    const priority = frame(FRAME.priority, 0, this.#nextId, Buffer.alloc(5));
    this.#send(this.#random.pick([priority, frame(77, 255, 0, 'unknown')]));
  }
}

function isOpen({ state }: Request): boolean {
  return state === 'waiting' || state === 'answered';
}
