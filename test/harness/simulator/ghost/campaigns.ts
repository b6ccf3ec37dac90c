/**
 * Checks ballots and leaders. A ballot belongs to one life of one replica (I2). A replica leads
 * only after it has received the complete promises of a phase 1 quorum (I9), and if it holds
 * everything that was chosen below (I10). It then proposes what that quorum obliges it to propose
 * (I8, PMS P2c). The ghost keeps its own record of the promises that arrived.
 */
import type { Ballot, ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { Command, Proposal, Slot } from '../../../../src/paxos/command.ts';
import type { Leader, LearnerState } from '../../../../src/paxos/core-state.ts';
import type { PromiseMessage } from '../../../../src/paxos/messages.ts';
import { violate } from './invariant.ts';
import { isSame, type Proposals } from './proposals.ts';
import { type Mask, NO_RANK, type Rank, rankOf, rankText, type Voters } from './ranks.ts';

/** One replica's promise, as far as it has arrived. */
interface Arrived {
  readonly from: ReplicaId;
  readonly chosenUpTo: Slot;
  readonly parts: number;
  readonly received: Map<number, readonly Proposal[]>;
}

interface Obligation {
  readonly rank: Rank;
  readonly command: Command;
}

interface Campaign {
  /** The life of the replica that owns the ballot. */
  readonly life: number;
  /** Cleared when the campaign has won. */
  promises: Arrived[];
  /** Whether another replica was told of this ballot. */
  isUsed: boolean;
  isLed: boolean;
  /** Some replica in the quorum knew that everything up to here is chosen. */
  chosenUpTo: Slot;
  readonly obligations: Map<Slot, Obligation>;
  /** The slot in which this leader proposed a stop. */
  stop: Slot | undefined;
}

export class Campaigns {
  readonly #proposals: Proposals;
  readonly #campaigns = new Map<Rank, Campaign>();
  readonly #lives: Lives;
  /** The first slot of the epoch. */
  readonly #from: Slot;

  constructor(proposals: Proposals, lives = new Lives(), from: Slot = 1) {
    this.#proposals = proposals;
    this.#lives = lives;
    this.#from = from;
  }

  booted(id: ReplicaId): void {
    this.#lives.booted(id);
  }

  /**
   * Call when a replica starts a campaign. It may reuse a ballot that no other replica heard of
   * before a crash.
   */
  started(id: ReplicaId, ballot: Ballot): void {
    const life = this.#lives.of(id);
    const known = this.#campaigns.get(rankOf(ballot));
    if (known?.life === life) return;
    if (known?.isUsed === true) violateUnique(id, ballot);
    const obligations = new Map<Slot, Obligation>();
    const fresh = { isUsed: false, isLed: false, chosenUpTo: 0, stop: undefined };
    this.#campaigns.set(rankOf(ballot), { ...fresh, life, promises: [], obligations });
  }

  /** I2: a ballot belongs to one life of one replica. */
  sentPrepare(id: ReplicaId, ballot: Ballot): void {
    const campaign = this.#campaigns.get(rankOf(ballot));
    const isOwn = campaign?.life === this.#lives.of(id) && ballot.leader === id;
    if (campaign === undefined || !isOwn) violateUnique(id, ballot);
    campaign.isUsed = true;
  }

  promised(from: ReplicaId, message: PromiseMessage): void {
    const campaign = this.#campaigns.get(rankOf(message.ballot));
    if (campaign === undefined || campaign.isLed) return;
    const { chosenUpTo, parts, part, accepted } = message;
    const known = campaign.promises.find(
      (one) => one.from === from && one.parts === parts && one.chosenUpTo === chosenUpTo,
    );
    if (known !== undefined) known.received.set(part, accepted);
    else campaign.promises.push({ from, chosenUpTo, parts, received: new Map([[part, accepted]]) });
  }

  /** I9, I10, I17: call when a replica declares itself leader. */
  won(learner: LearnerState, role: Leader, voters: Voters): void {
    const rank = rankOf(role.ballot);
    const { leader } = role.ballot;
    const text = rankText(rank);
    const campaign = this.#campaigns.get(rank);
    const life = this.#lives.of(leader);
    if (campaign === undefined || campaign.isLed || campaign.life !== life) {
      violate('I17: a ballot has one leader', text);
    }
    campaign.isUsed = true;
    campaign.isLed = true;
    const whole = campaign.promises.filter(({ parts, received }) => received.size === parts);
    let mask: Mask = 0;
    for (const { from } of whole) mask |= voters.bitOf(from);
    if (!voters.isPhase1(mask)) violate('I9: a leader has a phase 1 quorum', text);
    const heard = new Set<ReplicaId>();
    for (const { chosenUpTo, from, received } of whole) {
      // A second answer may know of more chosen slots, but the candidate uses the first one.
      if (!heard.has(from)) campaign.chosenUpTo = Math.max(campaign.chosenUpTo, chosenUpTo);
      heard.add(from);
      for (const accepted of received.values()) oblige(campaign.obligations, accepted);
    }
    campaign.promises = [];
    this.#checkComplete(learner, role, rank);
  }

  /**
   * I10: the leader holds every slot that was chosen in a lower ballot, and proposes the same
   * command there.
   */
  #checkComplete(learner: LearnerState, role: Leader, rank: Rank): void {
    const { highestChosen, chosen } = this.#proposals;
    const stops = [...role.inFlight].filter(([, { command }]) => command.type === 'stop');
    const stop = Math.min(...stops.map(([slot]) => slot));
    for (let slot = learner.chosenUpTo + 1; slot <= highestChosen; slot += 1) {
      const command = chosen.get(slot);
      const chosenIn = this.#proposals.chosenIn(slot) ?? rank;
      if (command === undefined || chosenIn >= rank) continue;
      // I20: nothing above a stop is inherited.
      if (slot > stop) continue;
      const held = role.inFlight.get(slot)?.command;
      if (slot < role.firstOwnSlot && held !== undefined && isSame(held, command)) continue;
      const text = `slot ${slot}, chosen in ${rankText(chosenIn)}, ${rankText(rank)} leads`;
      violate('I10: a leader holds everything that is chosen', text);
    }
  }

  /** I8: call when a leader writes or sends a proposal for the first time. */
  proposed(slot: Slot, ballot: Ballot, command: Command): void {
    const rank = rankOf(ballot);
    const text = `${rankText(rank)} in slot ${slot}`;
    const campaign = this.#campaigns.get(rank);
    if (campaign?.isLed !== true)
      violate('I8: a leader proposes nothing before it has a phase 1 quorum', text);
    if (slot > (campaign.stop ?? slot)) violate('I20: nothing is proposed above a stop', text);
    if (slot < this.#from) violate('I20: a slot belongs to one epoch', text);
    if (command.type === 'stop') campaign.stop = slot;
    if (slot <= campaign.chosenUpTo)
      violate('I8: a leader proposes nothing in slots that its quorum knows as chosen', text);
    const obligation = campaign.obligations.get(slot);
    if (obligation !== undefined && !isSame(obligation.command, command)) {
      const before = rankText(obligation.rank);
      violate('I8: a leader proposes what its quorum reported', `${text}, reported of ${before}`);
    }
    const chosenIn = this.#proposals.chosenIn(slot) ?? NO_RANK;
    if (chosenIn === NO_RANK || chosenIn >= rank) return;
    if (this.#proposals.isChosen(slot, command)) return;
    violate(
      'I8: a leader proposes what is already chosen',
      `${text}, chosen in ${rankText(chosenIn)}`,
    );
  }
}

function violateUnique(id: ReplicaId, ballot: Ballot): never {
  violate(
    'I2: a ballot belongs to one life of one replica',
    `${rankText(rankOf(ballot))} used by replica ${id}`,
  );
}

/** Keeps for each slot what was accepted in the highest ballot. */
function oblige(obligations: Map<Slot, Obligation>, accepted: readonly Proposal[]): void {
  for (const { slot, ballot, command } of accepted) {
    const rank = rankOf(ballot);
    const before = obligations.get(slot);
    if (before === undefined || rank > before.rank) obligations.set(slot, { rank, command });
  }
}

/** The present life of each replica. Each start of any replica gets a new number. */
export class Lives {
  readonly #lives = new Map<ReplicaId, number>();
  #boots = 0;

  booted(id: ReplicaId): void {
    this.#boots += 1;
    this.#lives.set(id, this.#boots);
  }

  /** 0 before its first start. */
  of(id: ReplicaId): number {
    return this.#lives.get(id) ?? 0;
  }
}
