/**
 * The life of a cluster under an old release, up to a power cut. This is Paxos in its plainest
 * form, without messages: one leader after the other gets the promises of a random quorum, and each
 * of its proposals reaches random replicas. That leaves unequal logs, slots that only a minority has
 * accepted, deposed leaders' no-ops, and chosen slots that nobody has applied or knows of.
 */
import { encodeBatch } from '../../../../src/kv/batch-codec.ts';
import { encodeCommand } from '../../../../src/kv/command-codec.ts';
import type { ClientCommand } from '../../../../src/kv/operation.ts';
import { type Ballot, isHigher, ZERO_BALLOT } from '../../../../src/paxos/ballot.ts';
import { levelOf, levelPart, OLDEST_SERVED_LEVEL } from '../../../../src/paxos/cluster-level.ts';
import type { Command, EpochProposal, Slot } from '../../../../src/paxos/command.ts';
import type { LogRecord } from '../../../../src/paxos/effects.ts';
import { majorities, type Membership } from '../../../../src/paxos/membership.ts';
import { assert } from '../../../../src/runtime/assert.ts';
import type { Clients } from '../clients/clients.ts';
import type { Ghost } from '../ghost/ghost.ts';
import type { Plan } from '../plan/plan.ts';
import type { ProbeName, Probes } from '../probes/probes.ts';
import type { Random } from '../random.ts';
import { memberOf, type SimulatedReplica } from '../replica/simulated-replica.ts';
import { drawCommand, leadersCommands, ttlsOf } from './old-commands.ts';
import { ENGINE_LEVEL, OldStorage, type StateKind } from './old-storage.ts';

export interface OldClusterOptions {
  readonly plan: Plan;
  readonly random: Random;
  readonly founders: readonly SimulatedReplica[];
  readonly clients: Clients;
  readonly ghost: Ghost;
  readonly probes: Probes;
}

interface Acceptor {
  readonly replica: SimulatedReplica;
  readonly storage: OldStorage;
  /** The chance that it takes part in a step, and that it writes its state after a slot. */
  readonly presence: number;
  readonly flushes: number;
  membership: Membership;
  promised: Ballot;
  /** Its votes in its present epoch. */
  readonly votes: Map<Slot, EpochProposal>;
  chosenUpTo: Slot;
}

const CLUSTER_ID = '01d'.padEnd(32, '0');
const DATED_LEVEL = 5;
/** The chance that a leader ends with a stop to a later level. */
const STOPS = 0.12;

export class OldCluster {
  readonly #options: OldClusterOptions;
  readonly #acceptors: readonly Acceptor[];
  /** The proposal with which each slot was first chosen, by epoch and slot. */
  readonly #chosen = new Map<string, EpochProposal>();
  #round = 0;
  #timeMs = 0;

