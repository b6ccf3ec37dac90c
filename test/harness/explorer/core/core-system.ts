/**
 * The real core in a small system: a few replicas with their disks, the messages between them, and
 * a limited number of campaigns, commands and crashes. Everything may happen in any order.
 *
 * A state is a tuple of numbers, which stand for machines, parcels and ghosts (interner.ts). The
 * core only runs once for each pair of a machine and an input. If the same machine gets the same
 * input again in another state of the system, the known result is used.
 */
import { unreachable } from '../../../../src/runtime/assert.ts';
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { Membership } from '../../../../src/paxos/membership.ts';
import type { Decoder, Encoder } from '../encoding.ts';
import { distinct, withAdded, withoutOne } from '../multiset.ts';
import type { Property, System } from '../system.ts';
import { BEATS_FOR_LEASE } from './follower-goals.ts';
import { newGhost } from './ghost.ts';
import { LEASE_MS } from './lease-clock.ts';
import { type CoreAction, describeAction, describeChange, type OwnInput } from './narration.ts';
import { leasedIndexOf, newMachine } from './machine.ts';
import type { Parcel } from './parcel.ts';
import { reachableProperties } from './reachable.ts';
import { type CoreScope, isVictimChosen, membershipOf, membershipsOf } from './scope.ts';
import { type Outcome, StepTable } from './step-table.ts';

export interface CoreSystemState {
  /** The number of each replica's machine. */
  readonly machines: readonly number[];
  readonly ghost: number;
  /** The replica that may crash; 0 means any. */
  readonly victim: ReplicaId;
  readonly crashesLeft: number;
  readonly lossesLeft: number;
  readonly duplicatesLeft: number;
  readonly beatsLeft: number;
  /** The numbers of all parcels in transit, possibly with duplicates. */
  readonly network: readonly number[];
}

const ANYBODY = 0;

export class CoreSystem implements System<CoreSystemState, CoreAction> {
  readonly name = 'core';
  readonly scope: CoreScope;
  readonly table: StepTable;
  readonly reachable: readonly Property<CoreSystemState>[];
  /** Only that of leases: ghost.ts and machine-step.ts check the others during each step. */
  readonly invariants: readonly Property<CoreSystemState>[];
  readonly #membership: Membership;

  constructor(scope: CoreScope) {
    this.scope = scope;
    this.table = new StepTable(scope);
    this.#membership = membershipOf(scope);
    const { ghosts, machines } = this.table;
    this.reachable = reachableProperties(scope).map(({ name, holds }) => ({
      name,
      holds: (state) =>
        holds({
          ghost: ghosts.valueOf(state.ghost),
          machines: state.machines.map((machine) => machines.valueOf(machine)),
        }),
    }));
    this.invariants = scope.holders.map((id) => ({
      name: `I15: a lease read at replica ${id} sees every delivered slot`,
      holds: (state) => {
        const index = leasedIndexOf(machines.valueOf(state.machines[id - 1] ?? 0));
        return index === undefined || index >= (ghosts.valueOf(state.ghost).deliveredUpTo ?? 0);
      },
    }));
  }

  initialStates(): readonly CoreSystemState[] {
    const ids = this.#membership.members.map(({ id }) => id);
    const isChosen = isVictimChosen(this.scope);
    if (!isChosen) return [this.#initialState(ANYBODY, () => true)];
    if (this.scope.crashes === 0) return [this.#initialState(ANYBODY, () => false)];
    return ids.map((victim) => this.#initialState(victim, (id) => id === victim));
  }

  #initialState(victim: ReplicaId, isSlow: (id: ReplicaId) => boolean): CoreSystemState {
    const { beats, crashes, duplicates, losses, prepared, settled } = this.scope;
    const empty: CoreSystemState = {
      machines: this.#membership.members.map(({ id }) =>
        this.table.machines.numberOf(newMachine(id, this.scope, isSlow(id))),
      ),
      ghost: this.table.ghosts.numberOf(
        newGhost(membershipsOf(this.scope), this.scope.reader !== 0),
      ),
      victim,
      crashesLeft: crashes,
      lossesLeft: losses,
      duplicatesLeft: duplicates,
      beatsLeft: beats,
      network: [],
    };
    if (!settled) return empty;
    let state = this.#drained(this.#own(empty, 1, 'campaign'));
    for (let beat = 0; beat < BEATS_FOR_LEASE; beat += 1) {
      state = this.#drained(this.#own(state, 1, 'heartbeat'));
    }
    for (const step of prepared) state = this.#afterStep({ ...state, beatsLeft: 1 }, step);
    return { ...state, beatsLeft: beats };
  }

  #afterStep(state: CoreSystemState, step: string): CoreSystemState {
    const { parcels } = this.table;
    const action = this.actions(state).find((one) => describeAction(one, parcels).startsWith(step));
    const after = action && this.next(state, action);
    if (after === undefined) throw new Error(`the core cannot take the prepared step "${step}"`);
    return this.#drained(after, ({ from, to }) => from === to);
  }

