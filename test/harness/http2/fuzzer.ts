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
import { FuzzCrowd } from './fuzz-crowd.ts';
import { FuzzOwner } from './fuzz-owner.ts';
import { Rig, shownPairs } from './rig.ts';

/** Owners may add a few frames without DATA while the socket is not read. */
const MAX_UNSENT_BYTES = HTTP2_LIMITS.unsentBytes + FRAME_BYTES;
const MAX_ROUNDS = 10_000;

/** A series of seeds must reach each of these, or it proves nothing about them. */
export const STATES = [
  'held, and given its turn',
  'GOAWAY while held',
  'a request crosses the GOAWAY',
  'a request is served after the GOAWAY',
  'ended as idle while the client waits for a reply',
] as const;
type State = (typeof STATES)[number];

interface Outcome {
  readonly ending: string;
  /** Empty if the connection was damaged or cut, because its responses are then not checked. */
  readonly states: readonly State[];
}

/** Throws if the server does wrong. */
export function fuzz(seed: number): Outcome {
  return new Run(new RandomStreams(seed).of('http2')).toEnd();
}

class Run {
  readonly #random: Random;
  readonly #rig: Rig;
  readonly #client: FuzzClient;
  readonly #owners = new Map<number, FuzzOwner>();
  readonly #crowd: FuzzCrowd;
  readonly #states = new Set<State>();
  #unsent: Buffer[] = [];
  #damageChance: number;
  #isDamaged = false;
  #ending: string | undefined;

  constructor(random: Random) {
    this.#random = random;
    this.#damageChance = random.pick([0, 0, 0, 0.003, 0.02, 0.2]);
    let hasOpened = false;
    this.#rig = new Rig((stream) => {
      hasOpened = true;
      this.#owners.set(stream.id, new FuzzOwner(stream, random));
    });
    const timeChance = random.pick([1, 0.9, 0.5]);
    // The connection asks this between any two frames.
    this.#rig.hasTime = () => {
      hasOpened = false;
      return random.chance(timeChance);
    };
    const crowdChance = random.pick([0, 0.3, 1]);
    this.#crowd = new FuzzCrowd(this.#rig, this.#owners);
    this.#rig.holds = () => {
      assert(hasOpened || this.#isDamaged, 'only a new call is a reason to hold');
      return this.#crowd.holds(random.chance(crowdChance));
    };
    this.#client = new FuzzClient(random, (frame) => this.#send(frame));
    this.#send(OPENING);
  }

  toEnd(): Outcome {
    const random = this.#random;
    const rig = this.#rig;
    const readChance = random.pick([0, 0.1, 1]);
    const stopChance = random.pick([0, 0, 0.003, 0.1]);
    for (let steps = random.pick([10, 100, 500]); steps > 0; steps -= 1) {
      if (random.chance(rig.connection.isHeld ? 0.03 : stopChance)) this.#stop();
      else this.#step(readChance);
      this.#crowd.check();
      assert(rig.writableLength <= MAX_UNSENT_BYTES, 'unsent bytes have a limit');
    }
    this.#damageChance = 0;
    const isCut = random.chance(0.1);
    if (!isCut) this.#finish();
    rig.connection.end();
    rig.ask();
    for (const [id, owner] of this.#owners) assert(owner.isClosed, `stream ${id} is closed`);
    const ending =
      this.#ending ?? (isCut ? 'cut' : this.#isDamaged ? 'damaged, and served' : 'served');
    return { ending, states: ending === 'served' ? [...this.#states] : [] };
  }

  #stop(): void {
    const { connection } = this.#rig;
    if (this.#random.chance(0.3)) return void connection.warnOfStop('the end is near');
    if (connection.isHeld) this.#states.add('GOAWAY while held');
    connection.goAway('the end');
    if (this.#random.chance(0.5)) return;
    while (this.#rig.writes.length > 0) this.#read();
    connection.sweep(0);
  }

  #step(readChance: number): void {
    const random = this.#random;
    const draw = random.between(0, 999);
    if (draw < 400) this.#client.act();
    else if (draw < 550) this.#transmit();
    else if (draw < 700) this.#rig.endTurn();
    else if (draw < 850 && this.#owners.size > 0)
      random.pick([...this.#owners.values()].slice(-8)).act();
    else if (draw >= 980) this.#crowd.giveTurn();
    else if (draw >= 950) this.#rig.connection.sweep(0);
    else if (random.chance(readChance)) this.#read();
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
      if (this.#isDamaged) continue;
      assert(!this.#rig.isDestroyed, 'a socket is not destroyed with unsent bytes');
      if (this.#client.isSentAway && frame.type === FRAME.data)
        this.#states.add('a request is served after the GOAWAY');
      this.#client.onFrame(frame);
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

  /** All take part until everything is answered, or the client has read the end of the socket. */
  #finish(): void {
    const [client, rig] = [this.#client, this.#rig];
    client.openWindows();
    const isOver = (): boolean => rig.writes.length === 0 && (client.isAnswered || rig.isEnded);
    for (
      let round = 0;
      rig.isBusy || rig.connection.isHeld || (this.#isDamaged ? round < 5 : !isOver());
      round += 1
    ) {
      assert(round < MAX_ROUNDS, 'the connection is not stuck');
      for (const request of client.open) client.continueBody(request);
      this.#transmit();
      this.#crowd.giveTurn();
      rig.send();
      for (const owner of this.#owners.values()) if (!owner.isClosed) owner.work();
      rig.endTurn();
      while (rig.writes.length > 0) this.#read();
      rig.connection.sweep(0);
    }
    if (this.#isDamaged) return;
    this.#checkRequests();
    assert.equal(
      rig.isEnded,
      client.isSentAway,
      'an idle connection ends only after its GOAWAY, and then does',
    );
    if (this.#crowd.turns > 0) this.#states.add('held, and given its turn');
    if (client.hasCrossed) this.#states.add('a request crosses the GOAWAY');
    if (!client.isAnswered) this.#states.add('ended as idle while the client waits for a reply');
  }

  /** Each request is served, or a GOAWAY has truly said that it is safe to retry (RFC 9113, 6.8). */
  #checkRequests(): void {
    const client = this.#client;
    for (const { body, id, pairs, response, state } of client.requests.values()) {
      const owner = this.#owners.get(id);
      const isServed = state === 'complete' || (state === 'reset' && owner?.isCutShort === true);
      if (id > client.finalId) assert(owner === undefined, `stream ${id} is safe to retry`);
      else assert(isServed || state === 'cancelled', `stream ${id} is served`);
      const [got, all] = [Buffer.concat(response), Buffer.concat([shownPairs(pairs), body])];
      const isWhole = state === 'complete' && owner?.isCutShort === false;
      assert(
        got.equals(isWhole ? all : all.subarray(0, got.length)),
        `the response of stream ${id}`,
      );
    }
  }
}
