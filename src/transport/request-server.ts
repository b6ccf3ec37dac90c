/** Answers single requests from peers: one frame comes in and one is sent back. */
import { Buffer } from 'node:buffer';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { MessageSigner, VerifiedMessage } from './message-signer.ts';
import { MAX_FRAMING_BYTES } from './signed-frame.ts';
import type { TransportLimits } from './limits.ts';
import { lineOf } from './line-splitter.ts';
import { sendProblem, type RefusalCounters, type RefusalReason } from './refusal.ts';
import type { RequestKind } from './messages/request-kind.ts';
import { STREAM_TYPE } from './routes.ts';
import type { Timers } from './timers.ts';

export interface RequestServerOptions<Request, Response> {
  readonly signer: MessageSigner;
  readonly counters: RefusalCounters;
  readonly limits: TransportLimits;
  readonly timers: Timers;
  readonly serve: (
    from: ReplicaId,
    request: Request,
    done: (result: Response | undefined) => void,
  ) => void;
  /** The request contained a valid frame, so its connection no longer counts as a stranger. */
  readonly onKnown: (request: IncomingMessage) => void;
}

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
    const cancelTimer = timers.after(limits.fetchMs, () => response.destroy());
    response.on('close', cancelTimer);
    response.on('error', () => response.destroy());
    const pieces: Buffer[] = [];
    let length = 0;
    request.on('data', (piece: Buffer) => {
      length += piece.length;
      pieces.push(piece);
      if (length > limits.firstLineBytes) this.#refuse(response, 'lineTooLong');
    });
    request.on('error', () => response.destroy());
    request.on('end', () => {
      if (!response.headersSent) this.#onBody(request, response, Buffer.concat(pieces));
    });
  }

  #onBody(request: IncomingMessage, response: ServerResponse, body: Buffer): void {
    const line = lineOf(body);
    if (line === undefined) return this.#refuse(response, 'badFrame');
    const received = this.#options.signer.verifyAs(line, (value) => this.#kind.parseRequest(value));
    if (typeof received === 'string') return this.#refuse(response, received);
    this.#options.onKnown(request);
    this.#respond(response, received);
  }

  #respond(
    response: ServerResponse,
    { frame, body }: VerifiedMessage<{ readonly nonce: string; readonly request: Request }>,
  ): void {
    const { limits, serve } = this.#options;
    if (this.#serving >= limits.fetchesServed) return this.#refuse(response, 'unavailable');
    this.#serving += 1;
    response.on('close', () => {
      this.#serving -= 1;
    });
    serve(frame.from, body.request, (result) => {
      if (response.destroyed) return;
      if (result === undefined) return this.#refuse(response, 'unavailable');
      const line = this.#seal(frame.from, body.nonce, result);
      if (line === undefined) return this.#refuse(response, 'lineTooLong');
      this.#send(response, line);
    });
  }

  #seal(to: ReplicaId, nonce: string, result: Response): Buffer | undefined {
    const { signer, limits } = this.#options;
    const room = limits.lineBytes - 2 * MAX_FRAMING_BYTES;
    const body = this.#kind.encodeResponse(nonce, result, room);
    return signer.signBodyIfFits(to, this.#kind.type, Buffer.from(body));
  }

  #send(response: ServerResponse, line: Buffer): void {
    response.writeHead(200, {
      'content-type': STREAM_TYPE,
      'content-length': line.length,
      'cache-control': 'no-store',
      connection: 'close',
    });
    response.end(line);
  }

  #refuse(response: ServerResponse, reason: RefusalReason): void {
    if (response.headersSent) return;
    this.#options.counters.count(reason);
    sendProblem(response, reason);
  }
}
