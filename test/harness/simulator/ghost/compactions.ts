/**
 * What each replica has trimmed from its log. It may only trim slots that its durable state covers
 * (I18), and must not accept or report anything in them afterwards (I19). Installing a peer's state
 * never undoes applied slots.
 */
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { Slot } from '../../../../src/paxos/command.ts';
import type { LogRecord } from '../../../../src/paxos/effects.ts';
import type { PeerMessage } from '../../../../src/transport/messages/messages.ts';
import type { OpenedStorage } from '../../../../src/storage/opened-storage.ts';
import type { Probes } from '../probes/probes.ts';
import { violate } from './invariant.ts';

interface Compaction {
  floor: Slot;
  /** The last seen progress of the state on disk. */
  durablyApplied: Slot;
  /** The slot of a peer's state that is replacing its own. */
  installing: Slot | undefined;
  /** The world deleted its state. */
  isLost: boolean;
  /** The world damaged a record of its state. */
  isDamaged: boolean;
  /** The replica has discarded its state, and opens an empty one next. */
  isDiscarded: boolean;
}

export class Compactions {
  readonly #probes: Probes;
  readonly #compactions = new Map<ReplicaId, Compaction>();

  constructor(probes: Probes) {
    this.#probes = probes;
  }

  booted(id: ReplicaId): void {
    const compaction = this.#of(id);
    if (compaction.installing !== undefined) this.#probes.reached('crashMidInstall');
    compaction.installing = undefined;
  }

  /** The world has replaced or damaged its disk. */
  forget(id: ReplicaId): void {
    this.#compactions.delete(id);
  }

  lostState(id: ReplicaId): void {
    const compaction = this.#of(id);
    compaction.isLost = true;
    compaction.durablyApplied = 0;
  }

  damaged(id: ReplicaId): void {
    this.#of(id).isDamaged = true;
  }

  isDamaged(id: ReplicaId): boolean {
    return this.#of(id).isDamaged;
  }

  /** The replica discards its state. */
  discarded(id: ReplicaId): void {
    if (!this.#of(id).isDamaged)
      violate('I21: a state is only discarded if it was damaged', `replica ${id}`);
    this.#probes.reached('stateDiscarded');
    this.#of(id).isDiscarded = true;
    // A snapshot that was damaged before it was opened goes with it.
    this.#of(id).installing = undefined;
  }

  /** A complete transferred state replaces the present one. */
  installed(id: ReplicaId, slot: Slot, appliedUpTo: Slot): void {
    this.#of(id).installing = slot;
    if (slot > appliedUpTo) return;
    violate('I18: installing a snapshot never undoes applied slots', `${slot} at replica ${id}`);
  }

  /** The storage that a replica starts with. */
  opened(id: ReplicaId, { log, recovered, store }: OpenedStorage): void {
    const compaction = this.#of(id);
    if (compaction.isDiscarded) this.lostState(id);
    compaction.isDiscarded = false;
    const { durablyApplied } = store;
    const where = `slot ${durablyApplied} at replica ${id}`;
    if (durablyApplied < compaction.durablyApplied)
      violate('I18: a durable state never goes back', where);
    if (log.floor < compaction.floor)
      violate('I19: the start of a log never moves back', `${log.floor}, ${id}`);
    if (log.floor > durablyApplied && !compaction.isLost) {
      violate('I18: trimmed slots are in the durable state', `floor ${log.floor}, ${where}`);
    }
    if (recovered.base > durablyApplied && !compaction.isLost) {
      violate('I18: a crash during an install leaves one state or the other', where);
    }
    const { installing } = compaction;
    if (installing !== undefined && (durablyApplied !== installing || store.base !== installing)) {
      violate('I18: an installed snapshot is the new state', `${where}, not ${installing}`);
    }
    if (installing !== undefined && recovered.proposals.length > 0) {
      this.#probes.reached('installedBelowNewerLog');
    }
    compaction.installing = undefined;
    compaction.durablyApplied = durablyApplied;
    compaction.floor = log.floor;
    if (durablyApplied >= Math.max(log.floor, recovered.base)) compaction.isLost = false;
  }

  /** The state is durable up to this slot. */
  flushed(id: ReplicaId, durablyApplied: Slot): void {
    this.#of(id).durablyApplied = durablyApplied;
  }

  /**
   * A batch of the log is durable. A flush ends some time after its write, so the disk is asked if
   * the last flush that has ended does not reach the floor.
   */
  appended(
    id: ReplicaId,
    records: readonly LogRecord[],
    floor: Slot,
    stateOnDisk: () => Slot,
  ): void {
    const compaction = this.#of(id);
    if (floor > compaction.durablyApplied && floor > stateOnDisk()) {
      const where = `floor ${floor}, state ${compaction.durablyApplied} at replica ${id}`;
      violate('I18: trimmed slots are in the durable state', where);
    }
    if (floor > compaction.floor) this.#probes.reached('trimmed');
    compaction.floor = floor;
    for (const record of records) {
      if (record.type !== 'accepted' || record.slot > floor) continue;
      violate('I19: nothing is written to trimmed slots', `slot ${record.slot}, replica ${id}`);
    }
  }

  /** Trimmed slots are only reported as chosen. */
  sent(from: ReplicaId, message: PeerMessage): void {
    const { floor } = this.#of(from);
    if (message.type === 'accepted' && message.slot <= floor) {
      violate(
        'I19: a replica does not vote in trimmed slots',
        `slot ${message.slot}, replica ${from}`,
      );
    }
    if (message.type === 'promise' && message.chosenUpTo < floor) {
      violate(
        'I19: a promise reports trimmed slots as chosen',
        `${message.chosenUpTo}, replica ${from}`,
      );
    }
  }

  #of(id: ReplicaId): Compaction {
    const known = this.#compactions.get(id);
    if (known !== undefined) return known;
    const compaction = {
      floor: 0,
      durablyApplied: 0,
      installing: undefined,
      isLost: false,
      isDamaged: false,
      isDiscarded: false,
    };
    this.#compactions.set(id, compaction);
    return compaction;
  }
}
