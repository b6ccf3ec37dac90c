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
import type { PeerDirectory } from './peer-directory.ts';
import type { RefusalReason } from './refusal.ts';
import { CHALLENGE_HEADER } from './routes.ts';
import type { Envelope } from './signed-frame.ts';

/**
 * A `hello` replaces the sender's stream, a handover that has failed would begin again, and a fetch
 * holds back the log or ends the sender's snapshot. The other requests only read, and the other
 * messages are idempotent or, like `forward`, filtered by the replica.
 */
const SINGLE_USE: ReadonlySet<string> = new Set([
  'hello',
  'handOver',
  'takeOver',
  'order',
  'fetchChosen',
  'fetchSnapshot',
]);

const CHALLENGE = /^[0-9a-f]{32}$/;
const SERIAL_DIGITS = 12;
/** How many later frames may overtake a frame on other connections. */
export const REMEMBERED_SERIALS = 256;
/** How many processes of one peer are remembered before it gets a new challenge. */
export const REMEMBERED_RUNS = 16;

/** The sender's side: the challenges that the peers gave in response to its streams. */
export class Challenges {
  readonly #byPeer = new Map<ReplicaId, string>();
  readonly #run = randomBytes(8).toString('hex');
  #serial = 0;

  /** Takes the header of a response. Versions before 0.7.0 send none, and refuse `once`. */
  note(peer: ReplicaId, header: unknown): void {
    if (typeof header === 'string' && CHALLENGE.test(header)) this.#byPeer.set(peer, header);
    else this.forget(peer);
  }

  forget(peer: ReplicaId): void {
    this.#byPeer.delete(peer);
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
  /** The used serials, keyed by challenge and run. All serials up to `floor` count as used. */
  readonly runs: Map<string, { floor: number; readonly serials: Set<number> }>;
}

/** The receiver's side. Give it only frames with a valid MAC. */
export class ReplayGuard {
  readonly #directory: PeerDirectory;
  readonly #senders = new Map<ReplicaId, Challenged>();

  constructor(directory: PeerDirectory) {
    this.#directory = directory;
  }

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
    const { from, fromIncarnation, once } = frame;
    if (once === undefined) {
      const directory = this.#directory;
      // A stranger may be of any version. It can only introduce itself and learn why it is refused.
      const isNeeded = directory.needsChallenges && directory.isExpected(from, fromIncarnation);
      return isNeeded ? 'wrongChallenge' : undefined;
    }
    const used = runOf(this.#senderOf(frame), once.slice(0, -SERIAL_DIGITS));
    if (used === undefined) return 'wrongChallenge';
    const serial = Number.parseInt(once.slice(-SERIAL_DIGITS), 16);
    if (serial <= used.floor || used.serials.has(serial)) return 'replayed';
    used.serials.add(serial);
    if (used.serials.size > REMEMBERED_SERIALS) {
      used.floor = Math.min(...used.serials);
      used.serials.delete(used.floor);
    }
    return undefined;
  }

  #senderOf({ from }: Envelope): Challenged {
    const sender = this.#senders.get(from) ?? { challenge: newChallenge(), runs: new Map() };
    this.#senders.set(from, sender);
    return sender;
  }
}

/** A new run needs the current challenge, which changes whenever runs are forgotten. */
function runOf(sender: Challenged, name: string) {
  const { challenge, runs } = sender;
  if (!runs.has(name) && name.startsWith(challenge)) {
    if (runs.size >= REMEMBERED_RUNS) {
      runs.clear();
      sender.challenge = newChallenge();
    }
    runs.set(name, { floor: 0, serials: new Set() });
  }
  return runs.get(name);
}

function newChallenge(): string {
  return randomBytes(16).toString('hex');
}
