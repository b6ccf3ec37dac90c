/**
 * Caches what each machine does with each input, so that the real core runs only once for each
 * pair. Machines, parcels and ghosts are identified by number.
 */
import { unreachable } from '../../../../src/runtime/assert.ts';
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import { leaderOf } from '../../../../src/paxos/core-state.ts';
import { peersOf } from '../../../../src/paxos/step-context.ts';
import { canPropose } from '../../../../src/paxos/phase2.ts';
import { canStop } from '../../../../src/paxos/reconfiguration/epochs.ts';
import { type Membership, readLeaseMsOf } from '../../../../src/paxos/membership.ts';
import { mayCampaign } from '../../../../src/paxos/lost-votes/suspect.ts';
import { Interner } from '../interner.ts';
import { type Ghost, type ObservedEvent, nameGhost, observe } from './ghost.ts';
import { chosenFrom, isForgotten, isWithoutEffect, nameParcel, type Parcel } from './parcel.ts';
import type { OwnAction, OwnInput } from './narration.ts';
import { PairTable } from './pair-table.ts';
import type { Machine } from './machine.ts';
import { nameMachine } from './state-names.ts';
import { type MachineInput, stepMachine } from './machine-step.ts';
import { type CoreScope, membershipsOf, sharesVotes } from './scope.ts';

export interface Outcome {
  /** The number of the machine after the step. */
  readonly machine: number;
  /** The numbers of the parcels that were sent. */
  readonly sent: readonly number[];
  /** The number of the list of observed events. */
  readonly events: number;
}

const OWN_INPUTS: readonly OwnInput[] = [
  'campaign',
  'propose',
  'read',
  'sync',
  'crash',
  'heartbeat',
  'returnLease',
  'expire',
];

