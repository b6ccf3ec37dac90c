/**
 * Catching up: how a replica that is behind gets chosen slots from its peers.
 *
 * A peer's log begins above its trim floor. (In PML 5.1 logs begin above a snapshot; here the floor
 * is a slot up to which the state is durable.) If no peer that is ahead still has the next slot,
 * this replica fetches a snapshot of the state instead. Meanwhile it neither campaigns nor leads.
 */
import { alarm } from '../alarms.ts';
import { accept, release } from '../acceptor-record.ts';
import { assert } from '../../runtime/assert.ts';
import { assertAgreed } from '../disagreement.ts';
import { isAtLeast, type ReplicaId } from '../ballot.ts';
import { commandBytes, isSameCommand, type Proposal, type Slot } from '../command.ts';
import type { CoreState } from '../core-state.ts';
import type { Input } from '../effects.ts';
import { isRoundTooHigh, stepDown } from '../leadership/election.ts';
import { roleCause } from '../leadership/role-causes.ts';
import { leaderTimeoutTicksOf } from '../leadership/timeouts.ts';
import { deliverAnnounced, deliverNext } from '../learner.ts';
import { yieldTo } from '../preemption.ts';
import { peersOf, type StepContext } from '../step-context.ts';
import type { CatchUpState, Fetching } from './state.ts';

/** Ticks without progress before slots are fetched. Most gaps close by themselves sooner. */
const FETCH_DELAY_TICKS = 3;

/**
 * A catch-up fetch fails after this many ticks without data, or sooner if the peer is known to be
 * unreachable.
 */
const FETCH_TICKS = 300;

/** Backpressure: no more slots are fetched while this many chosen bytes wait to be applied. */
const MAX_UNAPPLIED_BYTES = 8 * 1024 * 1024;

type FetchedSlots = Pick<Extract<Input, { type: 'fetched' }>, 'proposals' | 'floor'>;

/** Records a failed snapshot fetch, and forgets the peer's trim floor, which may be out of date. */
export function receiveSnapshotFailed({ catchUp }: CoreState, from: ReplicaId): void {
  const { fetching } = catchUp;
  if (fetching?.from !== from || fetching.what !== 'snapshot') return;
  catchUp.fetching = undefined;
  catchUp.floors.delete(from);
  noteFailed(catchUp, from);
  catchUp.failedSnapshots = [...catchUp.failedSnapshots.filter((id) => id !== from), from];
}

/** Resets the fetch timeout while data arrives. A second fetch would compete for bandwidth. */
export function receiveFetchProgress(core: CoreState, from: ReplicaId): void {
  if (isFetchingSnapshot(core)) return;
  core.catchUp.fetching = { from, what: 'slots', fromLeader: false, ticks: 0, isArriving: true };
}

/** Records the chosen slots fetched from a peer, in order, and asks for more. */
export function receiveFetched(
  context: StepContext,
  from: ReplicaId,
  { proposals, floor }: FetchedSlots,
): void {
  const { core } = context;
  const { catchUp, learner } = core;
  const { fetching } = catchUp;
  const isAwaited = fetching?.from === from && fetching.what === 'slots';
  if (isAwaited) catchUp.fetching = undefined;
  if (floor !== undefined) catchUp.floors.set(from, floor);
  const before = learner.chosenUpTo;
  for (const proposal of proposals ?? []) {
    // Stop at the end of the epoch. The next epoch, which has its own ballots, refetches the rest.
    if (core.ended !== undefined || proposal.epoch !== core.membership.epoch) break;
    if (isRoundTooHigh(context, from, proposal.ballot)) break;
    if (proposal.slot === learner.chosenUpTo + 1) learnChosen(context, from, proposal);
  }
  deliverAnnounced(context);
  if (learner.chosenUpTo === before) {
    noteFailed(catchUp, from);
    return;
  }
  if (!isAwaited) catchUp.slowPeer = from;
  forgetFailure(catchUp, from);
  catchUp.isPausing = false;
  fetchIfBehind(context, 0);
}

/**
 * Records a chosen slot fetched from a peer. If this replica accepted a different command in the
 * same or a higher ballot, the logs have diverged. That is fatal only if the peer is the leader.
 * Otherwise it raises an alarm, so that one rejoining replica cannot crash a working quorum.
 */
