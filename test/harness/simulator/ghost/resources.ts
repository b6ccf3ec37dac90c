/**
 * I25: what a replica holds in memory stays within its limits: waiting requests and reads, slots in
 * flight, and accepted slots that are not applied.
 */
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import { commandBytes, type Slot } from '../../../../src/paxos/command.ts';
import type { CoreState } from '../../../../src/paxos/core-state.ts';
import type { Replica } from '../../../../src/replica/replica.ts';
import type { ReplicaLimits } from '../../../../src/replica/limits.ts';
import { violate } from './invariant.ts';

/** The most slots that one request for chosen slots returns. */
const PULLED_SLOTS = 1024;

export class Resources {
  readonly #limits: ReplicaLimits;
  readonly #found = new Map<ReplicaId, number>();

  constructor(limits: ReplicaLimits) {
    this.#limits = limits;
  }

  /**
   * Call when a life begins with this many slots above its state. Earlier lives that each ended
   * before they wrote their state can leave any number of them in the log: `flushBytes` limits
   * their bytes, not their count.
   */
  started(id: ReplicaId, found: number): void {
    this.#found.set(id, found);
  }

  /** Call now and then. */
  check({ core, waiting }: Pick<Replica, 'core' | 'waiting'>): void {
    const { pendingReads, pendingRequests } = this.#limits;
    const { reads, requests } = waiting;
    this.#within(requests, pendingRequests, core, 'requests');
    this.#within(reads, pendingReads, core, 'reads');
    const { openSlots } = this.#limits.core;
    const most = 2 * openSlots + PULLED_SLOTS + (this.#found.get(core.self) ?? 0);
    const { accepted, openBytes } = core.acceptor;
    this.#within(accepted.size, most, core, 'accepted slots');
    let bytes = 0;
    for (const { command } of accepted.values()) bytes += commandBytes(command);
    if (bytes === openBytes) return;
    violate('I25: memory stays within its limits', `${bytes} open bytes, counted as ${openBytes}`);
  }

  /** Call after a leader has proposed something. */
  checkProposed(core: CoreState): void {
    if (core.role.name !== 'leader') return;
    const { openSlots, proposalWindow } = this.#limits.core;
    const last = core.role.nextSlot - 1;
    this.#within(last - core.learner.chosenUpTo, proposalWindow, core, 'slots in flight');
    this.#within(last - core.learner.appliedUpTo, openSlots, core, 'open slots');
  }

  /** Call before an acceptor writes a leader's proposal. */
  checkAccept(core: CoreState, slot: Slot): void {
    const { openBytes, openSlots } = this.#limits.core;
    const above = slot - core.learner.appliedUpTo;
    this.#within(above, openSlots, core, 'slots above what is applied');
    const taken = core.acceptor.accepted.get(slot);
    if (above <= 1 || taken === undefined) return;
    const before = core.acceptor.openBytes - commandBytes(taken.command);
    this.#within(before, openBytes - 1, core, 'bytes above what is applied');
  }

  #within(count: number, limit: number, { self }: CoreState, what: string): void {
    if (count <= limit) return;
    violate(
      'I25: memory stays within its limits',
      `${count} ${what} at replica ${self}, limit ${limit}`,
    );
  }
}
