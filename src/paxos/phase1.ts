/**
 * Phase 1 at the proposer, called a campaign (PMS 2.2, 3; PMMC 2.2, the scout). A candidate picks a
 * new ballot and sends one `prepare` for all open slots. It leads (phase2.ts) once a quorum has
 * promised, and it holds every slot that any of them knows to be chosen (I8, I10).
 *
 * `leadership/` decides when to campaign. Calls of `additions` are not in the paper.
 */
import { promise } from './acceptor-record.ts';
import { answerPrepare } from './acceptor.ts';
import * as additions from './additions/in-phase1.ts';
import { type Ballot, isHigher, isSame, type ReplicaId } from './ballot.ts';
import { fetchIfBehind } from './catch-up/fetches.ts';
import type { Proposal, Slot } from './command.ts';
import type { Candidate, CoreState, PromiseReport } from './core-state.ts';
import { isRoundTooHigh, noteRound, stepDown } from './leadership/election.ts';
import { roleCause } from './leadership/role-causes.ts';
import { isPhase1Quorum } from './membership.ts';
import type { Prepare, PromiseMessage, Rejected } from './messages.ts';
import { lead } from './phase2.ts';
import { peersOf, reportRole, sendAfter, type StepContext } from './step-context.ts';

/**
 * Phase 1a. The ballot is durable before any `prepare` is sent, so is never reused (I2). `succeeds`
 * is the ballot of the leader that has asked this replica to take over, if any.
 */
export function startCampaign(context: StepContext, succeeds: Ballot | undefined): void {
  const { core } = context;
  const role: Candidate = {
    name: 'candidate',
    ballot: nextBallot(core),
    from: core.learner.chosenUpTo + 1,
    succeeds,
    reports: new Map(),
    ticks: 0,
    progress: core.learner.chosenUpTo,
  };
  core.role = role;
  promise(context, role.ballot);
  reportRole(context, roleCause('campaign_started'));
  sendPrepare(context, role);
  // The candidate is an acceptor too, and answers its own `prepare`.
  answerPrepare(context, core.self, prepareOf(core, role, core.self));
}

export function nextBallot(core: CoreState): Ballot {
  return { round: core.election.highestRound + 1, leader: core.self };
}

export function sendPrepare(context: StepContext, role: Candidate): void {
  const { core } = context;
  for (const peer of peersOf(core)) {
    if (isComplete(role.reports.get(peer))) continue;
    const message = prepareOf(core, role, peer);
    sendAfter(context, core.acceptor.promisedWrite, peer, message);
  }
}

function prepareOf(core: CoreState, role: Candidate, to: ReplicaId): Prepare {
  const { ballot, from, succeeds } = role;
  const part = firstLacking(role.reports.get(to));
  return {
    type: 'prepare',
    epoch: core.membership.epoch,
    ballot,
    from,
    ...(succeeds === undefined ? {} : { succeeds }),
    ...(part === 0 ? {} : { part }),
  };
}

/**
 * Collects a phase 1b promise. It is one message, unless its report is so long that it comes in
 * parts. A newer promise replaces an incomplete older one.
 */
export function receivePromise(
  context: StepContext,
  from: ReplicaId,
  message: PromiseMessage,
): void {
  const { core } = context;
  const { role } = core;
  additions.beforeCount(core, from, message);
  if (role.name !== 'candidate' || !isSame(role.ballot, message.ballot)) return;
  const known = role.reports.get(from);
  if (isComplete(known)) return;
  const report = continues(known, message)
    ? known
    : { parts: message.parts, chosenUpTo: message.chosenUpTo, received: new Map() };
  report.received.set(message.part, message.accepted);
  role.reports.set(from, report);
  leadIfReady(context);
}

/** Becomes leader once a quorum has promised and all slots known to be chosen are held locally. */
export function leadIfReady(context: StepContext): void {
  const { core } = context;
  const { role, learner } = core;
  if (role.name !== 'candidate' || core.ended !== undefined) return;
  const complete = [...role.reports].filter(([, report]) => isComplete(report));
  if (!isPhase1Quorum(core.membership, new Set(complete.map(([id]) => id)))) return;
  // Promises leave out the slots that their senders know to be chosen. Without fetching those, the
  // new leader would take them for gaps, and propose a `NOOP` where a command is chosen.
  const horizon = Math.max(...complete.map(([, report]) => report.chosenUpTo));
  if (learner.chosenUpTo < horizon) {
    fetchIfBehind(context, 0);
    return;
  }
  lead(context, role, inherit(core, complete));
}

/** For each open slot, the reported proposal with the highest ballot. P2c requires proposing it. */
function inherit(
  core: CoreState,
  reports: readonly (readonly [ReplicaId, PromiseReport])[],
): Map<Slot, Proposal> {
  const inherited = new Map<Slot, Proposal>();
  for (const [, report] of reports) {
    for (const proposal of [...report.received.values()].flat()) {
      if (proposal.slot <= core.learner.chosenUpTo) continue;
      const best = inherited.get(proposal.slot);
      if (best === undefined || isHigher(proposal.ballot, best.ballot)) {
        inherited.set(proposal.slot, proposal);
      }
    }
  }
  additions.afterInherit(inherited);
  return inherited;
}

/**
 * Handles a rejection: steps down if the peer has promised a higher ballot. Does not step down if
 * the peer refused only because it believes that its current leader is alive.
 */
export function receiveRejected(context: StepContext, from: ReplicaId, message: Rejected): void {
  const { core } = context;
  const { role } = core;
  if (isRoundTooHigh(context, from, message.promised)) return;
  noteRound(core, message.promised);
  if (role.name !== 'leader' && role.name !== 'candidate') return;
  if (!isSame(role.ballot, message.ballot) || !isHigher(message.promised, role.ballot)) return;
  stepDown(context, roleCause('higher_promise'));
}

function firstLacking(report: PromiseReport | undefined): number {
  let part = 0;
  while (report?.received.has(part) === true) part += 1;
  return part;
}

function continues(
  known: PromiseReport | undefined,
  message: PromiseMessage,
): known is PromiseReport {
  return known?.parts === message.parts && known.chosenUpTo === message.chosenUpTo;
}

function isComplete(report: PromiseReport | undefined): report is PromiseReport {
  return report !== undefined && report.received.size === report.parts;
}
