/**
 * The acceptor (PMS 2.2): it answers `prepare` with a promise (phase 1b), and `accept` with a vote
 * (phase 2b), unless it has promised a higher ballot. One promise covers all slots (PMS 3).
 *
 * - An answer leaves only when what it claims is on disk (PMS 2.5, I6). That is what
 *   `sendAfter(context, core.writes, ...)` means: send once all writes so far are durable.
 * - A promise reports every vote above the slots that are known to be chosen (I7).
 *
 * Calls of `additions` are not in the paper. Skip them on a first reading.
 */
import { accept, canStore, promise } from './acceptor-record.ts';
import { mayAccept, mayPromise } from './acceptor-conditions.ts';
import * as additions from './additions/in-acceptor.ts';
import { assert } from '../runtime/assert.ts';
import type { Ballot, ReplicaId } from './ballot.ts';
import { commandBytes, type Proposal, type Slot } from './command.ts';
import type { CoreState } from './core-state.ts';
import { hearCandidate, hearLeader } from './leadership/election.ts';
import { learnAnnounced } from './learner.ts';
import type { Accept, Accepted, Prepare, PromiseMessage } from './messages.ts';
import { yieldTo } from './preemption.ts';
import { sendAfter, type StepContext } from './step-context.ts';

/** Phase 1b: promises to accept no lower ballot, and reports the votes cast so far. */
export function receivePrepare(context: StepContext, from: ReplicaId, message: Prepare): void {
  const { core } = context;
  if (!additions.admitPrepare(context, from, message)) return;
  const isRefused = additions.protectsLeader(context, from, message);
  if (isRefused || !mayPromise(core.acceptor.promised, message.ballot)) {
    reject(context, from, message.ballot);
    return;
  }
  // This replica may be a proposer too. If so, it gives up its own, lower ballot.
  yieldTo(context, message.ballot);
  promise(context, message.ballot);
  hearCandidate(context, message.ballot);
  answerPrepare(context, from, message);
}

/** Phase 2b: votes for the proposal in an `accept`, unless a higher ballot is promised (P1a). */
export function receiveAccept(context: StepContext, from: ReplicaId, message: Accept): void {
  const { core } = context;
  const { epoch, ballot, slot } = message;
  if (!additions.admitAccept(context, from, message)) return;
  if (!mayAccept(core.acceptor.promised, message.ballot)) {
    reject(context, from, ballot);
    return;
  }
  yieldTo(context, ballot);
  let isNews = false;
  if (canStore(core, message)) {
    isNews = accept(context, message);
    const vote: Accepted = { type: 'accepted', epoch, ballot, slot };
    sendAfter(context, core.writes, ballot.leader, vote);
    additions.afterVote(context, message, vote);
  }
  // The message also shows that the leader is alive, and says which earlier slots are chosen.
  hearLeader(context, ballot, isNews);
  learnAnnounced(context, ballot, message.chosenUpTo);
  additions.afterAccept(context, message);
}

/**
 * Rejects a ballot, because a higher one is promised or the current leader is still alive. The
 * rejection is sent only once this replica's promise is durable. That is for liveness, not safety:
 * a candidate whose disk hangs would otherwise depose a healthy leader with a ballot that it can
 * never use.
 */
export function reject(context: StepContext, to: ReplicaId, ballot: Ballot): void {
  const { core } = context;
  const { promised, promisedWrite } = core.acceptor;
  const { epoch } = core.membership;
  sendAfter(context, promisedWrite, to, { type: 'rejected', epoch, ballot, promised });
}

/**
 * Phase 1b: reports the accepted proposals in one or more messages. Starts with the first message
 * that the candidate lacks, because a full send queue would drop the same last ones on every retry.
 */
export function answerPrepare(context: StepContext, to: ReplicaId, message: Prepare): void {
  const { core } = context;
  assert(
    core.learner.chosenUpTo >= core.acceptor.floor,
    'I19: trimmed slots are reported as chosen',
  );
  const parts = splitReport(core, message.from);
  const first = (message.part ?? 0) % parts.length;
  const numbered = [...parts.entries()];
  for (const [part, accepted] of [...numbered.slice(first), ...numbered.slice(0, first)]) {
    const answer: PromiseMessage = {
      type: 'promise',
      epoch: core.membership.epoch,
      ballot: message.ballot,
      chosenUpTo: core.learner.chosenUpTo,
      part,
      parts: parts.length,
      accepted,
    };
    sendAfter(context, core.writes, to, answer);
  }
}

/** The accepted proposals from slot `from` on that are not known to be chosen, in ordered parts. */
function splitReport(core: CoreState, from: Slot): Proposal[][] {
  const { acceptor, learner, limits } = core;
  const parts: Proposal[][] = [[]];
  let part = parts[0] ?? [];
  let bytes = 0;
  for (let slot = Math.max(from, learner.chosenUpTo + 1); slot <= acceptor.highestSlot; slot += 1) {
    const entry = acceptor.accepted.get(slot);
    if (entry === undefined) continue;
    const size = commandBytes(entry.command);
    if (part.length > 0 && bytes + size > limits.promisePartBytes) {
      part = [];
      parts.push(part);
      bytes = 0;
    }
    part.push({ slot, ballot: entry.ballot, command: entry.command });
    bytes += size;
  }
  return parts;
}
