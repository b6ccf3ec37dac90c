/**
 * The leader (PMS 3; PMMC 2.2, the commander). It first proposes again what it inherited and fills
 * gaps with `NOOP`. Then it proposes a `NOOP` of its own ballot, and after that new commands.
 * Several slots are in flight at once. They may be chosen in any order and are delivered in slot
 * order.
 *
 * - In one ballot, a slot only ever has one command, also when it is sent again (I3).
 * - Votes are sets of voters, matched on ballot and slot (I9).
 * - A chosen slot is not delivered while it waits for a lease holder (lease-holders.ts).
 * - A stop, whether inherited or new, is the last command of a ballot (I20).
 * - A leader that hears no phase 2 quorum for a timeout, or cannot write to its disk, steps down.
 */
import { accept } from './acceptor.ts';
import { assert } from './assert.ts';
import { type Ballot, isSame, type ReplicaId } from './ballot.ts';
import { FAST_HANDOVER, levelOf } from './cluster-level.ts';
import { clusterTimeMs, startClusterTime } from './cluster-time.ts';
import { type Command, commandBytes, type Proposal, type Slot } from './command.ts';
import {
  type Candidate,
  type CoreState,
  FORGOTTEN,
  type InFlight,
  isNoopChosen,
  type Leader,
} from './core-state.ts';
import { hearFollower, stepDown } from './election.ts';
import { noBeats } from './freshness.ts';
import { sendHeartbeats } from './heartbeats.ts';
import { chooseNext } from './learner.ts';
import { awaitedHolders, hearHolder, newHolders, tickHolders } from './lease-holders.ts';
import { isPhase2Quorum, isVoter, type Membership, successorProblem } from './membership.ts';
import type { Accept, Accepted } from './messages.ts';
import { newLease } from './read-lease.ts';
import { startReadRound, tickReads } from './reads.ts';
import { roleCause } from './role-causes.ts';
import { learnersAmong, sharesWith, shareVote } from './shared-votes.ts';
import { leaderTimeoutTicksOf, retransmitTicksOf } from './timeouts.ts';
import { endBatches, isHandingOver, offerLeadership, tickTransfer } from './transfer.ts';
import { peersOf, reportRole, sendAfter, sendNow, type StepContext } from './step-context.ts';

/** Maximum slots retransmitted per tick. */
const RETRANSMIT_SLOTS = 4;
/**
 * Assumed throughput of a slow network or disk, in bytes per tick. It extends the retransmission
 * timeout of a large command, since resending too early would only delay it further.
 */
const BYTES_PER_TICK = 64 * 1024;
/** The lower throughput assumed once a command was resent, so retries do not clog a slow link. */
const SLOW_BYTES_PER_TICK = 4 * 1024;
/** How many recent slots keep their votes, for log inspection and duplicate detection. */
const RECENT_SLOTS = 1024;

/** Becomes leader and re-proposes the proposals found in phase 1. New slots need only phase 2. */
export function lead(
  context: StepContext,
  { ballot, reports }: Candidate,
  inherited: ReadonlyMap<Slot, Proposal>,
): void {
  const { core } = context;
  const lastInherited = Math.max(core.learner.chosenUpTo, ...inherited.keys());
  const role: Leader = {
    name: 'leader',
    ballot,
    nextSlot: core.learner.chosenUpTo + 1,
    inFlight: new Map(),
    firstOwnSlot: lastInherited + 1,
    stop: undefined,
    announcedUpTo: 0,
    sharedUpTo: 0,
    ticksSinceHeard: new Map(peersOf(core).map((peer) => [peer, 0])),
    unlinked: new Set(),
    beats: noBeats(),
    heartbeatIn: 0,
    round: undefined,
    readQueue: [],
    quickest: undefined,
    lease: newLease(core.limits),
    holders: newHolders(context),
    transfer: undefined,
    recentVotes: new Map(),
  };
  for (const from of reports.keys()) hearHolder(role, from, 0);
  core.role = role;
  core.election.leader = undefined;
  reportRole(context, roleCause('campaign_won'));
  startClusterTime(context, inherited.values());
  while (role.nextSlot <= lastInherited) {
    const command = inherited.get(role.nextSlot)?.command ?? noop(context, ballot);
    proposeCommand(context, role, command);
  }
  if (role.stop === undefined) proposeCommand(context, role, noop(context, ballot));
  sendHeartbeats(context, role);
}

function noop(context: StepContext, ballot: Ballot): Command {
  return { type: 'noop', timeMs: clusterTimeMs(context), ballot };
}

