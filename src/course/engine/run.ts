/**
 * Types for a simulated Paxos run in the course. The server's real code (`src/paxos`) executes,
 * while the user controls the network, the disks and the clock. A run is an initial `Setting` plus
 * a list of actions. Replay is deterministic (`scene.ts`), so stepping back replays a prefix of the
 * list, and a new action at that point starts a branch.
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
  /** Process names: `P1 A1 A2 A3 L1` for single-decree Paxos, or `R1 R2 R3` for Multi-Paxos. */
  readonly actors: readonly string[];
  /** The highest round that each actor has seen at the start. Defaults to 0. */
  readonly rounds?: Readonly<Record<string, number>>;
  /** Latency in ticks by message type, used while the clock runs (`wait`). Defaults to 1. */
  readonly travelTicks?: Readonly<Record<string, number>>;
  /** Types of messages that are neither delivered nor shown. */
  readonly hidden?: readonly string[];
  /** The proposers' retry policy. Defaults to `never`. */
  readonly backOff?: BackOff;
  /** Shows ballots as `round.proposer`, even if no two proposers use the same round. */
  readonly hasFullBallots?: boolean;
  /** Clients can write and read at every replica, and the leader shares its votes. */
  readonly hasClients?: boolean;
  /** Turns that shortcut off: the leader keeps its votes, and announces what is chosen. */
  readonly keepsVotes?: boolean;
  /** Disks can be copied and restored, and messages carry the counts that reveal an old copy. */
  readonly hasOldDisks?: boolean;
  /** The last replica has no vote yet. A leader can let it replace the first. */
  readonly hasNewcomer?: boolean;
  /** The number of first actions that only set the stage. They are not shown, nor is this saved. */
  readonly startsAt?: number;
  /** Overrides the server's timeouts. Not saved in URLs, nor are `seed` and `areCrashesSilent`. */
  readonly limits?: Partial<CoreLimits>;
  /** Seeds the jitter of each replica's election timeout. */
  readonly seed?: number;
  /** If true, a crash closes no connections, as in a power cut. Peers detect it by timeout. */
  readonly areCrashesSilent?: boolean;
}

/** Retry policy for a proposer whose ballot was rejected. Applies while the clock runs. */
export type BackOff =
  | { readonly how: 'never' }
  /** Retries after a random delay of `low` to `high` ticks. Equal bounds give a fixed delay. */
  | { readonly how: 'random'; readonly low: number; readonly high: number; readonly seed: number }
  /** Only the proposer designated as leader retries. */
  | { readonly how: 'leader'; readonly leader: string };

/**
 * The Paxos rules that the user can break:
 * - `remember`: an acceptor keeps its promise and its vote across a restart.
 * - `majority`: a decision requires a majority.
 * - `inherit`: a proposer adopts a value that may already be chosen, instead of its own.
 * - `promise`: an acceptor accepts no ballot lower than the one it promised.
 * - `bind`: accepting a ballot also counts as promising it.
 * - `bound`: a read waits for every slot whose vote the leader has shared. Only with clients.
 * - `suspect`: a replica whose disk has lost writes does not vote. Only with old disks.
 * - `stop`: the old voters decide no slot after a change of the members. Only with a newcomer.
 */
export const VOTING_RULES = ['remember', 'majority', 'inherit', 'promise', 'bind'] as const;
export const RULES = [...VOTING_RULES, 'bound', 'suspect', 'stop'] as const;
export type Rule = (typeof RULES)[number];

/** The rules that the user can break in a run. */
export function rulesOf({ hasClients, hasNewcomer, hasOldDisks }: Setting): readonly Rule[] {
  if (hasOldDisks === true) return ['suspect'];
  if (hasNewcomer === true) return ['stop'];
  return hasClients === true ? [...VOTING_RULES, 'bound'] : VOTING_RULES;
}

/** An action by the user or a script. Plain data, so that a whole run can be encoded in a URL. */
export type Action =
  /** Makes a process propose or campaign. `to` lists the acceptors to contact (default: all). */
  | {
      readonly type: 'propose' | 'campaign';
      readonly who: string;
      readonly value?: string;
      readonly to?: readonly string[];
    }
  /** A client's request at a replica: `write` adds a word to the list, and `read` returns it. */
  | { readonly type: 'write' | 'read'; readonly who: string; readonly value?: string }
  /**
   * `deliver` and `drop` remove a message from the network. `duplicate` delivers a copy. `delay`
   * lets all other messages overtake it.
   */
  | {
      readonly type: 'deliver' | 'drop' | 'duplicate' | 'delay';
      readonly message: number;
    }
  /**
   * Actions on one process. `crash` preserves its disk, and `wipe` erases it. `retransmit` resends
   * a proposer's request, and `ask` queries the acceptors for their votes.
   */
  | {
      readonly type: 'crash' | 'restart' | 'wipe' | 'pause' | 'resume' | 'retransmit' | 'ask';
      readonly who: string;
    }
  /**
   * What an operator does to a replica: `copy` its disk, `restore` that copy and restart it, or
   * have it, as the leader, `replace` a voter by the newcomer.
   */
  | { readonly type: 'copy' | 'restore' | 'replace'; readonly who: string }
  /** Cuts or heals one direction of a link. Messages that arrive over a cut link are lost. */
  | { readonly type: 'cut' | 'heal'; readonly from: string; readonly to: string }
  | { readonly type: 'break' | 'mend'; readonly rule: Rule }
  /** Advances one replica's clock (default: 1 tick), which may trigger a heartbeat or election. */
  | { readonly type: 'tick'; readonly who: string; readonly ticks?: number }
  /** Advances the global clock (default: 1 tick), and delivers the messages that are due. */
  | { readonly type: 'wait'; readonly ticks?: number }
  | { readonly type: 'backOff'; readonly backOff: BackOff }
  /** `hide` stops delivering and displaying one type of message, and `show` undoes that. */
  | { readonly type: 'hide' | 'show'; readonly messages: string };

