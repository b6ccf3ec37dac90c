/**
 * Works out why a replica refused a ballot. A `rejected` message gives no reason. Either a higher
 * ballot is promised, or the replica protects a leader or candidate (`protectsLeader` in
 * src/paxos), and then its earlier steps show which one.
 */
import { type Ballot, isHigher } from '../../paxos/ballot.ts';
import type { Refusal, Step } from './recording.ts';

type Seen = Pick<Step, 'ballot' | 'on' | 'topic'>;

/** The reason that a replica has after a step with this topic, until the next such step. */
const REASONS = new Map<string, Refusal['why']>([
  ['boot', 'started'],
  ['elected', 'leads'],
  ['leader', 'leads'],
  ['follows', 'follows'],
  ['promised', 'backs'],
  ['candidate', 'waits'],
  ['follower', 'waits'],
  ['leaderless', 'waits'],
]);

export class Refusals {
  readonly #latest = new Map<string, Seen>();

  see(step: Seen): void {
    const { ballot, on, topic } = step;
    // A promise may reach the disk after the replica has campaigned with or followed its ballot.
    if (topic === 'promised' && this.#latest.get(on)?.ballot === ballot) return;
    if (REASONS.has(topic)) this.#latest.set(on, step);
  }

  /** Call it when the message is sent: by the time it arrives, the sender may have moved on. */
  of(sender: string, ballot: string, promised: string): Refusal {
    if (isHigher(ballotOf(promised), ballotOf(ballot))) return { why: 'outbid', promised };
    const why = REASONS.get(this.#latest.get(sender)?.topic ?? '') ?? 'waits';
    const isOwn = sender === `R${ballotOf(promised).leader}`;
    return { why: why === 'backs' && isOwn ? 'waits' : why, promised };
  }
}

function ballotOf(text: string): Ballot {
  const [round = 0, leader = 0] = text.split('.').map(Number);
  return { round, leader };
}
