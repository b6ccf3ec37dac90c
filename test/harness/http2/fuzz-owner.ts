/** What stands in for the etcd port in the fuzzer: it echoes, and uses a stream in every way it may. */
import assert from 'node:assert/strict';
import { HTTP2_LIMITS } from '../../../src/etcd/http2/limits.ts';
import type { Stream } from '../../../src/etcd/http2/stream.ts';
import type { Random } from '../simulator/random.ts';
import { OK, shownHeaders } from './rig.ts';

export class FuzzOwner {
  /** Whether it has ended or reset the stream before it had echoed all of it. */
  isCutShort = false;
  isClosed = false;
  receivedChunks = 0;
  readonly #stream: Stream;
  readonly #random: Random;
  readonly #chunks: Buffer[];
  /** How often it acts while a chunk is being delivered. */
  readonly #hasteChance: number;
  #hasRequest = false;
  #isInCall = false;
  #bytesInPause: number | undefined;
  #writes = 0;
  #doneWrites = 0;

  constructor(stream: Stream, random: Random) {
    this.#stream = stream;
    this.#random = random;
    this.#hasteChance = random.pick([0, 0.2]);
    this.#chunks = [shownHeaders(stream.headers)];
    stream.read(this);
    stream.onClose = () => {
      assert(!this.isClosed && !this.#isInCall, 'a stream closes once, and not inside a call');
      this.isClosed = true;
    };
    if (random.chance(0.2)) this.act();
  }

  get isOpenCall(): boolean {
    return !this.isClosed && !this.#stream.isLongLived;
  }

  onData(chunk: Buffer, isLast: boolean): void {
    assert(!this.#hasRequest && !this.isClosed, 'nothing arrives after the end');
    this.receivedChunks += 1;
    this.#hasRequest = isLast;
    if (chunk.length > 0) this.#chunks.push(chunk);
    if (this.#bytesInPause !== undefined) this.#bytesInPause += chunk.length;
    assert((this.#bytesInPause ?? 0) <= HTTP2_LIMITS.streamWindowBytes, 'a pause holds the client');
    if (this.#random.chance(this.#hasteChance)) this.act();
  }

  act(): void {
    const draw = this.#random.between(0, 39);
    this.#isInCall = true;
    if (draw === 0) this.#stream.reset('internal');
    else if (draw === 1) this.#stream.end(OK);
    else if (draw < 4) this.#stream.makeLongLived();
    else if (draw < 24) {
      this.#bytesInPause ??= 0;
      this.#stream.pause();
    } else this.work();
    this.isCutShort ||= draw < 2;
    this.#isInCall = false;
  }

  /** Echoes what has arrived. */
  work(): void {
    const stream = this.#stream;
    this.#bytesInPause = undefined;
    stream.resume();
    if (!stream.hasResponded) stream.respond(OK);
    const chunks = this.#chunks.splice(0);
    const isJoined = chunks.length > 1 && this.#random.chance(0.5);
    for (const chunk of isJoined ? [Buffer.concat(chunks)] : chunks) {
      const number = this.#writes++;
      stream.write(chunk, () => assert.equal(this.#doneWrites++, number, 'writes end in order'));
    }
    if (this.#hasRequest) stream.end(this.#random.chance(0.5) ? OK : undefined);
  }
}
