/** A stream of lease renewals. They are pipelined, and responses are sent in request order. */
import { mayUseLeases } from '../../kv/access/rules.ts';
import { Failure, FAILURES } from '../failures.ts';
import type { CallOf, StreamListener } from '../handlers.ts';
import type { Incoming } from '../protocol/messages.ts';
import type { WideId } from '../protocol/wide-id.ts';
import { findLease, ttlSecondsOf } from './client-leases.ts';
import { writeUntilKnown } from './retried-write.ts';

interface Renewal {
  readonly id: number | WideId;
  /** The store's revision before the renewal. If the renewal succeeds, the lease existed then. */
  readonly revision: number;
  /** The time to live in seconds; 0 if the lease is gone. */
  result: number | Failure | undefined;
}

/** Backpressure limit: the stream pauses when this many renewals are pending. */
const OPEN_RENEWALS = 128;

export class KeepAliveStream implements StreamListener<Incoming<'LeaseKeepAliveRequest'>> {
  readonly #call: CallOf<'LeaseKeepAlive'>;
  readonly #open: Renewal[] = [];
  #revision = 0;
  #isFull = false;
  #isPaused = false;
  #isHalfClosed = false;

  constructor(call: CallOf<'LeaseKeepAlive'>) {
    this.#call = call;
    call.onDrain(() => {
      this.#isFull = false;
      this.#respond();
    });
  }

  onRequest({ ID: id }: Incoming<'LeaseKeepAliveRequest'>): void {
    const call = this.#call;
    this.#revision = Math.max(this.#revision, call.replica.revision);
    const renewal: Renewal = { id, revision: this.#revision, result: undefined };
    this.#open.push(renewal);
    if (this.#open.length >= OPEN_RENEWALS) {
      this.#isPaused = true;
      call.pause();
    }
    this.#renew(id, (result) => {
      renewal.result = result;
      this.#respond();
    });
  }

  onHalfClose(): void {
    this.#isHalfClosed = true;
    this.#respond();
  }

  #renew(id: Renewal['id'], done: (result: number | Failure) => void): void {
    const call = this.#call;
    findLease(call, { id, right: mayUseLeases }, (lease) => {
      if (lease === undefined) return done(0);
      const retries = { forMs: call.deadlineMs, isWanted: () => !call.isOver };
      writeUntilKnown(call, { type: 'leaseRenew', lease }, retries, (result) => {
        if (result instanceof Failure) done(result === FAILURES.leaseNotFound ? 0 : result);
        else if (result.type === 'leaseRenewed') done(ttlSecondsOf(result.ttlMs));
        else throw new Error(`unexpected answer: ${result.type}`);
      });
    });
  }

  #respond(): void {
    const call = this.#call;
    for (let next = this.#open[0]; next?.result !== undefined; next = this.#open[0]) {
      if (this.#isFull) return;
      const { id, result, revision } = next;
      if (result instanceof Failure) return call.fail(result);
      this.#open.shift();
      this.#isFull = !call.send({ header: call.header(revision), ID: id, TTL: result });
    }
    if (this.#isHalfClosed && this.#open.length === 0) return call.end();
    if (!this.#isPaused || this.#open.length >= OPEN_RENEWALS) return;
    this.#isPaused = false;
    call.resume();
  }
}
