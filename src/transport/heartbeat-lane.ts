/**
 * A second stream to a peer, which protects heartbeats and reads from head-of-line blocking
 * in the send queue, the socket buffers and the peer's parser. While the main stream may be backed
 * up, they are sent on both streams, and the Paxos core uses whichever copy arrives first. The
 * order of other messages is unaffected.
 */
import type { Buffer } from 'node:buffer';
import { isSame } from '../paxos/ballot.ts';
import type { Accepted } from '../paxos/messages.ts';
import { bytesOfLine } from './line-splitter.ts';
import type { PeerMessage } from './messages/messages.ts';
import type { PeerLink } from './peer-link.ts';

/**
 * Assumed bytes drained per heartbeat interval. Socket buffer usage is not observable, so the
 * backlog estimate assumes a slow link.
 */
const BYTES_PER_BEAT = 4 * 1024;
/** Caps the backlog estimate, so heartbeat copies stop a bounded time after any burst. */
const MAX_BACKLOG_BYTES = 4 * 1024 * 1024;
/** Minimum estimated backlog at which heartbeats are copied to the second stream. */
const MIN_BACKLOG_BYTES = 32 * 1024;
/** Lines up to this size, such as votes and statuses, do not count towards the backlog. */
const SHORT_LINE_BYTES = 2 * 1024;

const BEATS = new Set(['heartbeat', 'heard']);
const OF_READS = new Set([
  'readIndex',
  'readIndexed',
  'confirmLeader',
  'leaderConfirmed',
  'confirmRead',
  'readConfirmed',
]);

export function mayOvertake({ type }: { readonly type: string }): boolean {
  return BEATS.has(type) || OF_READS.has(type);
}

type Vote = Pick<Accepted, 'epoch' | 'ballot' | 'slot'>;

function inSameBallot(one: Vote, other: Vote): boolean {
  return one.epoch === other.epoch && isSame(one.ballot, other.ballot);
}

export class HeartbeatLane {
  readonly #open: () => PeerLink;
  #link: PeerLink | undefined;
  #backlogBytes = 0;
  /** The highest slot that a long `accept` has carried. */
  #newest: Vote | undefined;
  /** Whether that `accept` is the last long message, so that its vote shows an empty stream. */
  #isNewestLast = false;

  /** `open` creates the heartbeat stream, and is called when that stream is first needed. */
  constructor(open: () => PeerLink) {
    this.#open = open;
  }

  /** Call for each main-stream message. Returns whether it was copied to the heartbeat stream. */
  accompany(message: PeerMessage, line: readonly Buffer[]): boolean {
    if (!mayOvertake(message)) {
      const bytes = bytesOfLine(line);
      if (bytes <= SHORT_LINE_BYTES) return false;
      this.#backlogBytes = Math.min(MAX_BACKLOG_BYTES, this.#backlogBytes + bytes);
      this.#noteLong(message);
      return false;
    }
    if (BEATS.has(message.type))
      this.#backlogBytes = Math.max(0, this.#backlogBytes - BYTES_PER_BEAT);
    if (this.#backlogBytes < MIN_BACKLOG_BYTES) return false;
    this.#link ??= this.#open();
    return this.#link.send(line);
  }

  /** Only the first `accept` of a slot counts: a vote does not say which copy it answers. */
  #noteLong(message: PeerMessage): void {
    this.#isNewestLast = false;
    if (message.type !== 'accept') return;
    const newest = this.#newest;
    if (newest && inSameBallot(newest, message) && message.slot <= newest.slot) return;
    this.#newest = { epoch: message.epoch, ballot: message.ballot, slot: message.slot };
    this.#isNewestLast = true;
  }

  /** Ends the copies once the peer has voted for the last long message. */
  hearVote(vote: Vote): void {
    const newest = this.#isNewestLast ? this.#newest : undefined;
    if (newest?.slot === vote.slot && inSameBallot(newest, vote)) this.#backlogBytes = 0;
  }

  /** Skips the reconnect backoff, because the peer is known to be back. */
  hurry(): void {
    this.#link?.hurry();
  }

  close(done: () => void): void {
    if (this.#link === undefined) done();
    else this.#link.close(done);
  }
}
