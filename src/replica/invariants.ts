/**
 * What the parts of a replica promise each other. Each keeps its own position in the log:
 *
 *   log.floor <= store.durablyApplied <= store.appliedUpTo <= core.learner.chosenUpTo
 *   (trimmer)    (flusher)               (applier)            (core)
 *
 * - I6   The core and the group commit number the log's records alike.
 * - I11  Every chosen slot is applied or waits in the applier. Slots are applied once, in order.
 * - I13  The state on disk is that of an applied slot. A flush starts only when the log is durable
 *        up to that slot.
 * - I14  Every applied command has one answer, which leaves once the store has its revision
 *        (applier.ts). A write has one attempt under way, and gets another only if the first has a
 *        stamp, which can prove it void (writes/pending-writes.ts).
 * - I15  A read is granted from a state that has reached its index (reads/pending-reads.ts).
 * - I18  The durable state reaches the start of the log, before and after a trim. A snapshot
 *        replaces only an older state that nobody is writing.
 * - I19  The core knows of a trim before the log forgets the slots.
 *
 * The labels are those of docs/internals/testing.md. The assertions take constant time, and compare
 * the replica's own bookkeeping. What a client, a peer or the disk gets wrong is refused or
 * repaired where it comes in, and must never reach an assertion. So the second half of I13 is left
 * to the simulator: whether an applied slot has a log write pending also depends on the peers.
 */
import { assert } from '../runtime/assert.ts';
import type { Slot } from '../paxos/command.ts';
import type { CoreState } from '../paxos/core-state.ts';
import type { AcceptorLog } from '../storage/log/acceptor-log.ts';
import type { State } from '../storage/state/state.ts';
import type { Loop } from './loop.ts';
import type { OpenedStorage } from '../storage/opened-storage.ts';

/** Before a replica starts. The host first fetches a state that is too old (missing-state.ts). */
export function assertStartable({ recovered, store }: OpenedStorage): void {
  const needed = Math.max(recovered.base, recovered.floor);
  assert(needed <= store.durablyApplied, 'I18: a replica starts on a state that reaches its log');
}

/** After the applier has finished `slot`, before the core hears of it. */
export function assertApplied(slot: Slot, { learner }: CoreState, store: State): void {
  assert(slot === learner.appliedUpTo + 1, 'I11: slots are applied once and in order');
  assert(slot === store.appliedUpTo, 'I11: the store is at the slot that was applied');
}

/** Between two stages of the loop, when all effects of the core have been executed. */
export function assertCoreInStep({ commit, core }: Loop, log: AcceptorLog, backlog: number): void {
  const { appliedUpTo, chosenUpTo } = core.learner;
  assert(commit.emitted === core.writes, 'I6: the core and the log number their records alike');
  assert(appliedUpTo + backlog === chosenUpTo, 'I11: a chosen slot is applied or waits for it');
  assert(log.floor <= core.acceptor.floor, 'I19: the core knows how far the log is trimmed');
}

/** At any time: a crash now would leave a state from which the log can be replayed. */
export function assertRecoverable(log: AcceptorLog, store: State): void {
  assert(store.durablyApplied <= store.appliedUpTo, 'I13: only applied slots are flushed');
  assertTrimmable(log.floor, store);
}

/** Before the log is trimmed up to `floor`, which cannot be undone. */
export function assertTrimmable(floor: Slot, store: Pick<State, 'durablyApplied'>): void {
  assert(floor <= store.durablyApplied, 'I18: the log is trimmed only below the durable state');
}

/** After the replica has stopped, just before the snapshot of `slot` replaces `store`. */
export function assertReplaceable(
  store: Pick<State, 'appliedUpTo' | 'flushing'>,
  slot: Slot,
): void {
  assert(store.appliedUpTo < slot, 'I18: a snapshot rolls nothing back');
  assert(!store.flushing, 'I18: a state is not replaced while it is being flushed');
}
