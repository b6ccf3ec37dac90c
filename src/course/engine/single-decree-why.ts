/** Finds out from its effects why a machine of single-decree Paxos did what it did. */
import { type Ballot, formatBallot, isSame } from '../../paxos/ballot.ts';
import type { Learned, Preempted, Send, Write } from '../../paxos/single-decree/effects.ts';
import type { Learner } from '../../paxos/single-decree/learner.ts';
import type {
  Message,
  ToAcceptor,
  ToLearner,
  ToProposer,
} from '../../paxos/single-decree/messages.ts';
import type { Attempt, Proposer } from '../../paxos/single-decree/proposer.ts';
import type { Reason } from './why.ts';

export type Effect = Write<object> | Send<Message> | Learned | Preempted;

/** One step of the machine `who`. */
export interface Step<Received> {
  readonly who: string;
  readonly message: Received;
  readonly effects: readonly Effect[];
  /** How many acceptors decide. */
  readonly quorum: number;
  readonly showBallot: (ballot: Ballot) => string;
}

export function whyAcceptor({ effects, message, showBallot, who }: Step<ToAcceptor>): Reason {
  const [answer] = effects.flatMap((effect) => (effect.type === 'send' ? [effect.message] : []));
  if (message.type === 'ask') return { name: answer ? 'repeatsVote' : 'hasNoVote', who };
  const ballot = showBallot(message.ballot);
  if (answer?.type === 'rejected') {
    const promised = showBallot(answer.promised);
    const name = message.type === 'prepare' ? 'refusesPrepare' : 'refusesAccept';
    return { name, who, ballot, promised };
  }
  if (message.type === 'accept') return { name: 'accepts', who, ballot, value: message.value };
  const reported = answer?.type === 'promise' ? answer.accepted : undefined;
  if (reported === undefined) return { name: 'promises', who, ballot };
  return { name: 'promisesAndReports', who, ballot, value: reported.value };
}

/** `before`: the attempt that received the message. */
export function whyProposer(
  { effects, message, quorum, showBallot, who }: Step<ToProposer>,
  before: Attempt,
  proposer: Proposer,
): Reason {
  const own = proposer.value ?? '';
  for (const effect of effects) {
    if (effect.type === 'learned') return { name: 'proposerLearns', who, value: effect.value };
    if (effect.type === 'preempted') {
      const [ballot, promised] = [effect.ballot, effect.promised].map(showBallot);
      return { name: 'givesUp', who, ballot: ballot ?? '', promised: promised ?? '' };
    }
    if (effect.type === 'send' && effect.message.type === 'accept') {
      const { value } = effect.message;
      return { name: nameOfChoice(before, value === own), who, value, own };
    }
  }
  const { attempt } = proposer;
  const isCurrent = 'ballot' in attempt && isSame(attempt.ballot, message.ballot);
  if (isCurrent && attempt.phase === 'preparing' && message.type === 'promise') {
    return { name: 'countsPromises', who, have: attempt.promises.size, need: quorum };
  }
  if (isCurrent && attempt.phase === 'accepting' && message.type === 'accepted') {
    return { name: 'countsVotes', who, have: attempt.voters.size, need: quorum };
  }
  return { name: 'ignoresAnswer', who };
}

function nameOfChoice(attempt: Attempt, isOwn: boolean): 'inherits' | 'inheritsOwn' | 'isFree' {
  if (!isOwn) return 'inherits';
  const reports = attempt.phase === 'preparing' ? [...attempt.promises.values()] : [];
  return reports.some((vote) => vote !== undefined) ? 'inheritsOwn' : 'isFree';
}

export function whyLearner(
  { effects, message, quorum, who }: Step<ToLearner>,
  { learned, tallies }: Learner,
): Reason {
  const [news] = effects;
  if (news?.type === 'learned') return { name: 'learnerLearns', who, value: news.value };
  if (learned !== undefined) return { name: 'learnerKnows', who };
  const have = tallies.get(formatBallot(message.ballot))?.voters.size ?? 0;
  return { name: 'learnerCounts', who, have, need: quorum };
}