/** Whether the leader could propose a new batch now. */
export function canPropose(core: CoreState): boolean {
  const { role } = core;
  if (role.name !== 'leader' || isHandingOver(role)) return false;
  if (role.stop !== undefined) return false;
  const { acceptor, limits, learner } = core;
  const last = role.nextSlot - 1;
  if (last - learner.appliedUpTo >= limits.openSlots) return false;
  if (acceptor.openBytes >= limits.openBytes) return false;
  return last - learner.chosenUpTo < limits.proposalWindow;
}

/** Size of the commands that are proposed but not chosen yet. */
export function bytesInFlight({ role }: CoreState): number {
  if (role.name !== 'leader') return 0;
  let bytes = 0;
  for (const { chosen, command } of role.inFlight.values()) {
    if (!chosen) bytes += commandBytes(command);
  }
  return bytes;
}

/** Proposes one batch in the next slot. */
export function propose(
  context: StepContext,
  bytes: Uint8Array,
  awaitedBy?: readonly ReplicaId[],
): void {
  const { core } = context;
  assert(
    core.role.name === 'leader' && canPropose(core),
    'only a leader within its window proposes',
  );
  const batch: Command = { type: 'batch', timeMs: clusterTimeMs(context), bytes };
  proposeCommand(context, core.role, batch, awaitedBy);
  endBatches(context, core.role);
}

/**
 * Whether the leader may propose a stop (reconfiguration) command. Its initial `NOOP` must be
 * chosen first, to rule out an unfinished reconfiguration by an earlier leader (Ongaro 2015).
 */
export function canStop(core: CoreState): boolean {
  return canPropose(core) && isNoopChosen(core);
}

/** Proposes to end the epoch. */
export function proposeStop(context: StepContext, membership: Membership): void {
  const { core } = context;
  assert(
    core.role.name === 'leader' && canStop(core),
    'a stop command may only be proposed while canStop is true',
  );
  const problem = successorProblem(core.membership, membership);
  assert(problem === undefined, `I9: a stop carries the next membership: ${problem}`);
  proposeCommand(context, core.role, { type: 'stop', timeMs: clusterTimeMs(context), membership });
}

/** Phase 2a. Sends `accept` to the peers at once, in parallel with the leader's own write. */
function proposeCommand(
  context: StepContext,
  role: Leader,
  command: Command,
  awaitedBy: readonly ReplicaId[] = [],
): void {
  const { core } = context;
  const { epoch } = core.membership;
  assert(
    isSame(core.acceptor.promised, role.ballot),
    'P1a: a leader has promised no higher ballot',
  );
  assert(role.stop === undefined, 'I20: nothing is proposed above a stop');
  const slot = role.nextSlot;
  role.nextSlot += 1;
  const entry: InFlight = {
    command,
    votes: new Set(),
    awaitedBy: awaitedBy.filter((follower) => sharesWith(core, follower)),
    chosen: false,
    wasRepeated: false,
    ticks: 0,
  };
  role.inFlight.set(slot, entry);
  if (command.type === 'stop') endReads(role, slot);
  sendAccept(context, role, slot, entry);
  accept(context, { slot, ballot: role.ballot, command });
  const vote: Accepted = { type: 'accepted', epoch, ballot: role.ballot, slot };
  sendAfter(context, core.writes, core.self, vote);
  role.announcedUpTo = core.learner.chosenUpTo;
  role.recentVotes.set(slot, entry.votes);
  role.recentVotes.delete(slot - RECENT_SLOTS);
}

/** Stops serving reads once a reconfiguration is proposed: the next epoch may have newer writes. */
function endReads(role: Leader, stop: Slot): void {
  role.stop = stop;
  role.lease = undefined;
}

function sendAccept(context: StepContext, role: Leader, slot: Slot, entry: InFlight): void {
  const { core } = context;
  const holders = awaitedHolders(context, role, slot);
  const learners = learnersAmong(core, entry.awaitedBy, holders);
  const message: Accept = {
    type: 'accept',
    epoch: core.membership.epoch,
    ballot: role.ballot,
    slot,
    command: entry.command,
    chosenUpTo: core.learner.chosenUpTo,
    ...(learners.length > 0 && { learners }),
    ...(holders.length > 0 && { holders }),
  };
  for (const peer of entry.chosen ? holders : peersOf(core)) {
    if (!entry.votes.has(peer)) sendNow(context, peer, message);
  }
}

