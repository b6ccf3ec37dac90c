/**
 * The data model of a sequence diagram: one lane per process and one event per row, with time
 * running downwards. The events can come from the course, the simulator or a server's trace.
 */
export interface Lane {
  readonly name: string;
  /** The heading above neighbouring lanes of the same kind, as in "Acceptors". */
  readonly group?: string;
}

export interface DrawnEvent {
  /** The lane on which the event happens. For a message, this is the receiver. */
  readonly on: string;
  /** The event's label: a description, or a message such as `prepare(4)`. */
  readonly text: string;
  /** The sender's lane. Set only for messages. */
  readonly from?: string;
  /** 0-based row of the event that sent the message, if the diagram includes it. */
  readonly sentAt?: number;
  /** The message's outcome. Absent if it arrived and was not refused. */
  readonly end?: 'refused' | 'lost' | 'under way';
  /** Why the message was refused or lost. Shown beside the cross that ends its arrow. */
  readonly reason?: string;
  /** Descriptions of the state changes that the event caused. */
  readonly facts?: readonly string[];
  readonly mark?: Mark;
  /** The event's formatted time, such as `12.4 ms`. */
  readonly time?: string;
  /** The process's new state, if this event changes it. */
  readonly becomes?: 'up' | 'down' | 'paused';
  /** The phase of Paxos, 1 or 2, by which messages are coloured. */
  readonly phase?: 1 | 2;
}

/** A highlight on an important event. */
export interface Mark {
  /** `chosen` and `alarm` are drawn as full-width banners, `learned` as a label on the lane. */
  readonly kind: 'chosen' | 'learned' | 'alarm';
  readonly text: string;
}

export interface Drawing {
  readonly lanes: readonly Lane[];
  readonly events: readonly DrawnEvent[];
}
