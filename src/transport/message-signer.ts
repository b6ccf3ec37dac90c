/** Signs messages to peers, and verifies each line from a peer before anything else sees it. */
import { Buffer } from 'node:buffer';
import type { KeyObject } from 'node:crypto';
import { type Allocate, allocateNew } from '../runtime/scratch.ts';
import { assert } from '../runtime/assert.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import { OLDEST_SERVED_LEVEL } from '../paxos/cluster-level.ts';
import { newestLevelOf } from '../levels/level-versions.ts';
import { BodyMacs } from './body-macs.ts';
import type { PeerDirectory } from './peer-directory.ts';
import { PeerKeys } from './peer-keys.ts';
import {
  MAX_FRAMING_BYTES,
  signFrame,
  signLongFrame,
  type Envelope,
  type FrameHeader,
} from './signed-frame.ts';
import { parseMessage } from './messages/message-decoder.ts';
import { encodeBody } from './messages/message-encoder.ts';
import { PROBE_TYPE, type StreamMessage } from './messages/messages.ts';
import type { RefusalReason } from './refusal.ts';
import { Challenges } from './replay-guard.ts';
import { Malformed, typeOf } from './messages/json-checks.ts';

export interface VerifiedMessage<Body> {
  readonly frame: Envelope;
  readonly body: Body;
}

/** Returns why a frame with a valid MAC is refused as a replay, if it is. */
type ReplayCheck = (frame: Envelope, type: string) => RefusalReason | undefined;

/** Minimum body size for GMAC. Below it, setting up the cipher costs more than it saves. */
const LONG_BODY_BYTES = 4_096;

export class MessageSigner {
  readonly challenges = new Challenges();
  readonly #keys: PeerKeys;
  readonly #directory: PeerDirectory;
  readonly #maxLineBytes: number;
  readonly #allocate: Allocate;
  readonly #bodyMacs = new BodyMacs();
  /** Peers whose status has shown too old a version. Until their next `hello`, only probes pass. */
  readonly #tooOld = new Set<ReplicaId>();
  #lastSigned:
    | { readonly body: Buffer; readonly key: KeyObject; readonly bodyMac: string }
    | undefined;
  #lastMessage: StreamMessage | undefined;
  #lastBody: Buffer = Buffer.alloc(0);

  /**
   * `keys` may be a single key if the secret is never rotated. `allocate` provides the bodies of
   * messages, and must return another `Buffer` object each time.
   */
  constructor(
    keys: PeerKeys | KeyObject,
    directory: PeerDirectory,
    maxLineBytes: number,
    allocate = allocateNew,
  ) {
    this.#allocate = allocate;
    this.#keys = keys instanceof PeerKeys ? keys : new PeerKeys({ newest: keys });
    this.#directory = directory;
    this.#maxLineBytes = maxLineBytes;
  }

  /** If the same object is sent to several peers in a row, it is encoded once. */
  sign(to: ReplicaId, message: StreamMessage): Buffer {
    return this.signBody(to, message.type, this.#bodyOf(message));
  }

  signBody(to: ReplicaId, type: string, body: Buffer): Buffer {
    const pieces = this.#signInPieces(this.#headerTo(to, type), body);
    const [first] = pieces;
    return pieces.length === 1 && first !== undefined ? first : Buffer.concat(pieces);
  }

  #headerTo(to: ReplicaId, type: string): FrameHeader {
    const header = this.#directory.headerTo(to, type);
    const once = this.challenges.onceFor(to, type);
    return once === undefined ? header : { once, ...header };
  }

  #signInPieces(header: FrameHeader, body: Buffer): readonly Buffer[] {
    assert(this.#fits(body), 'a message must not exceed the line limit');
    const key = this.#keys.for(header.to);
    if (body.length < LONG_BODY_BYTES) return [signFrame(key, header, body)];
    // Reuse the body MAC across peers, unless they use different secrets.
    if (this.#lastSigned?.body !== body || this.#lastSigned.key !== key) {
      this.#lastSigned = { body, key, bodyMac: this.#bodyMacs.sign(key, body) };
    }
    return signLongFrame(key, header, this.#lastSigned);
  }

  /** Signs a `hello` with our newest secret, to show the peer that it can switch to that secret. */
  signNewestHello(to: ReplicaId): Buffer {
    const header = this.#headerTo(to, 'hello');
    return signFrame(this.#keys.newest, header, encodeBody({ type: 'hello' }));
  }

  /** Signs a message. Returns the frame as a list of buffers, or `undefined` if it is too large. */
  signIfFits(to: ReplicaId, message: StreamMessage): readonly Buffer[] | undefined {
    const body = this.#bodyOf(message);
    if (!this.#fits(body)) return undefined;
    return this.#signInPieces(this.#headerTo(to, message.type), body);
  }

  /** Signs a response. It needs no `once`, because it repeats the nonce of its request. */
  signBodyIfFits(to: ReplicaId, type: string, body: Buffer): readonly Buffer[] | undefined {
    if (!this.#fits(body)) return undefined;
    return this.#signInPieces(this.#directory.headerTo(to, type), body);
  }

  #bodyOf(message: StreamMessage): Buffer {
    if (message !== this.#lastMessage) {
      this.#lastBody = encodeBody(message, this.#allocate);
      this.#lastMessage = message;
    }
    return this.#lastBody;
  }

  #fits(body: Buffer): boolean {
    return body.length + MAX_FRAMING_BYTES <= this.#maxLineBytes;
  }

  /** Verifies and parses one line received on a peer's stream. */
  verify(line: Buffer, checkReplay?: ReplayCheck): VerifiedMessage<StreamMessage> | RefusalReason {
    const verified = this.verifyAs(line, parseMessage, checkReplay);
    if (typeof verified === 'string' || verified.body.type !== 'status') return verified;
    if (newestLevelOf(verified.body.version) >= OLDEST_SERVED_LEVEL) return verified;
    this.#tooOld.add(verified.frame.from);
    return 'badVersion';
  }

  /**
   * Verifies a line and parses its body. `parse` must throw `Malformed` for an invalid body, and is
   * called only if the peer directory allows this message type from the sender.
   */
  verifyAs<Body>(
    line: Buffer,
    parse: (body: unknown) => Body,
    checkReplay?: ReplayCheck,
    allocate?: Allocate,
  ): VerifiedMessage<Body> | RefusalReason {
    const verified = this.#keys.verify(line, this.#bodyMacs, allocate);
    if (typeof verified === 'string') return verified;
    const { frame, key } = verified;
    try {
      const type = typeOf(frame.body);
      // Even a frame that the directory refuses is used up, since it might be allowed later.
      const replay = checkReplay?.(frame, type);
      if (replay === undefined) this.#keys.noteUse(frame.from, key, type === 'hello');
      const refusal = this.#directory.judge(frame, type) ?? replay;
      if (refusal !== undefined) return refusal;
      if (type === 'hello') this.#tooOld.delete(frame.from);
      if (this.#tooOld.has(frame.from) && type !== PROBE_TYPE) return 'badVersion';
      return { frame, body: parse(frame.body) };
    } catch (error) {
      if (error instanceof Malformed) return 'badMessage';
      throw error;
    }
  }
}
