/**
 * Sends single requests to peers: for chosen slots, snapshots, probes and changes of membership.
 * Each uses a connection of its own, so that a long response never delays a heartbeat.
 */
import { Buffer } from 'node:buffer';
import { randomBytes } from 'node:crypto';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { Peer } from './peer-directory.ts';
import { type ConnectOptions, postToPeer } from './peer-request.ts';
import type { MessageSigner } from './message-signer.ts';
import type { TransportLimits } from './limits.ts';
import { lineOf } from './line-splitter.ts';
import type { RequestKind } from './messages/request-kind.ts';
import type { RefusalCounters } from './refusal.ts';
import type { Timers } from './timers.ts';

export interface RequestClientOptions extends ConnectOptions {
  readonly signer: MessageSigner;
  readonly counters: RefusalCounters;
  readonly limits: TransportLimits;
  readonly timers: Timers;
}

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
    const finish = (response?: Buffer) => {
      stop();
      done(response && this.#parse(response, peer.id, nonce, wanted));
    };
    const pieces: Buffer[] = [];
    const abort = postToPeer(new URL(path, peer.peerUrl), {
      lookup,
      tls,
      body: signer.signBody(peer.id, type, body),
      maxResponseBytes: limits.lineBytes,
      onStatus: (status) => status === 200 || finish(),
      onData: (piece) => pieces.push(piece),
      onEnd: (error) => finish(error === undefined ? Buffer.concat(pieces) : undefined),
    });
    const cancelTimer = timers.after(limits.fetchMs, () => finish());
    this.#inProgress.add(stop);
  }

  close(): void {
    for (const stop of this.#inProgress) stop();
  }

  #parse(body: Buffer, peer: ReplicaId, nonce: string, wanted: Request): Response | undefined {
    const line = lineOf(body);
    if (line === undefined) return undefined;
    const { signer, counters } = this.#options;
    const received = signer.verifyAs(line, (value) =>
      this.#kind.parseResponse(value, nonce, wanted),
    );
    if (typeof received === 'string') {
      counters.count(received);
      return undefined;
    }
    if (received.frame.from === peer) return received.body;
    counters.count('senderChanged');
    return undefined;
  }
}