  /** The state after all writes are durable and the messages that are due have arrived. */
  #drained(
    state: CoreSystemState,
    isDue: (parcel: Parcel) => boolean = () => true,
  ): CoreSystemState {
    const writer = state.machines.findIndex((one) => this.table.ownInputs(one).includes('sync'));
    if (writer >= 0) return this.#drained(this.#own(state, writer + 1, 'sync'), isDue);
    const parcel = state.network.find((one) => isDue(this.table.parcels.valueOf(one)));
    if (parcel === undefined) return state;
    const network = withoutOne(state.network, parcel);
    return this.#drained(this.#deliver(state, parcel, network) ?? { ...state, network }, isDue);
  }

  actions(state: CoreSystemState): readonly CoreAction[] {
    const actions: CoreAction[] = [];
    for (const [index, machine] of state.machines.entries()) {
      const replica = index + 1;
      for (const type of this.table.ownInputs(machine)) actions.push({ type, replica });
      const mayCrash = state.victim === ANYBODY || state.victim === replica;
      if (state.crashesLeft > 0 && mayCrash) actions.push({ type: 'crash', replica });
      if (state.beatsLeft > 0 && this.table.machines.valueOf(machine).core.role.name === 'leader') {
        actions.push({ type: 'heartbeat', replica });
      }
    }
    if (this.scope.expiry) {
      const { nowMs } = this.table.machines.valueOf(state.machines[0] ?? 0);
      const side = nowMs === 0 ? 'holders' : 'leaders';
      if (nowMs < LEASE_MS) actions.push({ type: 'expire', side });
    }
    for (const parcel of distinct(state.network)) {
      actions.push({ type: 'deliver', parcel });
      if (state.duplicatesLeft > 0) actions.push({ type: 'repeat', parcel });
      if (state.lossesLeft > 0) actions.push({ type: 'lose', parcel });
    }
    return actions;
  }

  next(state: CoreSystemState, action: CoreAction): CoreSystemState | undefined {
    switch (action.type) {
      case 'campaign':
      case 'propose':
      case 'read':
      case 'sync':
      case 'returnLease':
        return this.#own(state, action.replica, action.type);
      case 'heartbeat':
        return this.#own({ ...state, beatsLeft: state.beatsLeft - 1 }, action.replica, 'heartbeat');
      case 'expire':
        return this.#membership.members.reduce((at, { id }) => this.#own(at, id, 'expire'), state);
      case 'crash':
        return this.#crash(state, action.replica);
      case 'deliver':
        return this.#deliver(state, action.parcel, withoutOne(state.network, action.parcel));
      case 'repeat': {
        const after = this.#deliver(state, action.parcel, state.network);
        return after && { ...after, duplicatesLeft: state.duplicatesLeft - 1 };
      }
      case 'lose': {
        const network = withoutOne(state.network, action.parcel);
        return { ...state, network, lossesLeft: state.lossesLeft - 1 };
      }
      default:
        return unreachable(action);
    }
  }

  #own(state: CoreSystemState, replica: ReplicaId, input: OwnInput): CoreSystemState {
    const outcome = this.table.own(state.machines[replica - 1] ?? 0, input);
    return this.#after(state, replica, outcome, state.network);
  }

  /**
   * A crash closes the replica's connections, so its fetches are not answered. Peers need not
   * notice.
   */
  #crash(state: CoreSystemState, replica: ReplicaId): CoreSystemState {
    const outcome = this.table.own(state.machines[replica - 1] ?? 0, 'crash');
    const network = state.network.filter((number) => {
      const parcel = this.table.parcels.valueOf(number);
      if (parcel.type === 'fetch') return parcel.from !== replica;
      return parcel.type !== 'fetched' || parcel.to !== replica;
    });
    const crashesLeft = state.crashesLeft - 1;
    const victim = crashesLeft === 0 ? ANYBODY : state.victim;
    return this.#after({ ...state, crashesLeft, victim }, replica, outcome, network);
  }

  /**
   * A message that changes nothing now stays in the network, because it may change something later.
   */
  #deliver(
    state: CoreSystemState,
    parcel: number,
    network: readonly number[],
  ): CoreSystemState | undefined {
    const { to } = this.table.parcels.valueOf(parcel);
    const machine = state.machines[to - 1] ?? 0;
    const outcome = this.table.delivered(machine, parcel);
    // A read index need not change its receiver, but the observer must check it.
    const isSame =
      outcome.machine === machine &&
      this.table.observed(state.ghost, outcome.events) === state.ghost;
    if (isSame && outcome.sent.length === 0) return undefined;
    const left = this.table.comesTooEarly(machine, parcel) ? state.network : network;
    const after = this.#after(state, to, outcome, left);
    const isIdle = isSame && after.network.length <= left.length;
    return isIdle ? undefined : after;
  }

  #after(
    state: CoreSystemState,
    replica: ReplicaId,
    outcome: Outcome,
    network: readonly number[],
  ): CoreSystemState {
    const machines = state.machines.map((machine, index) =>
      index === replica - 1 ? outcome.machine : machine,
    );
    const ghost = this.table.observed(state.ghost, outcome.events);
    let after = network;
    for (const parcel of outcome.sent) after = withAdded(after, parcel);
    if (this.scope.reductions.deadMessages) {
      after = after.filter((parcel) => !this.#isDead(parcel, machines));
    }
    return { ...state, machines, ghost, network: after };
  }

  #isDead(parcel: number, machines: readonly number[]): boolean {
    const { from, to } = this.table.parcels.valueOf(parcel);
    return this.table.isDead(parcel, machines[from - 1] ?? 0, machines[to - 1] ?? 0);
  }

  encode(state: CoreSystemState, into: Encoder): void {
    for (const machine of state.machines) into.number(machine);
    into.number(state.ghost);
    into.number(state.victim);
    into.number(state.crashesLeft);
    into.number(state.lossesLeft);
    into.number(state.duplicatesLeft);
    into.number(state.beatsLeft);
    into.number(state.network.length);
    for (const parcel of state.network) into.number(parcel);
  }

  decode(from: Decoder): CoreSystemState {
    const machines: number[] = [];
    for (let id = 1; id <= this.scope.replicas; id += 1) machines.push(from.number());
    const ghost = from.number();
    const victim = from.number();
    const crashesLeft = from.number();
    const lossesLeft = from.number();
    const duplicatesLeft = from.number();
    const beatsLeft = from.number();
    const network: number[] = [];
    for (let left = from.number(); left > 0; left -= 1) network.push(from.number());
    return { machines, ghost, victim, crashesLeft, lossesLeft, duplicatesLeft, beatsLeft, network };
  }

  describe(
    action: CoreAction,
    before: CoreSystemState,
    after: CoreSystemState | undefined,
  ): string {
    const name = describeAction(action, this.table.parcels);
    if (after === undefined) return name;
    const machines = after.machines.map((machine, index) => {
      const known = before.machines[index];
      if (known === undefined || known === machine) return '';
      return describeChange(
        this.table.machines.valueOf(known),
        this.table.machines.valueOf(machine),
      );
    });
    return [name, ...machines].filter((text) => text !== '').join('; ');
  }
}
