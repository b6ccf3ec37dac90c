/**
 * I15 and I17 for the read indexes that the leader has not confirmed. Each must cover every slot that
 * any replica had delivered when the read began. For a lease this is checked after every step,
 * whether or not a client reads just then.
 */
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { Slot } from '../../../../src/paxos/command.ts';
import type { CoreState } from '../../../../src/paxos/core-state.ts';
import type { Effect, Input } from '../../../../src/paxos/effects.ts';
import { namesHolders } from '../../../../src/paxos/membership.ts';
import type { Replica } from '../../../../src/replica/replica.ts';
import type { Probes } from '../probes/probes.ts';
import { check, violate } from './invariant.ts';
import { type Mask, rankOf, type Voters } from './ranks.ts';

interface Collecting {
  readonly nonce: number;
  readonly deliveredUpTo: Slot;
  confirmed: Mask;
}

export class FollowerReads {
  readonly #replicas: ReadonlyMap<ReplicaId, () => Replica | undefined>;
  readonly #probes: Probes;
  readonly #collecting = new Map<ReplicaId, Collecting>();
  #deliveredUpTo: Slot = 0;
  #hadHolders = false;

  constructor(replicas: ReadonlyMap<ReplicaId, () => Replica | undefined>, probes: Probes) {
    this.#replicas = replicas;
    this.#probes = probes;
  }

  /** Call after each step of a core. */
  checkStep(core: CoreState, input: Input, effects: readonly Effect[], voters: Voters): void {
    const { learner, membership, self } = core;
    const isNews = learner.chosenUpTo > this.#deliveredUpTo;
    if (isNews) this.#deliveredUpTo = learner.chosenUpTo;
    this.#hadHolders ||= namesHolders(membership);
    if (this.#hadHolders) {
      for (const id of isNews ? this.#replicas.keys() : [self]) this.#checkLease(id);
    }
    const open = this.#collecting.get(self);
    if (input.type === 'collectRead') {
      const confirmed = core.isSuspect ? 0 : voters.bitOf(self);
      const deliveredUpTo = this.#deliveredUpTo;
      this.#collecting.set(self, { nonce: input.nonce, deliveredUpTo, confirmed });
    } else if (input.type === 'read' && input.nonce === open?.nonce) {
      this.#probes.reached('collectedInVain');
    } else if (input.type === 'message' && input.message.type === 'confirmRead') {
      checkConfirmation(core, effects);
    } else if (input.type === 'message' && input.message.type === 'readConfirmed') {
      if (input.message.nonce === open?.nonce) open.confirmed |= voters.bitOf(input.from);
      const indexed = effects.find((effect) => effect.type === 'readIndexed');
      if (indexed !== undefined) this.#checkCollected(self, indexed.readIndex, voters);
    }
  }

  #checkCollected(id: ReplicaId, readIndex: Slot, voters: Voters): void {
    const { confirmed = 0, deliveredUpTo = 0 } = this.#collecting.get(id) ?? {};
    const text = `read index ${readIndex} at replica ${id}`;
    check(voters.isPhase2(confirmed), 'I15: a read index needs a phase 2 quorum', text);
    check(readIndex >= deliveredUpTo, 'I15: a read index covers every delivered slot', text);
    this.#probes.reached('readCollected');
  }

  #checkLease(id: ReplicaId): void {
    const replica = this.#replicas.get(id)?.();
    const readIndex = replica?.requests.readLease.readIndex(0);
    if (replica === undefined || readIndex === undefined) return;
    if (replica.core.role.name !== 'leader') this.#probes.reached('followerHeldLease');
    if (readIndex >= this.#deliveredUpTo) return;
    violate(
      'I17: the holder of a read lease has heard of every delivered slot',
      `slot ${this.#deliveredUpTo}, but replica ${id} would read at ${readIndex}`,
    );
  }
}

function checkConfirmation({ acceptor, self }: CoreState, effects: readonly Effect[]): void {
  for (const effect of effects) {
    if (effect.type !== 'send' || effect.message.type !== 'readConfirmed') continue;
    const { ballot } = effect.message;
    // A leader that hands over has made a promise that nobody knows of yet.
    if (ballot.leader === self || rankOf(ballot) >= rankOf(acceptor.promised)) continue;
    violate('I15: a replica never confirms a leader below its promise', `replica ${self}`);
  }
}
