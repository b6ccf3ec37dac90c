/**
 * How a message travels: as an object with the header of its frame or, in some worlds, as the bytes
 * of a real frame, sealed and opened by the transport's own code. On arrival, the receiver's
 * directory checks the header (I22).
 *
 * Occasionally a corrupted form is tried first, as from a stranger, from another incarnation, or
 * from a bad cable. The receiver must refuse it, so trying it changes nothing.
 */
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import { asBuffer } from '../../../../src/storage/database/bytes.ts';
import type { PeerDirectory } from '../../../../src/transport/peer-directory.ts';
import { MessageSigner } from '../../../../src/transport/message-signer.ts';
import { type Envelope, type FrameHeader, macKey } from '../../../../src/transport/signed-frame.ts';
import { DEFAULT_LIMITS } from '../../../../src/transport/limits.ts';
import { encodeMessage } from '../../../../src/transport/messages/message-encoder.ts';
import { isBootstrapType, type PeerMessage } from '../../../../src/transport/messages/messages.ts';
import { violate } from '../ghost/invariant.ts';
import type { Random } from '../random.ts';

/** The share of arrivals that are first tried in a corrupted form. */
const SPOILED = 1 / 32;
const STRANGER = 'f'.repeat(32);
const UNKNOWN_REPLICA = 60;
const KEY = macKey(undefined);

export interface Arrived {
  readonly frame: Envelope;
  readonly message: PeerMessage;
}

/** Opens the message for one arriving copy. Undefined if the receiver refuses it. */
export type Parcel = (receiver: PeerDirectory) => Arrived | undefined;

export class Wire {
  readonly #isFramed: boolean;
  readonly #random: Random;
  readonly #signers = new WeakMap<PeerDirectory, MessageSigner>();

  constructor(isFramed: boolean, random: Random) {
    this.#isFramed = isFramed;
    this.#random = random;
  }

  pack(sender: PeerDirectory, to: ReplicaId, message: PeerMessage): Parcel {
    const header = sender.headerTo(to, message.type);
    const line = this.#isFramed ? this.#signerOf(sender).sign(to, message) : undefined;
    return (receiver) => {
      if (this.#random.chance(SPOILED)) this.#tryForged(receiver, header, message);
      if (line === undefined) return judged(receiver, { ...header, body: message }, message);
      if (this.#random.chance(SPOILED)) this.#tryDamaged(receiver, line);
      return this.#open(receiver, line.subarray(0, -1), message);
    };
  }

  /**
   * Undefined if the receiver refuses the sender or the addressee. Otherwise the message must
   * arrive as it was sent.
   */
  #open(receiver: PeerDirectory, line: Uint8Array, sent: PeerMessage): Arrived | undefined {
    const received = this.#signerOf(receiver).verify(asBuffer(line));
    if (typeof received === 'string') {
      if (!received.startsWith('bad')) return undefined;
      return violate('I22: an intact frame is accepted', `${received}: ${sent.type}`);
    }
    const { frame, body } = received;
    if (body.type === 'hello' || !isSameText(encodeMessage(body), encodeMessage(sent))) {
      return violate('I22: a message arrives as it was sent', sent.type);
    }
    return { frame, message: body };
  }

  #tryForged(receiver: PeerDirectory, header: FrameHeader, body: PeerMessage): void {
    if (isBootstrapType(body.type)) return;
    const forged = this.#random.pick([
      { ...header, cluster: STRANGER },
      { ...header, fromIncarnation: STRANGER },
      { ...header, toIncarnation: STRANGER },
      { ...header, to: header.from },
      { ...header, from: UNKNOWN_REPLICA },
    ]);
    if (receiver.judge({ ...forged, body }, body.type) !== undefined) return;
    violate('I22: a frame of another cluster, incarnation or replica is refused', body.type);
  }

  /** One bit is flipped, or the end is missing. */
  #tryDamaged(receiver: PeerDirectory, line: Uint8Array): void {
    const random = this.#random;
    const damaged = new Uint8Array(line.subarray(0, -1));
    const bit = random.between(0, 8 * damaged.length - 1);
    damaged[bit >> 3] = (damaged[bit >> 3] ?? 0) ^ (1 << (bit & 7));
    const cut = line.subarray(0, random.between(0, line.length - 2));
    const spoiled = random.chance(0.5) ? damaged : cut;
    if (typeof this.#signerOf(receiver).verify(asBuffer(spoiled)) === 'string') return;
    violate('I22: a damaged frame is refused', `bit ${bit}`);
  }

  #signerOf(directory: PeerDirectory): MessageSigner {
    const known = this.#signers.get(directory);
    if (known !== undefined) return known;
    const signer = new MessageSigner(KEY, directory, DEFAULT_LIMITS.lineBytes);
    this.#signers.set(directory, signer);
    return signer;
  }
}

function judged(
  receiver: PeerDirectory,
  frame: Envelope,
  message: PeerMessage,
): Arrived | undefined {
  return receiver.judge(frame, message.type) === undefined ? { frame, message } : undefined;
}

/** Compares JSON regardless of the order of an object's fields. */
function isSameText(a: string, b: string): boolean {
  return a === b || inOrder(a) === inOrder(b);
}

function inOrder(text: string): string {
  return JSON.stringify(JSON.parse(text), (_, value: unknown) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
    return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
  });
}
