/**
 * Serves requests from peers. A request is one frame, and so is its response, except that a fetch
 * stream sends as many frames as flow control allows (fetch-stream.ts).
 */
import { Buffer } from 'node:buffer';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { type Allocate, oneAtATime } from '../runtime/scratch.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { MessageSigner } from './message-signer.ts';
import { MAX_FRAMING_BYTES } from './signed-frame.ts';
import { creditFor, type TransportLimits } from './limits.ts';
import { bytesOfLine, lineOf, LineSplitter } from './line-splitter.ts';
import { sendProblem, type RefusalCounters, type RefusalReason } from './refusal.ts';
import type { RequestKind } from './messages/request-kind.ts';
import type { ReplayGuard } from './replay-guard.ts';
import { STREAM_TYPE } from './routes.ts';
import { SilenceTimer, type Timers } from './timers.ts';

export interface RequestServerOptions<Request, Response> {
  readonly signer: MessageSigner;
  readonly replays: ReplayGuard;
  readonly counters: RefusalCounters;
  readonly limits: TransportLimits;
  readonly timers: Timers;
  readonly serve: (
    from: ReplicaId,
    request: Request,
    done: (result: Response | undefined) => void,
  ) => void;
  /** Called when a request contains a valid frame, which authenticates its connection. */
  readonly onKnown: (request: IncomingMessage) => void;
  /** Called when a peer sends flow-control credit, which shows that it is still reading. */
  readonly onCredit?: ((from: ReplicaId) => void) | undefined;
}

/** A verified request. */
interface Admitted<Request> {
  readonly from: ReplicaId;
  readonly nonce: string;
  readonly request: Request;
  /** Provides the bodies of its responses. Each is sent before the next one is encoded. */
  readonly allocate: Allocate;
}

const HEADERS = { 'content-type': STREAM_TYPE, 'cache-control': 'no-store', connection: 'close' };
const CREDIT = /^\d{1,15}$/;

export class RequestServer<Request, Response> {
  readonly #kind: RequestKind<Request, Response>;
  readonly #options: RequestServerOptions<Request, Response>;
  #serving = 0;

  constructor(
    kind: RequestKind<Request, Response>,
    options: RequestServerOptions<Request, Response>,
  ) {
    this.#kind = kind;
    this.#options = options;
  }

  serve(request: IncomingMessage, response: ServerResponse): void {
    const { timers, limits } = this.#options;
    const silence = new SilenceTimer(timers, limits.fetchMs, () => response.destroy());
    response.on('close', () => silence.cancel());
    response.on('error', () => response.destroy());
    request.on('error', () => response.destroy());
    if (this.#kind.stream === undefined) this.#serveOne(request, response);
    else this.#serveStream(request, response, silence);
  }

  #serveOne(request: IncomingMessage, response: ServerResponse): void {
    const pieces: Buffer[] = [];
    let length = 0;
    request.on('data', (piece: Buffer) => {
      length += piece.length;
      pieces.push(piece);
      if (length > this.#options.limits.firstLineBytes) this.#refuse(response, 'lineTooLong');
    });
    request.on('end', () => {
      if (response.headersSent) return;
      const admitted = this.#admit(response, lineOf(Buffer.concat(pieces)));
      if (admitted === undefined) return;
      this.#respond(response, admitted, (line) => {
        response.writeHead(200, { ...HEADERS, 'content-length': bytesOfLine(line) });
        response.end(Buffer.concat(line));
      });
    });
  }

  /** Serves a fetch stream. The peer closes it: closing here could discard frames in flight. */
  #serveStream(request: IncomingMessage, response: ServerResponse, silence: SilenceTimer): void {
    const { limits, onCredit } = this.#options;
    const splitter = new LineSplitter();
    let grant: ((credit: number) => void) | undefined;
    let admitted: Admitted<Request> | undefined;
    const isOpen = (): boolean => !response.writableEnded && !response.destroyed;
    const onLine = (line: Buffer): boolean => {
      const text = line.toString('latin1');
      if (admitted === undefined) {
        admitted = this.#admit(response, line);
        grant = admitted && this.#streamTo(response, admitted);
      } else if (CREDIT.test(text)) {
        silence.restart();
        onCredit?.(admitted.from);
        grant?.(Number(text));
      } else this.#refuse(response, 'badFrame');
      return isOpen();
    };
    request.on('data', (piece: Buffer) => {
      const fits = !isOpen() || splitter.push(piece, () => limits.firstLineBytes, onLine);
      if (!fits) this.#refuse(response, 'lineTooLong');
    });
    request.on('end', () => this.#refuse(response, 'badFrame'));
  }

  /**
   * Streams responses to a peer, holding at most one frame in memory. Returns a callback to call
   * when the peer grants more flow-control credit.
   */
  #streamTo(response: ServerResponse, admitted: Admitted<Request>): (credit: number) => void {
    /** The next request to serve. `undefined` while one is in progress, and after the last. */
    let next: Request | undefined = admitted.request;
    let [sent, credit] = [0, 0];
    const sendNext = (): void => {
      const request = next;
      if (request === undefined || sent >= credit || response.destroyed) return;
      next = undefined;
      this.#respond(response, { ...admitted, request }, (line, result) => {
        const following = this.#kind.stream?.next(request, result);
        if (!response.headersSent) response.writeHead(200, HEADERS);
        sent += creditFor(bytesOfLine(line));
        for (const piece of line.slice(0, -1)) response.write(piece);
        response.write(line.at(-1), () => {
          next = following;
          setImmediate(sendNext);
        });
      });
    };
    return (granted) => {
      credit = Math.max(credit, granted);
      sendNext();
    };
  }

  /** Verifies and admits a request. On failure, sends the refusal and returns `undefined`. */
  #admit(response: ServerResponse, line: Buffer | undefined): Admitted<Request> | undefined {
    const { limits, onKnown, replays, signer } = this.#options;
    if (line === undefined) return this.#refuse(response, 'badFrame');
    const received = signer.verifyAs(
      line,
      (value) => this.#kind.parseRequest(value),
      (frame, type) => replays.admit(frame, type),
    );
    if (typeof received === 'string') return this.#refuse(response, received);
    onKnown(response.req);
    if (this.#serving >= limits.fetchesServed) return this.#refuse(response, 'unavailable');
    this.#serving += 1;
    response.on('close', () => {
      this.#serving -= 1;
    });
    return { from: received.frame.from, allocate: oneAtATime(), ...received.body };
  }

  #respond(
    response: ServerResponse,
    admitted: Admitted<Request>,
    send: (line: readonly Buffer[], result: Response) => void,
  ): void {
    this.#options.serve(admitted.from, admitted.request, (result) => {
      if (response.destroyed || response.writableEnded) return;
      const line = result === undefined ? undefined : this.#seal(admitted, result);
      if (result === undefined) this.#refuse(response, 'unavailable');
      else if (line === undefined) this.#refuse(response, 'lineTooLong');
      else send(line, result);
    });
  }

  #seal(
    { allocate, from, nonce }: Admitted<Request>,
    result: Response,
  ): readonly Buffer[] | undefined {
    const { signer, limits } = this.#options;
    const room = limits.lineBytes - 2 * MAX_FRAMING_BYTES;
    const body = this.#kind.encodeResponse(nonce, result, room, allocate);
    return signer.signBodyIfFits(
      from,
      this.#kind.type,
      typeof body === 'string' ? Buffer.from(body) : body,
    );
  }

  #refuse(response: ServerResponse, reason: RefusalReason): undefined {
    if (response.destroyed || response.writableEnded) return;
    this.#options.counters.count(reason);
    sendProblem(response, reason);
  }
}
