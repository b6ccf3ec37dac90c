/** The interface between a run's network and its processes, single-decree or Multi-Paxos. */
import type { Answer } from './clients.ts';
import type { Actor, Office, Row, Rule, Scene } from './run.ts';
import type { Reason } from './why.ts';

export interface Typed {
  readonly type: string;
}

export interface Processes<Message extends Typed> {
  readonly actors: readonly Actor[];
  /** True if two proposers have used the same round, so a round alone cannot identify a ballot. */
  readonly sharesRound: boolean;
  /** The commands that this process can currently execute. */
  verbsOf(name: string): readonly Verb[];
  action(name: string, order: Order): Reaction<Message>;
  receive(name: string, from: string, message: Message): Reaction<Message>;
  /** Crashes the process, discarding all state that is not on its disk. */
  crash(name: string): void;
  /** Restarts the process from the state on its disk. */
  restart(name: string): Reaction<Message>;
  wipe(name: string): void;
  setBroken(broken: ReadonlySet<Rule>): void;
  /** Formats a message for the diagram. */
  show(message: Message): string;
  rowsOf(name: string): readonly Omit<Row, 'isNew'>[];
  officeOf?(name: string): Office;
  log(): Scene['log'];
  /** The state of every process, for comparing two runs. */
  states(): unknown;
  /** The proposed and the learned values, by process. */
  values(): {
    readonly proposed: readonly (readonly [string, string])[];
    readonly learned: readonly (readonly [string, string])[];
  };
}

export type Verb =
  | 'propose'
  | 'campaign'
  | 'retransmit'
  | 'ask'
  | 'tick'
  | 'write'
  | 'read'
  | 'copy'
  | 'restore'
  | 'replace';

/** A command for a simulated process, such as `propose` or `tick`. */
export interface Order {
  readonly verb: Verb;
  /** The value to propose or write. */
  readonly value: string | undefined;
  /** The processes to contact; all if empty. */
  readonly to: readonly string[];
  /** For a client's request: the message delays that have passed so far. */
  readonly atDelay?: number;
}

/** The result of one step of one process. */
export interface Reaction<Message extends Typed> {
  readonly sends: readonly { readonly to: string; readonly message: Message }[];
  /** Human-readable descriptions of the state changes. */
  readonly facts: readonly string[];
  readonly why: Reason;
  /** The value chosen in this step, even if no process has learned it yet. */
  readonly chosen?: Choice | undefined;
  /** The value that the process now knows to be chosen. */
  readonly learned?: string | undefined;
  readonly answers?: readonly Answer[];
  /** Why the process refused the message, if it did. */
  readonly refusal?: string | undefined;
  /** True if a higher ballot preempted this attempt. The backoff policy schedules any retry. */
  readonly isPreempted?: boolean;
}

export interface Choice {
  readonly value: string;
  readonly slot?: number;
  /** True if a different value was already chosen, which violates safety. */
  readonly isSecond: boolean;
  /** The value that was chosen first in this slot. */
  readonly firstValue: string;
}
