/**
 * Makes a recorded frame useless if repeating it would change something. Such a frame has a signed
 * `once` field (docs/internals/wire-format.md):
 *
 *   challenge  random, from the receiver's process, so a restart or another replica refuses it
 *   run        random, from the sender's process
 *   serial     counts the sender's frames. The receiver takes each serial of a run once
 *
 * No clock and no disk is involved. A request is never signed again after a refusal: refusals are
 * not signed, so the first copy may have been executed.
 */
import { randomBytes } from 'node:crypto';
import type { ServerResponse } from 'node:http';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { RefusalReason } from './refusal.ts';
import { CHALLENGE_HEADER } from './routes.ts';
import type { Envelope } from './signed-frame.ts';
import { afterSerial, judgeRun, SINGLE_USE, type UsedSerials } from './replay-rules.ts';

const CHALLENGE = /^[0-9a-f]{32}$/;
const SERIAL_DIGITS = 12;
/** The sender's side: the challenges that the peers gave in response to its streams. */
export class Challenges {
  readonly #byPeer = new Map<ReplicaId, string>();
  readonly #run = randomBytes(8).toString('hex');
  #serial = 0;

  /** Takes the header of a response. Without one, the peer may be too old to read `once`. */
  note(peer: ReplicaId, header: unknown): void {
    if (typeof header === 'string' && CHALLENGE.test(header)) this.#byPeer.set(peer, header);
    else this.#byPeer.delete(peer);
  }

  has(peer: ReplicaId): boolean {
    return this.#byPeer.has(peer);
  }

  /** A new `once` field, if a message of this type needs one and the peer has given a challenge. */
  onceFor(peer: ReplicaId, type: string): string | undefined {
    const challenge = SINGLE_USE.has(type) ? this.#byPeer.get(peer) : undefined;
    if (challenge === undefined) return undefined;
    this.#serial += 1;
    return challenge + this.#run + this.#serial.toString(16).padStart(SERIAL_DIGITS, '0');
  }
}

interface Challenged {
  challenge: string;
  /** Keyed by challenge and run. */
  readonly runs: Map<string, UsedSerials>;
}

/** The receiver's side. Give it only frames with a valid MAC. */
export class ReplayGuard {
  readonly #senders = new Map<ReplicaId, Challenged>();

  /** Checks a request, or a frame of an open stream. Returns why it is refused, if it is. */
  admit(frame: Envelope, type: string): RefusalReason | undefined {
    return SINGLE_USE.has(type) ? this.#useUp(frame) : undefined;
  }

  /** Checks a stream's first frame, whatever its type, and puts the challenge into the response. */
  admitStream(frame: Envelope, response: ServerResponse): RefusalReason | undefined {
    const refusal = this.#useUp(frame);
    response.setHeader(CHALLENGE_HEADER, this.#senderOf(frame).challenge);
    return refusal;
  }

  #useUp(frame: Envelope): RefusalReason | undefined {
    const { once } = frame;
    if (once === undefined) return 'wrongChallenge';
    const sender = this.#senderOf(frame);
    const name = once.slice(0, -SERIAL_DIGITS);
    const verdict = judgeRun(sender.challenge, sender.runs, name);
    if (verdict === 'wrongChallenge') return verdict;
    if (verdict === 'evicting') {
      sender.runs.clear();
      sender.challenge = newChallenge();
    }
    const serial = Number.parseInt(once.slice(-SERIAL_DIGITS), 16);
    const used = afterSerial(sender.runs.get(name) ?? { floor: 0, serials: [] }, serial);
    if (used === undefined) return 'replayed';
    sender.runs.set(name, used);
    return undefined;
  }

  #senderOf({ from }: Envelope): Challenged {
    const sender = this.#senders.get(from) ?? { challenge: newChallenge(), runs: new Map() };
    this.#senders.set(from, sender);
    return sender;
  }
}

function newChallenge(): string {
  return randomBytes(16).toString('hex');
}
