/**
 * A run of Paxos in the course: the code of the server (`src/paxos`) executes, and the reader decides
 * what the network, the disks and the clock do. A run is a setting and a list of actions. The same
 * actions always lead to the same scene (`scene.ts`), so going back is a shorter list, and an action
 * there starts a branch.
 */
import type { CoreLimits } from '../../paxos/core-limits.ts';
import type { Role } from '../../paxos/core-state.ts';

export interface Run {
  readonly setting: Setting;
  readonly actions: readonly Action[];
}

export interface Actor {
  readonly name: string;
  readonly role: 'proposer' | 'acceptor' | 'learner' | 'replica';
}

export interface Setting {
  /** `P1 A1 A2 A3 L1`: proposers, acceptors and learners of one value. `R1 R2 R3`: replicas of a log. */
  readonly actors: readonly string[];
  /** The highest round that an actor has heard of at the start; 0 for all others. */
  readonly rounds?: Readonly<Record<string, number>>;
  /** Ticks that a message of a type travels once the clock runs (`wait`); 1 for all others. */
  readonly travelTicks?: Readonly<Record<string, number>>;
  /** Types of messages that are neither delivered nor shown. */
  readonly hidden?: readonly string[];
  /** `never` if absent. */
  readonly backOff?: BackOff;
  /** Shows ballots as `round.proposer`, even if no two proposers use the same round. */
  readonly hasFullBallots?: boolean;
  /** Replaces the timeouts of the server. Links do not hold this and the next two fields. */
  readonly limits?: Partial<CoreLimits>;
  /** Decides the random part of each replica's timeout. */
  readonly seed?: number;
  /** A crash is a power cut: no connection is closed, so the others only notice the silence. */
  readonly areCrashesSilent?: boolean;
}

/** When a proposer whose ballot was refused tries again by itself, while the clock runs. */
export type BackOff =
  | { readonly how: 'never' }
  /** After a random number of ticks from `low` to `high`. If they are equal, the delay is fixed. */
  | { readonly how: 'random'; readonly low: number; readonly high: number; readonly seed: number }
  /** Only the leader tries again. */
  | { readonly how: 'leader'; readonly leader: string };

/**
 * The rules that the reader can break, named for what they demand: an acceptor remembers its promise
 * and its vote after a restart; only a majority decides; a proposer gives up its own value for one
 * that may be chosen; an acceptor accepts nothing below its promise; a vote binds it as a promise
 * does.
 */
export const RULES = ['remember', 'majority', 'inherit', 'promise', 'bind'] as const;
export type Rule = (typeof RULES)[number];

/** What the reader or a scenario does. Plain data, so that a link can hold a whole run. */
export type Action =
  /** `to` names the acceptors to contact; without it, all of them. */
  | {
      readonly type: 'propose' | 'campaign';
      readonly who: string;
      readonly value?: string;
      readonly to?: readonly string[];
    }
  /**
   * `deliver` and `drop` end a message. `duplicate` delivers a copy. `delay` lets all others
   * overtake it.
   */
  | {
      readonly type: 'deliver' | 'drop' | 'duplicate' | 'delay';
      readonly message: number;
    }
  /**
   * `crash` keeps the disk, and `wipe` empties it. `retransmit` repeats the request of a proposer,
   * and `ask` asks the acceptors for their votes.
   */
  | {
      readonly type: 'crash' | 'restart' | 'wipe' | 'pause' | 'resume' | 'retransmit' | 'ask';
      readonly who: string;
    }
  /** One direction of a link. What arrives over a cut link is lost. */
  | { readonly type: 'cut' | 'heal'; readonly from: string; readonly to: string }
  | { readonly type: 'break' | 'mend'; readonly rule: Rule }
  /** Time passes for one replica, which may then send a heartbeat or campaign. 1 tick by default. */
  | { readonly type: 'tick'; readonly who: string; readonly ticks?: number }
  /** Time passes for everybody, and messages that are due arrive. 1 tick by default. */
  | { readonly type: 'wait'; readonly ticks?: number }
  | { readonly type: 'backOff'; readonly backOff: BackOff }
  /** Messages of this type are neither delivered nor shown, until `show`. */
  | { readonly type: 'hide' | 'show'; readonly messages: string };

