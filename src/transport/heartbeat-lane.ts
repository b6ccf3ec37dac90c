/**
 * A second stream to a peer, which protects heartbeats and reads from head-of-line blocking
 * in the send queue, the socket buffers and the peer's parser. While the main stream may be backed
 * up, they are sent on both streams, and the Paxos core uses whichever copy arrives first. The
 * order of other messages is unaffected.
 */
import type { Buffer } from 'node:buffer';
import { bytesOfLine } from './line-splitter.ts';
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

export class HeartbeatLane {
  readonly #open: () => PeerLink;
  #link: PeerLink | undefined;
  #backlogBytes = 0;

  /** `open` creates the heartbeat stream, and is called when that stream is first needed. */
  constructor(open: () => PeerLink) {
    this.#open = open;
  }

  /** Call for each main-stream message. Returns whether it was copied to the heartbeat stream. */
  accompany(message: { readonly type: string }, line: readonly Buffer[]): boolean {
    if (!mayOvertake(message)) {
      const bytes = bytesOfLine(line);
      if (bytes <= SHORT_LINE_BYTES) return false;
      this.#backlogBytes = Math.min(MAX_BACKLOG_BYTES, this.#backlogBytes + bytes);
      return false;
    }
    if (BEATS.has(message.type))
      this.#backlogBytes = Math.max(0, this.#backlogBytes - BYTES_PER_BEAT);
    if (this.#backlogBytes < MIN_BACKLOG_BYTES) return false;
    this.#link ??= this.#open();
    return this.#link.send(line);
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
