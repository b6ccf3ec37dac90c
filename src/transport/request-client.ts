/**
 * Sends single requests to peers: for chosen slots, snapshots, probes and changes of membership.
 * Each uses a connection of its own, so that a long response never delays a heartbeat.
 */
import { Buffer } from 'node:buffer';
import { randomBytes } from 'node:crypto';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { Peer } from './peer-directory.ts';
import { type ConnectOptions, postToPeer } from './peer-request.ts';
import type { MessageSigner, VerifiedMessage } from './message-signer.ts';
import type { TransportLimits } from './limits.ts';
import { lineOf } from './line-splitter.ts';
import { Malformed } from './messages/json-checks.ts';
import type { RequestKind } from './messages/request-kind.ts';
import type { RefusalCounters } from './refusal.ts';
import type { Timers } from './timers.ts';

/** To verify and to parse a longer response would be too much for one turn of the event loop. */
const LONG_RESPONSE_BYTES = 2 * 1024 * 1024;

export interface RequestClientOptions extends ConnectOptions {
  readonly signer: MessageSigner;
  readonly counters: RefusalCounters;
  readonly limits: TransportLimits;
  readonly timers: Timers;
}

type Verified = VerifiedMessage<unknown>;

export class RequestClient<Request, Response> {
  readonly #kind: RequestKind<Request, Response>;
  readonly #options: RequestClientOptions;
  /** Stops each request in progress. */
  readonly #inProgress = new Set<() => void>();

  constructor(kind: RequestKind<Request, Response>, options: RequestClientOptions) {
    this.#kind = kind;
    this.#options = options;
  }

  /** Never calls `done` before it returns, nor for a request that `close` stops. */
  fetch(peer: Peer, wanted: Request, done: (response: Response | undefined) => void): void {
    const { limits, timers, signer, lookup, tls } = this.#options;
    const { path, type } = this.#kind;
    if (this.#inProgress.size >= limits.fetches) return queueMicrotask(() => done(undefined));
    const nonce = randomBytes(16).toString('hex');
    const body = Buffer.from(this.#kind.encodeRequest(nonce, wanted));
    const stop = () => {
      this.#inProgress.delete(stop);
      cancelTimer();
      abort();
    };
    const finish = (verified?: Verified) => {
      stop();
      done(verified && this.#parse(verified, nonce, wanted));
    };
    const receive = (response: Buffer) => {
      const verified = this.#verify(response, peer.id);
      if (response.length <= LONG_RESPONSE_BYTES) return finish(verified);
      cancelTimer();
      cancelTimer = timers.after(0, () => finish(verified));
    };
    const pieces: Buffer[] = [];
    const abort = postToPeer(new URL(path, peer.peerUrl), {
      lookup,
      tls,
      body: signer.signBody(peer.id, type, body),
      maxResponseBytes: limits.lineBytes,
      onStatus: (status) => status === 200 || finish(),
      onData: (piece) => pieces.push(piece),
      onEnd: (error) => (error === undefined ? receive(Buffer.concat(pieces)) : finish()),
    });
    let cancelTimer = timers.after(limits.fetchMs, () => finish());
    this.#inProgress.add(stop);
  }

  close(): void {
    for (const stop of this.#inProgress) stop();
  }

  #verify(response: Buffer, peer: ReplicaId): Verified | undefined {
    const line = lineOf(response);
    if (line === undefined) return undefined;
    const { signer, counters } = this.#options;
    const received = signer.verifyAs(line, (body) => body);
    if (typeof received !== 'string' && received.frame.from === peer) return received;
    counters.count(typeof received === 'string' ? received : 'senderChanged');
    return undefined;
  }

  #parse({ body }: Verified, nonce: string, wanted: Request): Response | undefined {
    try {
      return this.#kind.parseResponse(body, nonce, wanted);
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
      this.#options.counters.count('badMessage');
      return undefined;
    }
  }
}