  constructor(options: OldClusterOptions) {
    const { founders, ghost, plan, random } = options;
    this.#options = options;
    const members = founders.map(({ directory: { incarnation }, id }) => {
      return { incarnation, role: 'voter', ...memberOf(id) } as const;
    });
    const quorums = plan.quorums ?? majorities(members.length);
    const genesis = {
      clusterId: CLUSTER_ID,
      epoch: 1,
      members,
      quorums,
      ...levelPart(plan.oldLevel),
    };
    ghost.membership(genesis);
    this.#acceptors = founders.map((replica) => {
      replica.directory.storeGenesis(genesis);
      return {
        replica,
        storage: new OldStorage(replica.directory.identityIn(genesis), genesis, plan, ghost),
        presence: random.pick([0.2, 0.7, 0.95]),
        flushes: random.pick([0.05, 0.3, 0.9]),
        membership: genesis,
        promised: ZERO_BALLOT,
        votes: new Map(),
        chosenUpTo: 0,
      };
    });
  }

  /** Leaves its disks to the replicas. Returns the kind of each one's state. */
  runUntilPowerCut(): ReadonlyMap<SimulatedReplica, StateKind> {
    const { ghost, random } = this.#options;
    for (let left = random.between(1, 7); left > 0; left -= 1) this.#lead(left === 1);
    const kinds = new Map<SimulatedReplica, StateKind>();
    for (const acceptor of this.#acceptors) {
      const { replica, storage } = acceptor;
      const kind = this.#drawKind(acceptor);
      const disk = storage.cutPower(kind, random);
      replica.disk.rollBack(disk, disk.sequence);
      if (kind !== 'engine') ghost.log.forgetAuthors(storage.flushedRevision);
      kinds.set(replica, kind);
    }
    ghost.stamped(this.#timeMs);
    this.#probeRemains();
    return kinds;
  }

  /** A cluster that was founded on the legacy store may still wait for its migration. */
  #drawKind({ membership, storage }: Acceptor): StateKind {
    const { plan, random } = this.#options;
    if (plan.oldLevel >= ENGINE_LEVEL) return 'engine';
    if (storage.flushedUpTo === 0) return 'empty';
    if (levelOf(membership) < ENGINE_LEVEL) return 'legacy';
    return random.pick(['legacy', 'migrating', 'migrating', 'engine']);
  }

  #probeRemains(): void {
    const { ghost, probes } = this.#options;
    const { chosenUpTo, latest } = ghost.epochs;
    const probe = (name: ProbeName, test: (acceptor: Acceptor) => boolean): void => {
      if (this.#acceptors.some(test)) probes.reached(name);
    };
    if (this.#acceptors.every((one) => one.chosenUpTo < chosenUpTo))
      probes.reached('oldChoiceUnknown');
    probe('oldSlotsUnapplied', (one) => one.storage.flushedUpTo < one.chosenUpTo);
    probe('oldMinorityVote', ({ votes }) => [...votes.keys()].some((slot) => slot > chosenUpTo));
    probe('oldEpochsDiffer', ({ membership }) => membership.epoch < latest);
  }

  /** One leader's term. Only the last may leave a stop that is not chosen. */
  #lead(isLast: boolean): void {
    const { plan, random } = this.#options;
    const quorum = this.#drawSome(this.#anyMembership.quorums.phase1);
    const leader = random.pick(quorum);
    const known = Math.max(...quorum.map(({ chosenUpTo }) => chosenUpTo));
    this.#learn(leader, known);
    const { membership } = leader;
    this.#round += 1;
    const ballot = { round: this.#round, leader: leader.replica.id };
    for (const acceptor of quorum) this.#vote(acceptor, membership, ballot);
    const inherited = highestVotes(quorum, known);
    const last = Math.max(known, ...inherited.keys());
    const count = last - known + random.pick([1, 2, 3, 6, 12]);
    const stops =
      levelOf(membership) < OLDEST_SERVED_LEVEL && random.chance(STOPS * (isLast ? 2 : 1));
    // From this slot on, the leader may have lost its quorum.
    const shakyFrom = known + count + 1 - random.pick([0, 0, 1, 2, 4]);
    for (let slot = known + 1; slot <= known + count + Number(stops); slot += 1) {
      this.#timeMs += 1 + Math.floor((random.next() * random.pick(ttlsOf(plan))) / 3);
      const timeMs = this.#timeMs;
      const isStop = slot > known + count;
      if (isStop && leader.chosenUpTo < slot - 1) return;
      const command: Command = isStop
        ? { type: 'stop', timeMs, membership: this.#drawNext(membership) }
        : slot > last + 1
          ? this.#drawBatch(membership, ballot)
          : (inherited.get(slot)?.command ?? { type: 'noop', timeMs, ballot });
      const isSure = slot < shakyFrom || (command.type === 'stop' && !isLast);
      this.#propose({ epoch: membership.epoch, slot, ballot, command }, membership, isSure);
      if (command.type === 'stop' || slot < shakyFrom)
        this.#spread(leader, slot, command.type !== 'stop');
      if (command.type === 'stop') return;
    }
  }

  /** All epochs have the same members and quorums. */
  get #anyMembership(): Membership {
    const genesis = this.#options.ghost.epochs.membershipOf(1);
    assert(genesis !== undefined, 'the cluster is founded');
    return genesis;
  }

  /** At least `least` acceptors. Those that are often away come last. */
  #drawSome(least: number): readonly Acceptor[] {
    const { random } = this.#options;
    const present = this.#acceptors.filter(({ presence }) => random.chance(presence));
    const others = random.shuffle(this.#acceptors.filter((one) => !present.includes(one)));
    const ranked = [...present, ...others.toSorted((a, b) => b.presence - a.presence)];
    return ranked.slice(0, Math.max(least, present.length));
  }

  #drawNext(membership: Membership): Membership {
    const level = this.#options.random.between(levelOf(membership) + 1, OLDEST_SERVED_LEVEL);
    return { ...membership, epoch: membership.epoch + 1, level };
  }

  #drawBatch(membership: Membership, ballot: Ballot): Command {
    const { clients, ghost, plan, random } = this.#options;
    const level = levelOf(membership);
    ghost.log.resultOf(ghost.epochs.chosenUpTo);
    const setting = { random, plan, level, model: ghost.log.model };
    const commands = Array.from({ length: random.pick([1, 1, 2, 4]) }, (): ClientCommand => {
      return clients.wroteEarlier((number) => drawCommand(setting, number));
    });
    const encoded = [...leadersCommands(setting, this.#timeMs), ...commands].map((command) =>
      encodeCommand(command),
    );
    const wallMs = level >= DATED_LEVEL ? this.#timeMs : 0;
    const bytes = encodeBatch(encoded, level >= ENGINE_LEVEL ? ballot : undefined, wallMs);
    return { type: 'batch', timeMs: this.#timeMs, bytes };
  }

  #propose(proposal: EpochProposal, membership: Membership, isSure: boolean): void {
    const { random } = this.#options;
    const { phase2 } = membership.quorums;
    const voters = isSure
      ? this.#drawSome(phase2)
      : random.shuffle(this.#acceptors).slice(0, random.between(0, phase2));
    for (const voter of voters) this.#vote(voter, membership, proposal.ballot, proposal);
    const place = `${proposal.epoch}/${proposal.slot}`;
    if (voters.length >= phase2 && !this.#chosen.has(place)) this.#chosen.set(place, proposal);
  }

  /** Some learn of the chosen slots up to this one. */
  #spread(leader: Acceptor, slot: Slot, doesLeaderKnow: boolean): void {
    const { ghost, random } = this.#options;
    const upTo = Math.min(slot, ghost.epochs.chosenUpTo);
    for (const one of this.#acceptors) {
      if ((one === leader && doesLeaderKnow) || random.chance(one.presence / 2))
        this.#learn(one, upTo);
    }
  }

  /** A promise, and perhaps a vote. An acceptor of an earlier epoch catches up first. */
  #vote(acceptor: Acceptor, { epoch }: Membership, ballot: Ballot, proposal?: EpochProposal): void {
    this.#learn(acceptor, this.#options.ghost.epochs.of(epoch).from - 1);
    if (acceptor.membership.epoch > epoch) return;
    const records: LogRecord[] = [];
    if (isHigher(ballot, acceptor.promised)) {
      acceptor.promised = ballot;
      records.push({ type: 'promised', epoch, ballot });
    }
    if (proposal !== undefined && proposal.slot > acceptor.chosenUpTo) {
      const { command } = proposal;
      if (command.type === 'stop')
        acceptor.replica.directory.noteLevel(levelOf(command.membership));
      acceptor.votes.set(proposal.slot, proposal);
      records.push({ type: 'accepted', ...proposal });
    }
    if (records.length > 0) acceptor.storage.append({ records, chosenUpTo: acceptor.chosenUpTo });
  }

  /** Fetches what it lacks of the chosen slots, and applies them. */
  #learn(acceptor: Acceptor, upTo: Slot): void {
    const { clients, random } = this.#options;
    const { replica, storage, votes } = acceptor;
    while (acceptor.chosenUpTo < upTo) {
      const slot = acceptor.chosenUpTo + 1;
      const chosen = this.#chosen.get(`${acceptor.membership.epoch}/${slot}`);
      assert(chosen !== undefined, 'only chosen slots are learned');
      const { ballot, command } = chosen;
      if (votes.get(slot)?.command !== command)
        this.#vote(acceptor, acceptor.membership, ballot, chosen);
      acceptor.chosenUpTo = slot;
      storage.apply(slot, command);
      clients.answeredEarlier(slot);
      if (random.chance(acceptor.flushes)) storage.flush();
      if (command.type !== 'stop') continue;
      replica.directory.noteMembership(command.membership);
      acceptor.membership = command.membership;
      acceptor.promised = ZERO_BALLOT;
      votes.clear();
    }
  }
}

/** For each slot above `known`, the vote with the highest ballot (PMS P2c). */
function highestVotes(quorum: readonly Acceptor[], known: Slot): ReadonlyMap<Slot, EpochProposal> {
  const highest = new Map<Slot, EpochProposal>();
  for (const vote of quorum.flatMap(({ votes }) => [...votes.values()])) {
    const before = highest.get(vote.slot)?.ballot ?? ZERO_BALLOT;
    if (vote.slot > known && isHigher(vote.ballot, before)) highest.set(vote.slot, vote);
  }
  return highest;
}
