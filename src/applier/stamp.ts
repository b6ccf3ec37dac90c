/**
 * How a write is safely resubmitted after a leader change.
 *
 * Each attempt to get a command into the log is stamped with the epoch and ballot of the leader
 * that it goes to, and only that leader proposes it. The state keeps a high-water mark: its epoch,
 * and the highest ballot that a `NOOP` has announced in it. A batch whose ballot is below the mark
 * is skipped instead of applied. So a replica whose mark has passed a stamp knows that the attempt
 * was applied, with its result, or never will be, and can submit the command again.
 *
 * Paxos alone does not give this. A command that only the old leader had accepted can be missed by
 * the next leader, and be inherited by the one after it.
 */
import { ballotOfBatch } from '../kv/batch-codec.ts';
import { type Ballot, isHigher, isSame, ZERO_BALLOT } from '../paxos/ballot.ts';
import { rulesAt, type SlotRules } from '../levels/applying-table.ts';
import { levelOf } from '../paxos/cluster-level.ts';
import type { Command } from '../paxos/command.ts';
import { type Epoch, FIRST_EPOCH, type Membership } from '../paxos/membership.ts';
import { unreachable } from '../runtime/assert.ts';

export interface Stamp {
  readonly epoch: Epoch;
  readonly ballot: Ballot;
}

/** The part of the state that identifies the latest leader: the epoch and its highest ballot. */
export interface MarkedStore {
  readonly ballot: Ballot;
  /** The state's epoch. `membership` is undefined until an applied slot sets one. */
  readonly epoch: { readonly membership: Membership | undefined };
}

/** The epoch and ballot to tag a write attempt with. */
export function stampOf(membership: Membership, ballot: Ballot): Stamp {
  return { epoch: membership.epoch, ballot };
}

export function markOf({ ballot, epoch }: MarkedStore): Stamp {
  return { epoch: epoch.membership?.epoch ?? FIRST_EPOCH, ballot };
}

/**
 * Orders (epoch, ballot) pairs by epoch first, since ballots of different epochs cannot be
 * compared.
 */
export function isBelow(stamp: Stamp, mark: Stamp): boolean {
  if (stamp.epoch !== mark.epoch) return stamp.epoch < mark.epoch;
  return isHigher(mark.ballot, stamp.ballot);
}

export function isSameStamp(a: Stamp | undefined, b: Stamp): boolean {
  return a?.epoch === b.epoch && isSame(a.ballot, b.ballot);
}

/**
 * The leader ballot to store after applying a slot: the highest ballot of any applied no-op. The
 * last one's may be lower, because an old leader's no-op can be in a later slot than one with which
 * a new leader filled a gap.
 */
export function ballotAfter(before: Ballot, command: Command, rules: SlotRules): Ballot {
  switch (command.type) {
    case 'noop':
      return rules.highestBallot && isHigher(before, command.ballot) ? before : command.ballot;
    case 'stop':
      return rulesAt(levelOf(command.membership)).ballotsPerEpoch ? ZERO_BALLOT : before;
    case 'batch':
      return before;
    default:
      return unreachable(command);
  }
}

/**
 * The store's cluster time after applying a slot. A deposed leader's commands do not advance it, as
 * their timestamps run ahead (paxos/leadership/cluster-time.ts). Nor does a stop (reconfiguration)
 * command, which has no ballot to identify its leader.
 */
export function timeAfter(
  before: { readonly ballot: Ballot; readonly timeMs: number },
  command: Command,
  rules: SlotRules,
): number {
  const timeMs = Math.max(before.timeMs, command.timeMs);
  if (!rules.leadersTime) return timeMs;
  if (command.type === 'stop') return before.timeMs;
  const ballot = command.type === 'noop' ? command.ballot : ballotOfBatch(command.bytes);
  return ballot !== undefined && isHigher(before.ballot, ballot) ? before.timeMs : timeMs;
}
