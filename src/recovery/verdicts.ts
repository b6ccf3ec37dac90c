/**
 * Decides the fate of each slot that the most up-to-date state has not applied, from the surviving
 * logs. Two facts are used: a ballot has only one command for a slot (I3), and once a command is
 * chosen in ballot b, every proposal of a higher ballot for that slot has the same command (Paxos
 * Made Simple, P2c). It follows:
 *
 * - If a surviving replica knows that all slots up to some slot are chosen, the commands in its log
 *   up to there are the chosen ones. A replica only counts a slot as chosen once it has the
 *   command, and whatever it accepts there later is the same command. This knowledge is written no
 *   earlier than the command, so it holds even in a log that lost its tail. There are three
 *   exceptions. Below a snapshot that was installed from a peer, and in the log of a replica that
 *   continued from its state after losing the tail of its log, the knowledge came from a state that
 *   is ahead of the log. In a log with missing records, the command may be an older one.
 * - If the surviving replicas that accepted a command in one ballot are a phase 2 quorum, it was
 *   chosen. A record that is not a vote, but was fetched as chosen, does no harm: it only exists
 *   because the command was chosen.
 * - Otherwise only the command with the highest ballot seen may have been chosen. A different one
 *   in a lower ballot was not, or the higher ballot would have the same command. The outcome of a
 *   ballot that no surviving replica has seen is unknown. The command may have been chosen if a
 *   phase 2 quorum is possible from the replicas that accepted it above any other command and the
 *   replicas that are missing or may have forgotten votes. If no such quorum is possible, nothing
 *   was chosen.
 * - A stop command is the last command of its epoch. A leader that proposed a command after it, in
 *   a higher ballot of that epoch, knew that the stop was not chosen.
 */
import {
  type Ballot,
  compareBallots,
  isHigher,
  isSame,
  type ReplicaId,
  ZERO_BALLOT,
} from '../paxos/ballot.ts';
import type { Slot } from '../paxos/command.ts';
import { type Epoch, isPhase2Quorum, type Membership, votersOf } from '../paxos/membership.ts';
import type { Evidence, Held, Survivor } from './evidence.ts';
import { SlotVotes } from './slot-votes.ts';

export type Verdict = 'certain' | 'possiblyChosen' | 'lost';

export type Reason =
  /** Verdict "certain": a surviving replica knows that the command was chosen. */
  | 'known'
  /** Verdict "certain": the surviving replicas that accepted the command form a quorum. */
  | 'quorum'
  /**
   * Verdict "certain": no command can have been chosen, so it is safe either to recover a proposed
   * command or to skip the slot.
   */
  | 'nothingChosen'
  /** Verdict "possibly chosen": the missing replicas may have chosen this command or another. */
  | 'mayBe'
  /** Verdict "possibly chosen": a replica knows that the slot was chosen, but lacks its command. */
  | 'chosenElsewhere'
  /** Verdict "possibly chosen": the surviving replicas contradict each other, so one is damaged. */
  | 'contradiction'
  /** Verdict "lost": a command was chosen for the slot, and no surviving replica has it. */
  | 'chosenAndGone'
  /** Verdict "lost": the missing replicas may have chosen a command that is in no surviving log. */
  | 'mayBeGone';

/** The verdict on one slot, or on a run of slots for which no surviving replica has a command. */
export interface SlotVerdict {
  readonly from: Slot;
  readonly upTo: Slot;
  readonly epoch: Epoch;
  readonly verdict: Verdict;
  readonly reason: Reason;
  /** The command to recover, or `undefined` if there is none. */
  readonly taken: Held | undefined;
  /** Other commands found for the slot, including stop commands that were certainly not chosen. */
  readonly others: readonly Held[];
}

/** Yields a verdict for every slot in order, up to the highest known to any surviving replica. */
export function* judge(evidence: Evidence): Generator<SlotVerdict, undefined> {
  const { survivors } = evidence;
  const votes = new SlotVotes(survivors);
  const knownUpTo = Math.max(0, ...survivors.map(({ knowsChosenUpTo }) => knowsChosenUpTo));
  const memberships = new Map(evidence.memberships);
  let { epoch } = evidence;
  let slot = evidence.appliedUpTo + 1;
  while (slot <= Math.max(knownUpTo, votes.highestSlot(epoch))) {
    const held = votes.at(slot, epoch);
    epoch = held[0]?.vote.epoch ?? epoch;
    const membership = memberships.get(epoch);
    const isPast = votes.highestSlot(epoch + 1) > 0;
    const context = { epoch, isPast, membership, survivors, knownUpTo };
    if (held.length === 0) {
      const empty = judgeEmpty(context, slot, votes.nextSlot(slot, epoch));
      yield empty;
      slot = empty.upTo + 1;
      continue;
    }
    const [stands, disproved] = votes.withoutDisprovedStops(held);
    const verdict = judgeHeld(context, slot, stands);
    yield { ...verdict, others: [...verdict.others, ...disproved] };
    const next = verdict.taken?.vote.membership;
    if (next !== undefined) {
      epoch = next.epoch;
      memberships.set(epoch, next);
    }
    slot += 1;
  }
}

