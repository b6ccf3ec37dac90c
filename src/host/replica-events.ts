/**
 * The events that a replica streams to clients of `/v1/events`: a superset of the events that it
 * logs. They never contain a key or a value.
 */
import type { Ballot, ReplicaId } from '../paxos/ballot.ts';
import type { Slot } from '../paxos/command.ts';
import type { RoleName } from '../paxos/effects.ts';
import type { Epoch } from '../paxos/membership.ts';
import type { Message } from '../paxos/messages.ts';
import type { RoleCause } from '../paxos/leadership/role-causes.ts';
import type { ReplicaEvent } from '../replica/ports.ts';

export type RoleEvent = Extract<ReplicaEvent, { type: 'role' }>;

export type StreamedEvent =
  | Exclude<ReplicaEvent, RoleEvent>
  | Election
  | RoleStatus
  /** This acceptor has promised a higher ballot. */
  | { readonly type: 'promised'; readonly ballot: Ballot }
  | MessagePassed
  /** A peer has started or finished downloading this replica's snapshot, taken at `slot`. */
  | {
      readonly type: 'snapshotSent';
      readonly fact: SendingFact;
      readonly to: ReplicaId;
      readonly slot: Slot;
    };

export type SendingFact = 'begun' | 'whole';

export interface Election {
  readonly type: 'campaign' | 'campaignFailed' | 'leader' | 'leaderLost' | 'steppedDown';
  readonly ballot: Ballot;
  /** The new leader. */
  readonly leader?: ReplicaId;
  readonly why: string;
  readonly reasonCode: RoleCause;
}

/** The replica's current role and progress, sent as the first event of each event stream. */
export interface RoleStatus {
  readonly type: 'standing';
  readonly role: RoleName | 'starting';
  readonly leader?: ReplicaId;
  readonly ballot: Ballot;
  readonly epoch: Epoch;
  readonly members: readonly ReplicaId[];
  readonly chosenUpTo: Slot;
  readonly appliedUpTo: Slot;
}

export interface MessagePassed {
  readonly type: 'message';
  readonly direction: 'sent' | 'received';
  readonly peer: ReplicaId;
  readonly message: Message['type'];
  readonly epoch: Epoch;
  readonly ballot?: Ballot;
  readonly slot?: Slot;
  /** How many peer messages the sampler has skipped since the last one that it reported. */
  readonly skipped: number;
}

export interface TimedEvent {
  /** When the event happened, in ms since 1970 by this replica's wall clock. */
  readonly atMs: number;
  readonly event: StreamedEvent;
}

/** Converts a role change to an election event. `before` is the previous role. */
export function electionOf(event: RoleEvent, before: RoleName): Election {
  const { ballot, leader, reasonCode, role, why } = event;
  if (role === 'candidate') return { type: 'campaign', ballot, why, reasonCode };
  if (leader !== undefined) return { type: 'leader', ballot, leader, why, reasonCode };
  if (before === 'leader') return { type: 'steppedDown', ballot, why, reasonCode };
  return {
    type: before === 'candidate' ? 'campaignFailed' : 'leaderLost',
    ballot,
    why,
    reasonCode,
  };
}