/** Counts a phase 2b vote. A slot is chosen once a quorum has accepted it in this ballot. */
export function receiveAccepted(context: StepContext, from: ReplicaId, message: Accepted): void {
  const { core } = context;
  const { role } = core;
  if (role.name !== 'leader' || !isSame(role.ballot, message.ballot)) return;
  hearHolder(role, from, message.slot);
  if (isVoter(core.membership, from)) addVote(core, role, from, message.slot);
  advanceLeader(context, role);
  if (from === core.self) shareVote(context, role, message);
}

function addVote(core: CoreState, role: Leader, from: ReplicaId, slot: Slot): void {
  const recent = role.recentVotes.get(slot);
  if (recent?.has(from) === false) hearFollower(role, from);
  recent?.add(from);
  const entry = role.inFlight.get(slot);
  if (entry === undefined) return;
  entry.votes.add(from);
  entry.chosen = isPhase2Quorum(core.membership, entry.votes);
}

/** Whether a slot needs no more votes, neither for its quorum nor from a lease holder. */
function isSettled(context: StepContext, role: Leader, slot: Slot): boolean {
  if (role.inFlight.get(slot)?.chosen !== true) return false;
  return awaitedHolders(context, role, slot).length === 0;
}

/** Delivers chosen slots in order. A slot waits until all slots before it are chosen. */
function advanceLeader(context: StepContext, role: Leader): void {
  const { learner } = context.core;
  const before = learner.chosenUpTo;
  while (isSettled(context, role, learner.chosenUpTo + 1)) {
    chooseNext(context);
    forget(role, learner.chosenUpTo);
  }
  if (learner.chosenUpTo > before) announceIfAwaited(context, role, before);
  startReadRound(context, role);
}

/**
 * Notifies peers immediately when the leader's `NOOP` is chosen or a pending handover can proceed.
 * Clients are waiting in both cases, so the next heartbeat would be too late.
 */
function announceIfAwaited(context: StepContext, role: Leader, before: Slot): void {
  const { core } = context;
  const isNoopNew = before < role.firstOwnSlot && isNoopChosen(core);
  // Followers submit the old leader's writes again once they have applied this leader's `NOOP`.
  if (isNoopNew && levelOf(core.membership) >= FAST_HANDOVER) sendHeartbeats(context, role);
  offerLeadership(context, role);
}

export function tickLeader(context: StepContext, role: Leader, diskStalled: boolean): void {
  const { core } = context;
  for (const [peer, ticks] of role.ticksSinceHeard) role.ticksSinceHeard.set(peer, ticks + 1);
  if (diskStalled) {
    stepDown(context, roleCause('own_disk_silent'));
    return;
  }
  if (!reachesQuorum(core, role)) {
    stepDown(context, roleCause('quorum_lost'));
    return;
  }
  tickHolders(context, role);
  forgetChosen(core, role);
  advanceLeader(context, role);
  role.heartbeatIn -= 1;
  if (role.heartbeatIn <= 0) sendHeartbeats(context, role);
  retransmit(context, role);
  tickReads(context, role);
  tickTransfer(context, role);
}

function reachesQuorum(core: CoreState, role: Leader): boolean {
  const heard = new Set([core.self]);
  for (const [peer, ticks] of role.ticksSinceHeard) {
    if (ticks < leaderTimeoutTicksOf(core)) heard.add(peer);
  }
  return isPhase2Quorum(core.membership, heard);
}

/** Slots that were learned from a peer need no more votes. */
function forgetChosen(core: CoreState, role: Leader): void {
  for (const slot of role.inFlight.keys()) {
    if (slot <= core.learner.chosenUpTo) forget(role, slot);
  }
}

function forget(role: Leader, slot: Slot): void {
  const entry = role.inFlight.get(slot);
  if (entry !== undefined) entry.command = FORGOTTEN;
  role.inFlight.delete(slot);
}

/** Sends the same command again for slots that still need votes. Lost messages are normal. */
function retransmit(context: StepContext, role: Leader): void {
  let budget = RETRANSMIT_SLOTS;
  let timeoutTicks = retransmitTicksOf(context.core);
  for (const [slot, entry] of role.inFlight) {
    entry.ticks += 1;
    if (isSettled(context, role, slot)) continue;
    const bytesPerTick = entry.wasRepeated ? SLOW_BYTES_PER_TICK : BYTES_PER_TICK;
    timeoutTicks += Math.floor(commandBytes(entry.command) / bytesPerTick);
    if (budget === 0 || entry.ticks < timeoutTicks) continue;
    entry.ticks = 0;
    entry.wasRepeated = true;
    budget -= 1;
    sendAccept(context, role, slot, entry);
  }
}
