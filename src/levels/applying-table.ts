/**
 * The rules by which a slot is applied, and the cluster level from which each holds.
 *
 * This table is frozen. Logs and archives hold slots of every level, and a slot that is applied by
 * other rules than those of its own epoch gives another state: a revision shifts, and a
 * compare-and-set that was acknowledged fails. Never change or remove a line.
 */
import type { ApplyRules } from '../kv/apply-context.ts';
import { type Level, NEWEST_LEVEL } from '../paxos/cluster-level.ts';

/** The state machine's rules, and those of what surrounds it. */
export interface SlotRules extends ApplyRules {
  readonly highestBallot: boolean;
  readonly ballotsPerEpoch: boolean;
  readonly leadersTime: boolean;
  readonly lineage: boolean;
  readonly leaseOwners: boolean;
  readonly authors: boolean;
  readonly lockClaims: boolean;
}

function rulesOf(level: Level): SlotRules {
  return Object.freeze({
    // The stored response of a write that changes nothing creates no revision. Before, it did.
    deferredResponses: level >= 2,
    // The state keeps the highest ballot of any no-op. Before, it kept the last no-op's.
    highestBallot: level >= 4,
    // The stop that begins the epoch resets the state's ballot. Before, the ballot stayed.
    ballotsPerEpoch: level >= 4,
    // Stops and the commands of deposed leaders leave the cluster time. Before, they advanced it.
    leadersTime: level >= 4,
    // Range deletes and guards have a limit of their own. Before, they shared those of writes.
    bulkDeletes: level >= 5,
    // Responses are stored in generations. Before, they were stored in an expiry queue.
    responseGenerations: level >= 5,
    // Each slot, from the stop that begins the epoch, extends the lineage. Before, there was none.
    lineage: level >= 6,
    // A lease records the token that created it. Before, it had no owner.
    leaseOwners: level >= 7,
    // An expired token makes room in a full list. Before, the new token was refused.
    tokenEviction: level >= 7,
    // The history keeps the author and the note of each revision. Before, it kept neither.
    authors: level >= 8,
    // A renewal changes only the lease's timer. Before, it created a revision.
    leaseTimers: level >= 8,
    // A new waiter removes timed-out ones only from a full queue. Before, it always did.
    lazyQueues: level >= 8,
    // The names of tokens, users, roles and quotas are in pages. Before, each list was one record.
    pagedLists: level >= 8,
    // A put with a default content type keeps that of a literal. Before, it replaced it.
    keptTypes: level >= 9,
    // A lock keeps the sender and the note of the request for it. Before, it kept neither.
    lockClaims: level >= 9,
    // A put fails if its value does not fit the type of its key. Before, it was stored.
    checkedTypes: level >= 10,
    // A fenced write leaves the key of an election under its lock's lease. Before, it took it off.
    electedKeys: level >= 10,
    // The bytes that a transaction's guards and ranges read have a limit. Before, they had none.
    readBudget: level >= 10,
    // A list without values has no content types. Before, it read every value for its type.
    untypedLists: level >= 10,
  });
}

const RULES = Array.from({ length: NEWEST_LEVEL + 1 }, (_, level) => rulesOf(level));

/** The rules of an epoch at this level. A stop can name a level that this version does not know. */
export function rulesAt(level: Level): SlotRules {
  return RULES[level] ?? rulesOf(level);
}

/** Data of a lower level may have been restored with long revisions (unused-numbers.ts). */
export const SHORT_REVISIONS: Level = 8;