/** Whether the missing replicas may have chosen commands unknown to all surviving replicas. */
export function mayHaveChosenMore(
  membership: Membership | undefined,
  survivors: readonly Survivor[],
): boolean {
  return canChoose({ membership, survivors, isPast: false }, []);
}

interface SlotContext {
  readonly epoch: Epoch;
  /** Whether a later epoch has votes, which proves that all slots of this epoch were chosen. */
  readonly isPast: boolean;
  /** The epoch's membership, or `undefined` if the stop command that set it is lost. */
  readonly membership: Membership | undefined;
  readonly survivors: readonly Survivor[];
  readonly knownUpTo: Slot;
}

/**
 * Gives a verdict on consecutive slots for which no surviving replica has a vote. The range ends
 * early at the last slot known to be chosen, since later slots get a different verdict.
 */
function judgeEmpty(context: SlotContext, from: Slot, next: Slot): SlotVerdict {
  const { epoch, knownUpTo } = context;
  const run = { from, epoch, taken: undefined, others: [] };
  if (from <= knownUpTo) {
    const upTo = Math.min(next - 1, knownUpTo);
    return { ...run, upTo, verdict: 'lost', reason: 'chosenAndGone' };
  }
  const upTo = next - 1;
  if (canChoose(context, [])) return { ...run, upTo, verdict: 'lost', reason: 'mayBeGone' };
  return { ...run, upTo, verdict: 'certain', reason: 'nothingChosen' };
}

function judgeHeld(context: SlotContext, slot: Slot, held: readonly Held[]): SlotVerdict {
  const { epoch, knownUpTo } = context;
  const highest = highestOf(held);
  if (highest === undefined) return judgeEmpty(context, slot, slot + 1);
  const taking = (taken: Held, verdict: Verdict, reason: Reason): SlotVerdict => {
    const others = held.filter(({ vote }) => vote.digest !== taken.vote.digest);
    return { from: slot, upTo: slot, epoch, verdict, reason, taken, others };
  };
  const known = held.filter(({ by }) => slot > by.holdsChosenAbove && slot <= by.holdsChosenUpTo);
  const [first] = known;
  if (first !== undefined) {
    const isAgreed = known.every(({ vote }) => vote.digest === first.vote.digest);
    if (isAgreed) return taking(first, 'certain', 'known');
    return taking(highestOf(known) ?? first, 'possiblyChosen', 'contradiction');
  }
  const chosen = held.find(({ vote }) => isChosenBy(context, held, vote.ballot));
  if (chosen !== undefined) {
    const isAgreed = highest.vote.digest === chosen.vote.digest;
    if (isAgreed) return taking(chosen, 'certain', 'quorum');
    return taking(highest, 'possiblyChosen', 'contradiction');
  }
  if (slot <= knownUpTo) return taking(highest, 'possiblyChosen', 'chosenElsewhere');
  const mayBe = canChoose(context, holdersAbove(held, highest));
  return mayBe
    ? taking(highest, 'possiblyChosen', 'mayBe')
    : taking(highest, 'certain', 'nothingChosen');
}

function highestOf(held: readonly Held[]): Held | undefined {
  return held.toSorted((a, b) => compareBallots(b.vote.ballot, a.vote.ballot))[0];
}

function isChosenBy({ membership }: SlotContext, held: readonly Held[], ballot: Ballot): boolean {
  if (membership === undefined) return false;
  const voters = held.filter(({ vote }) => isSame(vote.ballot, ballot)).map(({ by }) => by);
  return isPhase2Quorum(membership, idsOf(membership, voters));
}

/**
 * The surviving replicas that accepted this command in a higher ballot than any competing command.
 * No other surviving replica can have been in a quorum that chose it.
 */
function holdersAbove(held: readonly Held[], { vote: { digest } }: Held): readonly Survivor[] {
  let above = ZERO_BALLOT;
  for (const { vote } of held) {
    if (vote.digest !== digest && isHigher(vote.ballot, above)) above = vote.ballot;
  }
  return held.filter(({ vote }) => isHigher(vote.ballot, above)).map(({ by }) => by);
}

/**
 * Whether a command may have been chosen: the replicas known to have accepted it (`holders`), plus
 * all replicas whose votes are unknown, could form a phase 2 quorum.
 */
function canChoose(
  { isPast, membership, survivors }: Pick<SlotContext, 'isPast' | 'membership' | 'survivors'>,
  holders: readonly Survivor[],
): boolean {
  if (membership === undefined || isPast) return true;
  const remember = idsOf(
    membership,
    survivors.filter(({ mayHaveForgotten }) => !mayHaveForgotten),
  );
  const couldVote = new Set(idsOf(membership, holders));
  for (const { id } of votersOf(membership)) if (!remember.has(id)) couldVote.add(id);
  return isPhase2Quorum(membership, couldVote);
}

/** The ids of the surviving replicas that are members, matched by replica and data directory id. */
function idsOf(membership: Membership, survivors: readonly Survivor[]): ReadonlySet<ReplicaId> {
  const ids = new Set<ReplicaId>();
  for (const { id, incarnation } of membership.members) {
    if (survivors.some((one) => one.id === id && one.incarnation === incarnation)) ids.add(id);
  }
  return ids;
}