export class StepTable {
  readonly machines = new Interner<Machine>(nameMachine);
  readonly parcels = new Interner<Parcel>(nameParcel);
  readonly ghosts = new Interner<Ghost>(nameGhost);
  readonly #events = new Interner<readonly ObservedEvent[]>((list) => JSON.stringify(list));
  readonly #scope: CoreScope;
  /** The membership that replica 1's stop names, if it proposes one. */
  readonly #next: Membership | undefined;
  /** By machine, then by own input or parcel. */
  readonly #outcomes: Map<number, Outcome>[] = [];
  /** By ghost, then by list of events. */
  readonly #observed: Map<number, number>[] = [];
  readonly #isWithoutEffect = new PairTable((parcel, machine) =>
    isWithoutEffect(this.parcels.valueOf(parcel), this.machines.valueOf(machine)),
  );
  readonly #isForgotten = new PairTable((parcel, machine) =>
    isForgotten(this.parcels.valueOf(parcel), this.machines.valueOf(machine)),
  );
  readonly #allowed: (readonly OwnAction[])[] = [];

  constructor(scope: CoreScope) {
    this.#scope = scope;
    this.#next = membershipsOf(scope)[1];
  }

  /** What the machine can do without a message. Crashes and heartbeats are decided elsewhere. */
  ownInputs(number: number): readonly OwnAction[] {
    const known = this.#allowed[number];
    if (known !== undefined) return known;
    const { campaignsLeft, commandsLeft, core, hasSlowDisk, pending, readsLeft } =
      this.machines.valueOf(number);
    const inputs: OwnAction[] = [];
    const isIdle = core.role.name === 'follower' && mayCampaign(core);
    if (campaignsLeft > 0 && isIdle) inputs.push('campaign');
    const may = this.#isStopper(core.self) ? canStop(core) : canPropose(core);
    if (commandsLeft > 0 && may) inputs.push('propose');
    if (readsLeft > 0 && leaderOf(core) !== undefined) inputs.push('read');
    if (hasSlowDisk && pending.length > 0) inputs.push('sync');
    const isHolder = readLeaseMsOf(core.membership, core.self) > 0;
    if (this.#scope.returns && isHolder && !core.memberLease.isReturned) inputs.push('returnLease');
    this.#allowed[number] = inputs;
    return inputs;
  }

  /** Throws a `Violation` if an invariant is broken. */
  own(machine: number, input: OwnInput): Outcome {
    const outcomes = this.#outcomesOf(machine);
    const key = OWN_INPUTS.indexOf(input);
    const known = outcomes.get(key);
    if (known !== undefined) return known;
    const outcome = this.#step(this.#prepared(machine, input), this.#inputOf(machine, input));
    outcomes.set(key, outcome);
    return outcome;
  }

  /** Throws a `Violation` if an invariant is broken. */
  delivered(machine: number, parcel: number): Outcome {
    const outcomes = this.#outcomesOf(machine);
    const key = OWN_INPUTS.length + parcel;
    const known = outcomes.get(key);
    if (known !== undefined) return known;
    const outcome = this.#deliver(machine, this.parcels.valueOf(parcel));
    outcomes.set(key, outcome);
    return outcome;
  }

  /** The observer after these events. Throws a `Violation` if an invariant is broken. */
  observed(ghost: number, events: number): number {
    const after = (this.#observed[ghost] ??= new Map());
    const known = after.get(events);
    if (known !== undefined) return known;
    let next = this.ghosts.valueOf(ghost);
    for (const event of this.#events.valueOf(events)) {
      next = observe(next, event);
    }
    const number = this.ghosts.numberOf(next);
    after.set(events, number);
    return number;
  }

  /** Whether the parcel can never change anything again, given these two machines. */
  isDead(parcel: number, sender: number, receiver: number): boolean {
    return this.#isWithoutEffect.of(parcel, receiver) && this.#isForgotten.of(parcel, sender);
  }

  #outcomesOf(machine: number): Map<number, Outcome> {
    return (this.#outcomes[machine] ??= new Map());
  }

  /** Uses up one campaign or command. */
  #prepared(number: number, input: OwnInput): Machine {
    const machine = this.machines.valueOf(number);
    const { campaignsLeft, commandsLeft } = machine;
    if (input === 'campaign') return { ...machine, campaignsLeft: campaignsLeft - 1 };
    if (input === 'propose') return { ...machine, commandsLeft: commandsLeft - 1 };
    return input === 'read' ? { ...machine, readsLeft: 0 } : machine;
  }

  #inputOf(number: number, input: OwnInput): MachineInput {
    const { collects, learners } = this.#scope;
    if (input === 'read') return { type: collects ? 'collectRead' : 'read', nonce: 1 };
    if (input !== 'propose') return { type: input };
    const { core } = this.machines.valueOf(number);
    const { self } = core;
    if (this.#next !== undefined && this.#isStopper(self)) {
      return { type: 'stop', membership: this.#next };
    }
    const peers = sharesVotes(this.#scope) ? peersOf(core) : [];
    const awaitedBy = peers.filter((id) => learners.length === 0 || learners.includes(id));
    return { type: 'propose', bytes: Uint8Array.of(self), awaitedBy };
  }

  #isStopper(replica: ReplicaId): boolean {
    return this.#next !== undefined && replica === 1;
  }

  /**
   * Whether the message belongs to a later epoch than its receiver. Its sender repeats it until the
   * receiver is in that epoch.
   */
  comesTooEarly(machine: number, parcel: number): boolean {
    const content = this.parcels.valueOf(parcel);
    if (content.type !== 'message') return false;
    return content.message.epoch > this.machines.valueOf(machine).core.membership.epoch;
  }

  #deliver(number: number, parcel: Parcel): Outcome {
    const { from, to } = parcel;
    const machine = this.machines.valueOf(number);
    switch (parcel.type) {
      case 'message':
        return this.#step(machine, { type: 'message', from, message: parcel.message });
      case 'fetch': {
        const proposals = chosenFrom(machine, parcel.slot);
        const answer = this.parcels.numberOf({ type: 'fetched', from: to, to: from, proposals });
        return { machine: number, sent: [answer], events: this.#events.numberOf([]) };
      }
      case 'fetched':
        return this.#step(machine, { type: 'fetched', from, proposals: parcel.proposals });
      default:
        return unreachable(parcel);
    }
  }

  #step(machine: Machine, input: MachineInput): Outcome {
    const { self } = machine.core;
    const stepped = stepMachine(machine, input, this.#scope);
    const messages = stepped.sent.map(({ to, message }) =>
      this.parcels.numberOf({ type: 'message', from: self, to, message }),
    );
    const fetches = stepped.fetches.map(({ to, from: slot }) =>
      this.parcels.numberOf({ type: 'fetch', from: self, to, slot }),
    );
    return {
      machine: this.machines.numberOf(stepped.machine),
      sent: [...messages, ...fetches],
      events: this.#events.numberOf(stepped.events),
    };
  }
}
