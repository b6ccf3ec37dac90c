/**
 * Retains the log for peers that are fetching a snapshot. Under write load, the log would otherwise
 * be trimmed above the fetched state before the peer has received it, and the peer would never
 * catch up. So the log is not trimmed past that snapshot while the peer fetches it and then
 * catches up from there. The log may grow to `logMargins.heldBytes` for this, and only while the
 * disk has space.
 *
 * Retention ends when the peer has caught up, or has shown no progress for `idleMs`. Until the peer
 * has installed the snapshot, this timeout is at least as long as the transfer took, because the
 * peer first rereads the whole snapshot. If that is still too short, the peer needs another
 * snapshot, so the timeout doubles each time until the peer makes it.
 */
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { Slot } from '../../paxos/command.ts';
import type { CoreState } from '../../paxos/core-state.ts';

interface Hold {
  /** The slot of the snapshot that the peer is fetching. */
  readonly stateSlot: Slot;
  /** The peer needs the log above this slot. */
  slot: Slot;
  /** The peer's `chosenUpTo` when log retention began. The peer may have lost its state since. */
  readonly before: Slot;
  readonly sinceMs: number;
  /** When the peer last showed progress. */
  usedAtMs: number;
  /**
   * The slot at which the peer counts as caught up: our applied slot at the last check, if the peer
   * had installed the snapshot by then. Under load, the peer never reaches our very latest slot.
   */
  goal: Slot | undefined;
}

/** Log progress of this replica and its peers. */
interface LearnerProgress {
  readonly learner: Pick<CoreState['learner'], 'appliedUpTo'>;
  readonly catchUp: Pick<CoreState['catchUp'], 'peersChosenUpTo'>;
}

/** The most that the time for installing a snapshot is multiplied by. */
const MAX_PATIENCE = 32;

export class LogHolds {
  readonly #idleMs: number;
  readonly #holds = new Map<ReplicaId, Hold>();
  /** The factor on the timeout of each peer that did not install its last snapshot in time. */
  readonly #patience = new Map<ReplicaId, number>();

  constructor(idleMs: number) {
    this.#idleMs = idleMs;
  }

  /** Starts or renews a hold on the log when a snapshot chunk is sent to the peer. */
  sent(core: LearnerProgress, to: ReplicaId, stateSlot: Slot, nowMs: number): void {
    const hold = this.#holds.get(to);
    if (hold?.stateSlot === stateSlot) {
      hold.usedAtMs = nowMs;
    } else {
      const before = core.catchUp.peersChosenUpTo.get(to) ?? 0;
      const place = { stateSlot, slot: stateSlot, before, goal: undefined };
      this.#holds.set(to, { ...place, sinceMs: nowMs, usedAtMs: nowMs });
    }
  }

  /** The slot above which the log must be kept; `undefined` if no peer needs it. */
  lowest(core: LearnerProgress, nowMs: number): Slot | undefined {
    const { appliedUpTo } = core.learner;
    const { peersChosenUpTo } = core.catchUp;
    let lowest: Slot | undefined;
    for (const [peer, hold] of this.#holds) {
      const chosenUpTo = peersChosenUpTo.get(peer) ?? 0;
      this.#follow(hold, chosenUpTo, nowMs);
      const hasCaughtUp = hold.goal !== undefined && hold.slot >= hold.goal;
      if (hasCaughtUp || this.#isIdle(peer, hold, nowMs)) this.#end(peer, hold, chosenUpTo);
      else lowest = Math.min(lowest ?? hold.slot, hold.slot);
      hold.goal = hasStarted(hold) ? appliedUpTo : undefined;
    }
    return lowest;
  }

  #follow(hold: Hold, chosenUpTo: Slot, nowMs: number): void {
    if (chosenUpTo <= Math.max(hold.slot, hold.before)) return;
    hold.slot = chosenUpTo;
    hold.usedAtMs = nowMs;
  }

  #isIdle(peer: ReplicaId, hold: Hold, nowMs: number): boolean {
    const idleMs = nowMs - hold.usedAtMs;
    if (hasStarted(hold)) return idleMs >= this.#idleMs;
    const installMs = Math.max(this.#idleMs, hold.usedAtMs - hold.sinceMs);
    return idleMs >= installMs * (this.#patience.get(peer) ?? 1);
  }

  #end(peer: ReplicaId, hold: Hold, chosenUpTo: Slot): void {
    this.#holds.delete(peer);
    if (hasStarted(hold) || chosenUpTo === hold.stateSlot) this.#patience.delete(peer);
    else this.#patience.set(peer, Math.min(MAX_PATIENCE, 2 * (this.#patience.get(peer) ?? 1)));
  }
}

/** Whether the peer is running on the fetched snapshot, or on a later state. */
function hasStarted({ slot, stateSlot }: Hold): boolean {
  return slot > stateSlot;
}
