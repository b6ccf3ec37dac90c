/**
 * The effects of the single-decree state machines. Execute them in order. An effect with `after`
 * waits until the write of that number is durable. If the process ends before that, the effect is
 * lost.
 */
import type { Ballot } from '../ballot.ts';
import type { Message, Party, Value } from './messages.ts';

/** Make `record` durable in place of the previous one. Writes are numbered from 1. */
export interface Write<Record> {
  readonly type: 'write';
  readonly write: number;
  readonly record: Record;
}

export interface Send<M extends Message> {
  readonly type: 'send';
  /** Number of the write that must be durable before this message leaves; 0 if there is none. */
  readonly after: number;
  readonly to: Party;
  readonly message: M;
}

/** A value is chosen, and this state machine has learned it. Emitted once. */
export interface Learned {
  readonly type: 'learned';
  readonly ballot: Ballot;
  readonly value: Value;
}

/**
 * An acceptor promised a higher ballot. The driver decides when to campaign again, because it has a
 * clock and randomness: at once, after a fixed delay (which makes a livelock last), after a random
 * delay, or not at all while another proposer leads (PMS 2.4).
 */
export interface Preempted {
  readonly type: 'preempted';
  readonly ballot: Ballot;
  readonly promised: Ballot;
}