/** One line of the drawing. */
export interface Moment {
  /** `refused`: the message arrived, and its receiver refused it. */
  readonly kind: 'action' | 'arrives' | 'refused' | 'lost';
  /** For an action, who did it. Absent if it concerns everybody. */
  readonly from?: string;
  readonly to?: string;
  /** Index of the moment in which the message was sent. */
  readonly sentAt?: number;
  readonly text: string;
  /** What followed at once, in words. */
  readonly facts: readonly string[];
  readonly why: Why;
  /** Why the receiver refused the message, in a few words. */
  readonly refusal?: string;
  /** The state of the process from here on, if it changed. */
  readonly becomes?: 'up' | 'down' | 'paused';
  /** The value that was chosen in this moment, whether or not anybody knows it yet. */
  readonly chosen?: string;
  /** The slot of `chosen`, for replicas. */
  readonly slot?: number;
  /** Another value had been chosen before: Paxos is broken. */
  readonly isSecondValue?: boolean;
  /** The value that somebody now knows to be chosen: `to`, or `from` if it was an action. */
  readonly learned?: string;
  /** Index of the action that led to this moment. */
  readonly action: number;
}

export interface Why {
  /** Its key in `why.ts`. */
  readonly name: string;
  readonly sentence: string;
  readonly rule?: '1a' | '1b' | '2a' | '2b';
  /** A section, such as `PMS 2.2`: Paxos Made Simple. */
  readonly paper?: string;
  /** The line of our source that decided, and its text. */
  readonly source: { readonly file: string; readonly line: number; readonly code: string };
}

export interface MessageInFlight {
  readonly id: number;
  readonly from: string;
  readonly to: string;
  readonly text: string;
  /** Index of the moment in which it was sent. */
  readonly sentAt: number;
  /** When it left and when it arrives, if the clock runs. */
  readonly ticks: readonly [sent: number, due: number];
}

export interface Row {
  readonly name: string;
  readonly value: string;
  /** Survives a crash. */
  readonly isDurable: boolean;
  /** Changed by the last action. */
  readonly isNew: boolean;
}

export interface Table {
  readonly who: string;
  readonly isUp: boolean;
  readonly isPaused: boolean;
  readonly rows: readonly Row[];
  /** Only a replica has one. */
  readonly office?: Office | undefined;
}

export interface Office {
  readonly role: Role['name'];
  /** How much of a follower's election timer is left, from 1 to 0. */
  readonly timer: number;
}

/** A slot of the log at one replica. */
export interface Cell {
  readonly who: string;
  /** The proposal that the replica accepted last in this slot. */
  readonly accepted?: { readonly ballot: string; readonly command: string };
  /** The replica knows that the command is chosen. */
  readonly isLearned: boolean;
  /** Its state machine has executed the command. */
  readonly isApplied: boolean;
  /** What it executed: `NOOP`, or a command in quotes. */
  readonly executed?: string;
}

export interface Scene {
  readonly actors: readonly Actor[];
  readonly moments: readonly Moment[];
  /** Oldest first: the first one is what a step forwards delivers. */
  readonly inFlight: readonly MessageInFlight[];
  readonly tables: readonly Table[];
  /** The log of replicas, by slot; empty for a single value. */
  readonly log: readonly {
    readonly slot: number;
    /** The command that a majority accepted, whether or not anybody knows it yet. */
    readonly chosen?: string;
    readonly cells: readonly Cell[];
  }[];
  readonly broken: readonly Rule[];
  readonly cuts: readonly { readonly from: string; readonly to: string }[];
  /** What can be done now. A `propose` without a value takes any. */
  readonly possible: readonly Action[];
  /** Indices of actions that were not possible. They changed nothing. */
  readonly ignored: readonly number[];
}
