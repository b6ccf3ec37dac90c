/**
 * What a drawing of messages holds: lanes for the processes, and one event a row, from top to
 * bottom in the order of time. It does not know where the events come from: the course plays them,
 * the simulator or a server's trace recorded them.
 */
export interface Lane {
  readonly name: string;
  /** The heading above neighbouring lanes of the same kind, as in "Acceptors". */
  readonly group?: string;
}

export interface DrawnEvent {
  /** The lane where it happens; for a message, the one it reaches. */
  readonly on: string;
  /** What happened, or the message: `prepare(4)`. */
  readonly text: string;
  /** Only a message has a sender. */
  readonly from?: string;
  /** The row, from 0, of the event in which the message was sent, if the drawing has it. */
  readonly sentAt?: number;
  /** Absent if the message arrived and was not refused. */
  readonly end?: 'refused' | 'lost' | 'under way';
  /** Stands beside the cross of a message that was refused or lost. */
  readonly reason?: string;
  /** What changed by it. */
  readonly facts?: readonly string[];
  readonly mark?: Mark;
  /** When it happened, ready to show: `12.4 ms`. */
  readonly time?: string;
  /** From here on, the process is in this state. */
  readonly becomes?: 'up' | 'down' | 'paused';
  /** The phase of Paxos, 1 or 2, by which messages are coloured. */
  readonly phase?: 1 | 2;
}

/** What stands out from the other events. */
export interface Mark {
  /** `chosen` and `alarm` are lines across the drawing; `learned` stands at the process. */
  readonly kind: 'chosen' | 'learned' | 'alarm';
  readonly text: string;
}

export interface Drawing {
  readonly lanes: readonly Lane[];
  readonly events: readonly DrawnEvent[];
}
