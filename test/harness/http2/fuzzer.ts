/**
 * One seed is one connection: a client, the owners of its streams, the socket and the event loop take
 * steps in random order. With half of the seeds the client keeps the rules, and every response must be
 * exact. With the others its frames are damaged at some point. Then the server must not throw, must
 * keep its limits, name the cause if it ends the connection, and leave no stream behind.
 */
import assert from 'node:assert/strict';
import { FRAME, FRAME_BYTES } from '../../../src/etcd/http2/frames.ts';
import { HTTP2_LIMITS } from '../../../src/etcd/http2/limits.ts';
import { type Random, RandomStreams } from '../simulator/random.ts';
import { errorIn, type Frame, OPENING } from './client-frames.ts';
import { damagedBytes } from './damage.ts';
import { FuzzClient } from './fuzz-client.ts';
import { FuzzOwner } from './fuzz-owner.ts';
import { Rig, shownPairs } from './rig.ts';

/** Owners may add a few frames without DATA while the socket is not read. */
const MAX_UNSENT_BYTES = HTTP2_LIMITS.unsentBytes + FRAME_BYTES;
const MAX_ROUNDS = 10_000;

/** Throws if the server does wrong. Returns how the connection has ended. */
export function fuzz(seed: number): string {
  return new Run(new RandomStreams(seed).of('http2')).toEnd();
}

class Run {
  readonly #random: Random;
  readonly #rig: Rig;
  readonly #client: FuzzClient;
  readonly #owners = new Map<number, FuzzOwner>();
  #unsent: Buffer[] = [];
  #damageChance: number;
  #isDamaged = false;
  #ending: string | undefined;

  constructor(random: Random) {
    this.#random = random;
    this.#damageChance = random.pick([0, 0, 0, 0.003, 0.02, 0.2]);
    this.#rig = new Rig((stream) => this.#owners.set(stream.id, new FuzzOwner(stream, random)));
    const timeChance = random.pick([1, 0.9, 0.5]);
    this.#rig.hasTime = () => random.chance(timeChance);
    this.#client = new FuzzClient(random, (frame) => this.#send(frame));
    this.#send(OPENING);
  }

  toEnd(): string {
    const random = this.#random;
    const rig = this.#rig;
    const readChance = random.pick([0, 0.1, 1]);
    for (let steps = random.pick([10, 100, 500]); steps > 0; steps -= 1) {
      this.#step(readChance);
      assert(rig.writableLength <= MAX_UNSENT_BYTES, 'unsent bytes have a limit');
    }
    this.#damageChance = 0;
    const isCut = random.chance(0.1);
    if (!isCut) this.#finish();
    rig.connection.end();
    rig.ask();
    for (const [id, owner] of this.#owners) assert(owner.isClosed, `stream ${id} is closed`);
    return this.#ending ?? (isCut ? 'cut' : this.#isDamaged ? 'damaged, and served' : 'served');
  }

  #step(readChance: number): void {
    const random = this.#random;
    const draw = random.between(0, 999);
    if (draw < 400) this.#client.act();
    else if (draw < 550) this.#transmit();
    else if (draw < 700) this.#rig.endTurn();
    else if (draw < 850 && this.#owners.size > 0)
      random.pick([...this.#owners.values()].slice(-8)).act();
    else if (draw < 990 && random.chance(readChance)) this.#read();
    else if (draw === 990) this.#rig.connection.goAway('the end');
    else if (draw > 990) this.#rig.connection.sweep(0);
  }

  #send(frame: Buffer): void {
    const isHit = this.#random.chance(this.#damageChance);
    this.#isDamaged ||= isHit;
    this.#unsent.push(isHit ? damagedBytes(this.#random, frame) : frame);
  }

  /** In chunks that end anywhere. */
  #transmit(): void {
    const rig = this.#rig;
    const bytes = Buffer.concat(this.#unsent.splice(0));
    for (let at = 0; at < bytes.length;) {
      const length = this.#random.pick([1, 2, 8, 9, 10, 50, 1460, 65_536]);
      rig.inbox.push(bytes.subarray(at, (at += length)));
    }
    while (rig.inbox.length > 0 && !rig.isPaused) rig.deliver();
  }

  #read(): void {
    for (const frame of this.#rig.readOne()) {
      this.#checkForm(frame);
      if (!this.#isDamaged) this.#client.onFrame(frame);
    }
  }

  #checkForm(frame: Frame): void {
    assert.equal(this.#ending, undefined, 'nothing follows an error of the connection');
    assert(frame.payload.length <= FRAME_BYTES);
    const isOfStream = [FRAME.data, FRAME.headers, FRAME.reset].some((type) => type === frame.type);
    assert(frame.id === 0 ? !isOfStream : frame.id % 2 === 1);
    if (frame.type !== FRAME.goAway || errorIn(frame) === 'none') return;
    const why = frame.payload.toString('latin1', 8);
    assert(why.length > 10 && this.#rig.isEnded, 'an error names its cause, and ends the socket');
    this.#ending = why.replaceAll(/\b\d+\b/g, 'N');
  }

  /** All take part until everything is answered. */
  #finish(): void {
    const [client, rig] = [this.#client, this.#rig];
    client.openWindows();
    for (
      let round = 0;
      rig.isBusy || (this.#isDamaged ? round < 5 : !client.isAnswered);
      round += 1
    ) {
      assert(round < MAX_ROUNDS, 'the connection is not stuck');
      for (const request of client.open) client.continueBody(request);
      this.#transmit();
      rig.send();
      for (const owner of this.#owners.values()) if (!owner.isClosed) owner.work();
      rig.endTurn();
      while (rig.writes.length > 0) this.#read();
    }
    if (this.#isDamaged) return;
    for (const { body, id, pairs, response, state } of client.requests.values()) {
      const owner = this.#owners.get(id);
      assert(id <= client.finalId || owner === undefined, 'no stream is served after GOAWAY');
      const [got, all] = [Buffer.concat(response), Buffer.concat([shownPairs(pairs), body])];
      const isWhole = state === 'complete' && owner?.isCutShort === false;
      assert(
        got.equals(isWhole ? all : all.subarray(0, got.length)),
        `the response of stream ${id}`,
      );
    }
  }
}