function learnChosen(context: StepContext, from: ReplicaId, proposal: Proposal): void {
  const own = context.core.acceptor.accepted.get(proposal.slot);
  if (own !== undefined && isAtLeast(own.ballot, proposal.ballot)) {
    const isSame = isSameCommand(own.command, proposal.command);
    if (!isSame && from !== context.core.election.leader) {
      context.effects.push(alarm(from, 'other_history', { slot: proposal.slot }));
      return;
    }
    assertAgreed(isSame, proposal.slot, 'I1: one command is chosen for a slot');
  } else {
    yieldTo(context, proposal.ballot);
    release(context.core.acceptor, proposal.slot);
    accept(context, proposal);
  }
  deliverNext(context);
}

/** Records the `chosenUpTo` that a peer reported. */
export function notePeer(core: CoreState, peer: ReplicaId, chosenUpTo: Slot): void {
  const known = core.catchUp.peersChosenUpTo.get(peer) ?? 0;
  core.catchUp.peersChosenUpTo.set(peer, Math.max(known, chosenUpTo));
}

/**
 * Stops waiting for slots from this peer, so that another peer can be asked. Slots that arrive late
 * are still used. Snapshot fetches have their own timeout.
 */
export function stopWaitingFor({ catchUp }: CoreState, peer: ReplicaId): void {
  const { fetching } = catchUp;
  if (fetching?.from !== peer || fetching.what !== 'slots') return;
  catchUp.fetching = undefined;
  noteFailed(catchUp, peer);
}

export function tickCatchUp(context: StepContext): void {
  const { catchUp, election, learner } = context.core;
  const { fetching } = catchUp;
  if (fetching !== undefined) {
    fetching.ticks += 1;
    if (fetching.what === 'snapshot') return;
    const hasLostSource = fetching.fromLeader && election.leader !== fetching.from;
    const leader =
      fetching.isArriving === true ? undefined : leaderToAskInstead(context.core, fetching);
    const isInTime = fetching.ticks < FETCH_TICKS + context.core.extraTicks;
    if (!hasLostSource && leader === undefined && isInTime) return;
    stopWaitingFor(context.core, fetching.from);
    if (leader !== undefined) forgetFailure(catchUp, leader);
  }
  if (horizon(context.core) <= learner.chosenUpTo) {
    catchUp.behindTicks = 0;
    catchUp.failed = [];
    catchUp.failedSnapshots = [];
    catchUp.slowPeer = undefined;
    catchUp.isPausing = false;
    return;
  }
  catchUp.behindTicks += 1;
  fetchIfBehind(context, FETCH_DELAY_TICKS);
}

/**
 * Returns the leader if a fetch should switch to it: the current peer has been silent for a leader
 * timeout and may be partitioned, and the leader may have the next slot. A peer known to be merely
 * slow gets more time, or every slot would be sent twice over a slow link.
 */
function leaderToAskInstead(core: CoreState, { from, ticks }: Fetching): ReplicaId | undefined {
  const { leader } = core.election;
  if (leader === undefined || leader === from || from === core.catchUp.slowPeer) return undefined;
  if (ticks < leaderTimeoutTicksOf(core)) return undefined;
  const isAhead = knownChosenUpTo(core, leader) > core.learner.chosenUpTo;
  return isAhead && mayServeNext(core, leader) ? leader : undefined;
}

function forgetFailure(catchUp: CatchUpState, peer: ReplicaId): void {
  catchUp.failed = catchUp.failed.filter((id) => id !== peer);
}

function noteFailed(catchUp: CatchUpState, peer: ReplicaId): void {
  catchUp.failed = [...catchUp.failed.filter((id) => id !== peer), peer];
  catchUp.isPausing = true;
}

/** The highest slot that any replica is known to hold as chosen. */
function horizon(core: CoreState): Slot {
  return Math.max(core.learner.announced.upTo, ...core.catchUp.peersChosenUpTo.values());
}

/**
 * Fetches chosen slots if a peer is known to have more, one request at a time. After a fetch that
 * brought nothing, it always waits `FETCH_DELAY_TICKS`.
 */
export function fetchIfBehind(context: StepContext, delayTicks: number): void {
  const { core } = context;
  const { catchUp, learner } = core;
  if (core.ended !== undefined) return;
  const waitTicks = catchUp.isPausing ? FETCH_DELAY_TICKS : delayTicks;
  if (catchUp.fetching !== undefined || catchUp.behindTicks < waitTicks) return;
  if (!hasRoomToPull(core) || isNextOnItsWay(core)) return;
  const source = sourceOf(core);
  if (source === undefined) return;
  const { from, what } = source;
  assert(knownChosenUpTo(core, from) > learner.chosenUpTo, 'only a peer that is ahead is asked');
  catchUp.behindTicks = 0;
  if (what === 'snapshot') return fetchSnapshot(context, from);
  catchUp.fetching = { from, what, fromLeader: from === core.election.leader, ticks: 0 };
  context.effects.push({ type: 'fetch', to: from, from: learner.chosenUpTo + 1 });
}

