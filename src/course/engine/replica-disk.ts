/** A replica's simulated disk, which survives restarts. Every write is durable immediately. */
import { type Ballot, isHigher, ZERO_BALLOT } from '../../paxos/ballot.ts';
import type { EpochProposal, Slot } from '../../paxos/command.ts';
import { NOTHING_RECOVERED, type Recovered } from '../../paxos/core-state.ts';
import type { Effect } from '../../paxos/effects.ts';
import type { Membership } from '../../paxos/membership.ts';

export interface Disk {
  readonly membership: Membership;
  readonly epochFrom: Slot;
  /** The promise of the current epoch. */
  readonly promised: Ballot;
  readonly highestRound: number;
  readonly proposals: ReadonlyMap<Slot, EpochProposal>;
  readonly chosenUpTo: Slot;
  /** How many promises and votes were written. */
  readonly writes: number;
  /** The highest count of writes that each peer has reported. */
  readonly peerWrites: ReadonlyMap<string, number>;
  readonly isSuspect: boolean;
}

export function emptyDisk(membership: Membership): Disk {
  return {
    membership,
    epochFrom: 1,
    promised: ZERO_BALLOT,
    highestRound: 0,
    proposals: new Map(),
    chosenUpTo: 0,
    writes: 0,
    peerWrites: new Map(),
    isSuspect: false,
  };
}

export function recoveredFrom(disk: Disk): Recovered {
  const { chosenUpTo, epochFrom, highestRound, promised } = disk;
  const proposals = [...disk.proposals.values()].toSorted((a, b) => a.slot - b.slot);
  return { ...NOTHING_RECOVERED, chosenUpTo, epochFrom, highestRound, promised, proposals };
}

/** Returns the disk's contents after applying the effects. */
export function written(disk: Disk, effects: readonly Effect[]): Disk {
  return effects.reduce(withEffect, disk);
}

function withEffect(disk: Disk, effect: Effect): Disk {
  if (effect.type === 'chosen') {
    // Advance the durable chosen prefix only over slots whose vote is on disk. With the `remember`
    // rule broken, votes can be missing, and the log cannot be replayed past such a gap.
    const isNext = effect.slot === disk.chosenUpTo + 1 && disk.proposals.has(effect.slot);
    return isNext ? { ...disk, chosenUpTo: effect.slot } : disk;
  }
  if (effect.type === 'epochEnded') {
    const { membership, slot: last } = effect;
    const proposals = new Map([...disk.proposals].filter(([slot]) => slot <= last));
    return { ...disk, membership, epochFrom: last + 1, promised: ZERO_BALLOT, proposals };
  }
  if (effect.type !== 'write') return disk;
  const { record } = effect;
  const { highestRound, promised, proposals, writes } = disk;
  return {
    ...disk,
    promised: isHigher(record.ballot, promised) ? record.ballot : promised,
    highestRound: Math.max(highestRound, record.ballot.round),
    proposals: record.type === 'accepted' ? new Map(proposals).set(record.slot, record) : proposals,
    writes: writes + 1,
  };
}