/** One event of a run, drawn as one row of the diagram. */
export interface Moment {
  /** The kind of event. `refused` means that a message arrived but its receiver rejected it. */
  readonly kind: 'action' | 'arrives' | 'refused' | 'lost';
  /** The sender, or the process that acted. Absent if the action affects every process. */
  readonly from?: string;
  readonly to?: string;
  /** Index of the event that sent the message. */
  readonly sentAt?: number;
  readonly text: string;
  /** Human-readable descriptions of the event's immediate effects. */
  readonly facts: readonly string[];
  readonly why: Why;
  /** Why the receiver refused the message, in a few words. */
  readonly refusal?: string;
  /** The process's new status, if this event changed it. */
  readonly becomes?: 'up' | 'down' | 'paused';
  /** The value chosen by this event, even if no process has learned it yet. */
  readonly chosen?: string;
  /** The slot in which the value was chosen. Multi-Paxos only. */
  readonly slot?: number;
  /** True if a different value was already chosen, which violates safety. */
  readonly isSecondValue?: boolean;
  /** That other value. */
  readonly firstValue?: string;
  /** The value learned in this event, by the message's receiver or by the process that acted. */
  readonly learned?: string;
  readonly response?: ClientResponse;
  /** Index of the action that caused this event. */
  readonly action: number;
}

/** What a replica tells a client. */
export interface ClientResponse {
  readonly text: string;
  /** True for a read that lacks a write which was complete before the read began. */
  readonly isStale: boolean;
  readonly request: 'write' | 'read';
  /** The longest chain of messages between replicas that the response had to wait for. */
  readonly delays: number;
}

/** The name of the client in the drawings. It is beside each replica, so its messages take no time. */
export const CLIENT = 'C';

export interface Why {
  /** The explanation's key in `why.ts`. */
  readonly name: string;
  readonly sentence: string;
  readonly rule?: '1a' | '1b' | '2a' | '2b';
  /** The paper section to cite, such as `PMS 2.2` (Paxos Made Simple) or `PML 5.1` (Made Live). */
  readonly paper?: string;
  /** File and text of the source line that made the decision. */
  readonly source: { readonly file: string; readonly code: string };
}

export interface MessageInFlight {
  readonly id: number;
  readonly from: string;
  readonly to: string;
  readonly text: string;
  /** Index of the event that sent the message. */
  readonly sentAt: number;
  /** The ticks at which the message was sent and is due to arrive, if the clock runs. */
  readonly ticks: readonly [sent: number, due: number];
}

export interface Row {
  readonly name: string;
  readonly value: string;
  /** Whether this part of the process's state is on disk, and so survives a crash. */
  readonly isDurable: boolean;
  /** Whether the last action changed this row of the state table. */
  readonly isNew: boolean;
}

export interface Table {
  readonly who: string;
  readonly isUp: boolean;
  readonly isPaused: boolean;
  readonly rows: readonly Row[];
  /** The role and election timer. Set only for Multi-Paxos replicas. */
  readonly office?: Office | undefined;
}

/** Why a replica has no vote. */
export type Standing = 'suspect' | 'joining' | 'removed';

export interface Office {
  readonly role: Role['name'];
  /** Remaining fraction of a follower's election timeout, from 1 down to 0. */
  readonly timer: number;
  readonly standing?: Standing | undefined;
}

/** A slot of the log at one replica. */
export interface Cell {
  readonly who: string;
  /** The proposal that the replica accepted last in this slot. */
  readonly accepted?: { readonly ballot: string; readonly command: string };
  /** Whether the replica has learned that this slot's command is chosen. */
  readonly isLearned: boolean;
  /** Whether the replica's state machine has executed this slot's command. */
  readonly isApplied: boolean;
  /** The executed command: `NOOP`, or a client command in quotes. */
  readonly executed?: string;
}

export interface Scene {
  readonly actors: readonly Actor[];
  /** Whether `CLIENT` takes part. It is no actor, since it has no state and never fails. */
  readonly hasClient?: boolean;
  readonly moments: readonly Moment[];
  /** Messages in flight, oldest first. Stepping forward delivers the first one. */
  readonly inFlight: readonly MessageInFlight[];
  readonly tables: readonly Table[];
  /** The replicas' logs, by slot. Empty for single-decree Paxos. */
  readonly log: readonly {
    readonly slot: number;
    /** The command accepted by a majority, even if no replica has learned that yet. */
    readonly chosen?: string;
    /** Another command that was chosen for the same slot, which violates safety. */
    readonly alsoChosen?: string;
    readonly cells: readonly Cell[];
  }[];
  readonly broken: readonly Rule[];
  readonly cuts: readonly { readonly from: string; readonly to: string }[];
  /** The actions that can be applied now. Any value may replace that of a `propose` or `write`. */
  readonly possible: readonly Action[];
  /** Indices of the actions that were skipped because they were impossible at that point. */
  readonly ignored: readonly number[];
}