/** Whether there is memory to fetch more slots. Always true once all chosen slots are applied. */
function hasRoomToPull({ acceptor, learner, limits }: CoreState): boolean {
  const behind = learner.chosenUpTo - learner.appliedUpTo;
  if (behind === 0) return true;
  if (behind > limits.openSlots || acceptor.openBytes >= limits.openBytes) return false;
  let bytes = 0;
  for (const [slot, { command }] of acceptor.accepted) {
    if (slot <= learner.chosenUpTo) bytes += commandBytes(command);
  }
  return bytes < MAX_UNAPPLIED_BYTES;
}

/**
 * Whether the next slot's `accept` may still be in transit on a slow link. Heartbeats can overtake
 * it, but later `accept`s and status messages cannot, so receiving one means that it was lost.
 */
function isNextOnItsWay({ acceptor, catchUp, election, learner }: CoreState): boolean {
  if (!catchUp.isLeaderSending || election.leader === undefined) return false;
  const reported = catchUp.peersChosenUpTo.get(election.leader) ?? 0;
  return Math.max(acceptor.highestSlot, reported) <= learner.chosenUpTo;
}

/**
 * Picks the peer to fetch from: the leader if it has more slots, otherwise any other peer that
 * does. If the remaining peers have trimmed the next slot, it asks one of them for a snapshot.
 * Peers that failed are asked again once all have failed, in turn, so an unreachable peer costs
 * only one fetch per round.
 */
function sourceOf(core: CoreState): Pick<Fetching, 'from' | 'what'> | undefined {
  const { catchUp, election, learner } = core;
  // Also consider peers from later epochs, which the current membership may not list.
  const known = new Set([...peersOf(core), ...catchUp.peersChosenUpTo.keys()]);
  const ahead = [...known].filter((id) => knownChosenUpTo(core, id) > learner.chosenUpTo);
  const ofThese = (ids: readonly ReplicaId[]): ReplicaId | undefined =>
    ids.find((id) => id === election.leader) ?? ids[0];
  const able = ahead.filter((id) => mayServeNext(core, id));
  const willing = ofThese(able.filter((id) => !catchUp.failed.includes(id)));
  if (willing !== undefined) return { from: willing, what: 'slots' };
  const trimmed = ofThese(ahead.filter((id) => !able.includes(id)));
  if (trimmed !== undefined) return { from: trimmed, what: 'snapshot' };
  const failed = catchUp.failed.find((id) => ahead.includes(id));
  return failed === undefined ? undefined : { from: failed, what: 'slots' };
}

function knownChosenUpTo(core: CoreState, peer: ReplicaId): Slot {
  const { announced } = core.learner;
  const said = core.catchUp.peersChosenUpTo.get(peer) ?? 0;
  return announced.ballot.leader === peer ? Math.max(announced.upTo, said) : said;
}

/** Whether the peer's log may still hold the next slot. */
function mayServeNext({ catchUp, learner }: CoreState, peer: ReplicaId): boolean {
  return (catchUp.floors.get(peer) ?? 0) <= learner.chosenUpTo;
}

export function isFetchingSnapshot({ catchUp }: CoreState): boolean {
  return catchUp.fetching?.what === 'snapshot';
}

/**
 * Fetches a snapshot from a peer. A leader that is this far behind steps down, so that the peer can
 * lead instead. But if the peer has already failed to send a snapshot, it may be unable to lead
 * too. Then the leader stays, so that others can catch up with it and choose its proposals.
 */
export function fetchSnapshot(context: StepContext, from: ReplicaId): void {
  const { core } = context;
  const { catchUp, learner } = core;
  const fromLeader = from === core.election.leader;
  catchUp.fetching = { from, what: 'snapshot', fromLeader, ticks: 0 };
  const stays = core.role.name === 'leader' && catchUp.failedSnapshots.includes(from);
  if (core.role.name !== 'follower' && !stays) stepDown(context, roleCause('snapshot_needed'));
  context.effects.push({ type: 'fetchSnapshot', to: from, above: learner.appliedUpTo });
}

/** Records that the log was trimmed up to `upTo`, after those slots were durably applied. */
export function receiveTrimmed(core: CoreState, upTo: Slot): void {
  const { acceptor, learner } = core;
  assert(upTo <= learner.appliedUpTo, 'I18: only applied slots are trimmed');
  acceptor.floor = Math.max(acceptor.floor, upTo);
}
