/**
 * Lets the user break individual Paxos rules. Each rule is broken by a small wrapper that alters
 * the input or state of the server's own, unmodified state machines. The `remember` rule needs no
 * wrapper: it is broken by discarding the acceptor's disk writes. Nor does `suspect`: the core is
 * just not told of the loss.
 */
import { isHigher } from '../../paxos/ballot.ts';
import type { CoreState } from '../../paxos/core-state.ts';
import { step } from '../../paxos/core.ts';
import type { Effect, Input } from '../../paxos/effects.ts';
import type { Membership } from '../../paxos/membership.ts';
import { finishEpoch } from '../../paxos/reconfiguration/epochs.ts';
import {
  type Acceptor,
  type AcceptorInput,
  stepAcceptor,
} from '../../paxos/single-decree/acceptor.ts';
import { type Learner, stepLearner } from '../../paxos/single-decree/learner.ts';
import type { Party, ToLearner, ToProposer } from '../../paxos/single-decree/messages.ts';
import { type Proposer, stepProposer } from '../../paxos/single-decree/proposer.ts';
import { nextMembership, showVoters } from './members.ts';
import type { Rule } from './run.ts';
import type { Reason } from './why.ts';

type Broken = ReadonlySet<Rule>;

/**
 * Delivers a message to an acceptor. If the user broke the `promise` rule, it accepts ballots below
 * the one it promised. If they broke `bind`, accepting a ballot does not raise its promised ballot.
 */
export function tellAcceptor(
  broken: Broken,
  acceptor: Acceptor,
  input: AcceptorInput,
): ReturnType<typeof stepAcceptor> {
  const { message } = input;
  const { promised } = acceptor.record;
  if (message.type !== 'accept') return stepAcceptor(acceptor, input);
  const isIgnored = broken.has('promise') && isHigher(promised, message.ballot);
  if (isIgnored) acceptor.record = { ...acceptor.record, promised: message.ballot };
  const effects = stepAcceptor(acceptor, input);
  if (isIgnored || broken.has('bind')) acceptor.record = { ...acceptor.record, promised };
  return effects;
}

/**
 * Delivers a message to a proposer. If the user broke the `inherit` rule, it ignores earlier votes
 * reported in promises. If they broke `majority`, a single acceptor counts as a quorum.
 */
export function tellProposer(
  broken: Broken,
  proposer: Proposer,
  from: Party,
  message: ToProposer,
): { readonly proposer: Proposer; readonly effects: ReturnType<typeof stepProposer> } {
  const isBlind = broken.has('inherit') && message.type === 'promise';
  const heard = isBlind ? { type: message.type, ballot: message.ballot } : message;
  const { acceptors } = proposer;
  const told = broken.has('majority') ? { ...proposer, acceptors: [from.id] } : proposer;
  const effects = stepProposer(told, { type: 'message', from, message: heard });
  return { proposer: { ...told, acceptors }, effects };
}

/** Delivers a message to a learner. If the user broke the `majority` rule, one vote is a quorum. */
export function tellLearner(
  broken: Broken,
  learner: Learner,
  from: Party,
  message: ToLearner,
): { readonly learner: Learner; readonly effects: ReturnType<typeof stepLearner> } {
  const { acceptors } = learner;
  const told = broken.has('majority') ? { ...learner, acceptors: [from.id] } : learner;
  const effects = stepLearner(told, { type: 'message', from, message });
  return { learner: { ...told, acceptors }, effects };
}

/** Steps a Multi-Paxos replica, applying the broken rules to all three of its roles. */
export function tellReplica(
  broken: Broken,
  core: CoreState,
  input: Input,
): { readonly core: CoreState; readonly effects: readonly Effect[] } {
  const { membership } = core;
  const quorums = { phase1: 1, phase2: 1 };
  const told = broken.has('majority') ? { ...core, membership: { ...membership, quorums } } : core;
  const { acceptor } = told;
  const { promised } = acceptor;
  const message = input.type === 'message' ? input.message : undefined;
  const isBelow = message?.type === 'accept' && isHigher(promised, message.ballot);
  if (broken.has('promise') && isBelow) acceptor.promised = message.ballot;
  const heard = broken.has('inherit') ? withoutReport(input) : input;
  const effects = broken.has('bound') ? stepWithoutBound(told, heard) : step(told, 0, heard);
  const isUnbound = broken.has('bind') && message?.type === 'accept';
  if (isUnbound || isHigher(promised, acceptor.promised)) acceptor.promised = promised;
  const stepped = { ...told, membership };
  return { core: stepped, effects: afterPlainChange(stepped, effects) };
}

/** Hides from a leader which votes it has shared, for one step, so that the rule can be mended. */
function stepWithoutBound(core: CoreState, input: Input): readonly Effect[] {
  const { role } = core;
  if (role.name !== 'leader') return step(core, 0, input);
  const { sharedUpTo } = role;
  role.sharedUpTo = 0;
  const effects = step(core, 0, input);
  role.sharedUpTo = Math.max(role.sharedUpTo, sharedUpTo);
  return effects;
}

/** The ordinary commands that stand for a change of the members. No client can write one. */
const PLAIN_CHANGES = new WeakSet<Uint8Array>();

/** The input that proposes new members: a stop or, with that rule broken, an ordinary command. */
export function changeTo(broken: Broken, membership: Membership): Input {
  if (!broken.has('stop')) return { type: 'stop', membership };
  const bytes = new TextEncoder().encode(`use ${showVoters(membership)}`);
  PLAIN_CHANGES.add(bytes);
  return { type: 'propose', bytes };
}

/**
 * Switches to the new members after a step that executed a change without a stop. The core saw an
 * ordinary command, so it may have executed later slots too.
 */
function afterPlainChange(core: CoreState, effects: readonly Effect[]): readonly Effect[] {
  const isChanged = effects.some((effect) => {
    if (effect.type !== 'chosen' || effect.command.type !== 'batch') return false;
    return PLAIN_CHANGES.has(effect.command.bytes);
  });
  const membership = isChanged ? nextMembership(core.membership) : undefined;
  if (membership === undefined || core.ended !== undefined) return effects;
  core.ended = { slot: core.learner.chosenUpTo, membership };
  const context = { core, nowMs: 0, effects: [...effects] };
  finishEpoch(context);
  return context.effects;
}

function withoutReport(input: Input): Input {
  if (input.type !== 'message' || input.message.type !== 'promise') return input;
  return { ...input, message: { ...input.message, accepted: [] } };
}

const BY_A_MAJORITY: ReadonlySet<Reason['name']> = new Set([
  'isFree',
  'inherits',
  'inheritsOwn',
  'proposerLearns',
  'learnerLearns',
  'logLeads',
  'logInherits',
]);

/** Replaces a step's explanation if it relies on a rule that is currently broken. */
export function whyBroken(broken: Broken, reason: Reason): Reason {
  const { name } = reason;
  if (broken.has('inherit') && (name === 'isFree' || name === 'logLeads')) {
    return { ...reason, name: 'ignoresReports' };
  }
  if (broken.has('bind') && name === 'accepts') return { ...reason, name: 'acceptsUnbound' };
  if (broken.has('bind') && name === 'logAccepts') return { ...reason, name: 'breaksBind' };
  if (broken.has('bound') && (name === 'readBegins' || name === 'readIsAsked')) {
    return { ...reason, name: 'ignoresBound' };
  }
  if (broken.has('majority') && BY_A_MAJORITY.has(name)) return { ...reason, name: 'decidesAlone' };
  return reason;
}
