/**
 * Sends requests to peers: for chosen slots, snapshots, probes and changes of membership.
 * Each uses a connection of its own, so that a long response never delays a heartbeat.
 */
import { Buffer } from 'node:buffer';
import { randomBytes } from 'node:crypto';
import type { Allocate } from '../runtime/scratch.ts';
import { assert } from '../runtime/assert.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import { FetchStream } from './fetch-stream.ts';
import type { Fetched, OnProgress } from './network.ts';
import type { Peer } from './peer-directory.ts';
import { type ConnectOptions, postToPeer } from './peer-request.ts';
import type { MessageSigner, VerifiedMessage } from './message-signer.ts';
import type { TransportLimits } from './limits.ts';
import { lineOf } from './line-splitter.ts';
import { Malformed } from './messages/json-checks.ts';
import type { RequestKind } from './messages/request-kind.ts';
import type { RefusalCounters } from './refusal.ts';
import { SilenceTimer, type Timers } from './timers.ts';

export interface RequestClientOptions extends ConnectOptions {
  readonly signer: MessageSigner;
  readonly counters: RefusalCounters;
  readonly limits: TransportLimits;
  readonly timers: Timers;
}

type Verified = VerifiedMessage<unknown>;

interface OpenStream {
  readonly peer: ReplicaId;
  readonly nonce: string;
  readonly frames: FetchStream<Verified>;
}

export class RequestClient<Request, Response> {
  readonly #kind: RequestKind<Request, Response>;
  readonly #options: RequestClientOptions;
  /** One abort function for each request in progress. */
  readonly #inProgress = new Set<() => void>();
  /** The open read-ahead stream, and the encoded request that its next frame responds to. */
  #ahead: { readonly stream: OpenStream; readonly request: string } | undefined;

  constructor(kind: RequestKind<Request, Response>, options: RequestClientOptions) {
    this.#kind = kind;
    this.#options = options;
  }

  /** Sends a request to a peer. Calls `done` asynchronously, unless `close` cancels the request. */
  fetch(peer: Peer, wanted: Request, done: Fetched<Response>): void {
    const { limits, timers, lookup, tls } = this.#options;
    if (this.#inProgress.size >= limits.fetches) return queueMicrotask(() => done(undefined));
    const nonce = randomBytes(16).toString('hex');
    const stop = () => {
      this.#inProgress.delete(stop);
      silence.cancel();
      abort();
    };
    const finish = (line?: Buffer) => {
      stop();
      const verified = line && this.#verify(line, peer.id);
      done(verified && this.#parse(verified, nonce, wanted));
    };
    const pieces: Buffer[] = [];
    const abort = postToPeer(new URL(this.#kind.path, peer.peerUrl), {
      lookup,
      tls,
      body: this.#sign(peer, nonce, wanted),
      maxResponseBytes: limits.lineBytes,
      onStatus: (status) => status === 200 || finish(),
      onData: (piece) => void pieces.push(piece),
      onEnd: (error) => finish(error === undefined ? lineOf(Buffer.concat(pieces)) : undefined),
    });
    const silence = new SilenceTimer(timers, limits.fetchMs, () => finish());
    this.#inProgress.add(stop);
  }

  /** Like `fetch`, for a kind whose responses are streamed. Reads ahead. */
  fetchStreamed(
    peer: Peer,
    wanted: Request,
    done: Fetched<Response>,
    onProgress: OnProgress = () => true,
  ): void {
    const stream = this.#continued(peer, wanted) ?? this.#openStream(peer, wanted);
    if (stream === undefined) return queueMicrotask(() => done(undefined));
    stream.frames.take((verified, hasNext) => {
      const response = verified && this.#parse(verified, stream.nonce, wanted);
      const next = response === undefined ? undefined : this.#kind.stream?.next(wanted, response);
      if (next === undefined) {
        stream.frames.close();
      } else {
        this.#ahead?.stream.frames.close();
        this.#ahead = { stream, request: this.#kind.encodeRequest('', next) };
      }
      done(response, hasNext);
    }, onProgress);
  }

  /** Returns the read-ahead stream if its next frame matches this request. Otherwise closes it. */
  #continued(peer: Peer, wanted: Request): OpenStream | undefined {
    const { request, stream } = this.#ahead ?? {};
    this.#ahead = undefined;
    const isNext = stream?.peer === peer.id && request === this.#kind.encodeRequest('', wanted);
    if (isNext && stream.frames.isUsable) return stream;
    stream?.frames.close();
    return undefined;
  }

  #openStream(peer: Peer, wanted: Request): OpenStream | undefined {
    const { path, stream } = this.#kind;
    assert(stream !== undefined, 'only catch-up requests can be streamed');
    if (this.#inProgress.size >= this.#options.limits.fetches) return undefined;
    const nonce = randomBytes(16).toString('hex');
    const stop = (): void => frames.close();
    const frames = new FetchStream({
      ...this.#options,
      url: new URL(path, peer.peerUrl),
      line: this.#sign(peer, nonce, wanted),
      reusesMemory: stream.reusesMemory === true,
      verify: (line, allocate) => this.#verify(line, peer.id, allocate),
      onClosed: () => this.#inProgress.delete(stop),
    });
    this.#inProgress.add(stop);
    return { peer: peer.id, nonce, frames };
  }

  close(): void {
    for (const stop of this.#inProgress) stop();
  }

  #sign(peer: Peer, nonce: string, wanted: Request): Buffer {
    const body = Buffer.from(this.#kind.encodeRequest(nonce, wanted));
    return this.#options.signer.signBody(peer.id, this.#kind.type, body);
  }

  #verify(line: Buffer, peer: ReplicaId, allocate?: Allocate): Verified | undefined {
    const { signer, counters } = this.#options;
    const received = signer.verifyAs(line, (body) => body, undefined, allocate);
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
