/** Explanations of single-decree Paxos steps, and the logic that picks one for each step. */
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
import { SOURCE_LINES } from './source-lines.ts';
import type { Explanation, SentenceParts } from './words.ts';

const PHASES = 'PMS 2.2';
const LEARNING = 'PMS 2.3';

export const WHY_SINGLE = {
  campaigns: {
    rule: '1a',
    paper: PHASES,
    source: SOURCE_LINES.newBallot,
    en: ({ ballot, who }) =>
      `${who} starts ballot ${ballot}, higher than any it has heard of, and asks acceptors to promise it.`,
    'zh-CN': ({ ballot, who }) =>
      `${who} 启用编号 ${ballot}，比它听说过的都大，并请接受者对它作出承诺。`,
  },
  promises: {
    rule: '1b',
    paper: PHASES,
    source: SOURCE_LINES.promise,
    en: ({ ballot, who }) =>
      `${who} has promised nothing higher than ${ballot}. So it promises to refuse every lower ballot, and reports that it has accepted nothing yet.`,
    'zh-CN': ({ ballot, who }) =>
      `${who} 没有承诺过比 ${ballot} 更大的编号，于是承诺拒绝一切更小的编号，并报告自己还没有接受过任何值。`,
  },
  promisesAndReports: {
    rule: '1b',
    paper: PHASES,
    source: SOURCE_LINES.promise,
    en: ({ ballot, value, who }) =>
      `${who} promises to refuse every ballot below ${ballot}, and reports its vote with the highest ballot, which is for '${value}'. The proposer must know, because '${value}' may be chosen.`,
    'zh-CN': ({ ballot, value, who }) =>
      `${who} 承诺拒绝一切小于 ${ballot} 的编号，并报告自己编号最大的一票投给了 '${value}'。提议者必须知道这一点，因为 '${value}' 可能已被选定。`,
  },
  refusesPrepare: {
    rule: '1b',
    paper: PHASES,
    source: SOURCE_LINES.refusePrepare,
    en: ({ ballot, promised, who }) =>
      `${who} has promised ballot ${promised}, which is higher than ${ballot}. A promise is kept, so it refuses.`,
    'zh-CN': ({ ballot, promised, who }) =>
      `${who} 已承诺编号 ${promised}，比 ${ballot} 大。承诺必须遵守，所以它拒绝。`,
  },
  countsPromises: {
    rule: '1b',
    paper: PHASES,
    source: SOURCE_LINES.countPromises,
    en: ({ have, need, who }) =>
      `${who} has ${have} of the ${need} promises that it needs. It may not propose a value before a majority has promised.`,
    'zh-CN': ({ have, need, who }) =>
      `${who} 需要 ${need} 份承诺，现在有 ${have} 份。多数派作出承诺之前，它不能提议任何值。`,
  },
  isFree: {
    rule: '2a',
    paper: PHASES,
    source: SOURCE_LINES.chooseValue,
    en: ({ value, who }) =>
      `A majority has promised, and none of them has accepted a value. So nothing can be chosen in a lower ballot any more, and ${who} may propose its own value, '${value}'.`,
    'zh-CN': ({ value, who }) =>
      `多数派已作出承诺，其中没有谁接受过值。更小的编号再也不可能选定什么，所以 ${who} 可以提议自己的值 '${value}'。`,
  },
  inherits: {
    rule: '2a',
    paper: 'PMS 2.2, P2c',
    source: SOURCE_LINES.chooseValue,
    en: ({ own, value, who }) =>
      `The highest vote that this majority reports is for '${value}', so '${value}' may already be chosen. ${who} cannot find out, so it must give up '${own}' and propose '${value}'.`,
    'zh-CN': ({ own, value, who }) =>
      `这个多数派报告的票中，编号最大的投给了 '${value}'，它可能已被选定。${who} 无从确认，所以必须放弃 '${own}'，改为提议 '${value}'。`,
  },
  inheritsOwn: {
    rule: '2a',
    paper: 'PMS 2.2, P2c',
    source: SOURCE_LINES.chooseValue,
    en: ({ value, who }) =>
      `The highest vote that this majority reports is for '${value}'. ${who} must propose that value, and it is the one that it wants anyway.`,
    'zh-CN': ({ value, who }) =>
      `这个多数派报告的票中，编号最大的投给了 '${value}'。${who} 必须提议它，而这正好也是它自己想要的值。`,
  },
  accepts: {
    rule: '2b',
    paper: PHASES,
    source: SOURCE_LINES.accept,
    en: ({ ballot, value, who }) =>
      `${who} has promised nothing higher than ${ballot}, so it accepts '${value}', which also promises ballot ${ballot}. It tells the proposer and the learners.`,
    'zh-CN': ({ ballot, value, who }) =>
      `${who} 没有承诺过比 ${ballot} 更大的编号，所以接受 '${value}'，同时也就承诺了编号 ${ballot}。随后它通知提议者和学习者。`,
  },
  refusesAccept: {
    rule: '2b',
    paper: PHASES,
    source: SOURCE_LINES.refuseAccept,
    en: ({ ballot, promised, who }) =>
      `${who} has promised ballot ${promised} since, so it must refuse what ballot ${ballot} proposes.`,
    'zh-CN': ({ ballot, promised, who }) =>
      `${who} 后来承诺了编号 ${promised}，所以必须拒绝编号 ${ballot} 的提案。`,
  },
  countsVotes: {
    rule: '2b',
    paper: LEARNING,
    source: SOURCE_LINES.countVotes,
    en: ({ have, need, who }) =>
      `${who} knows of ${have} acceptor that accepted, and needs ${need} to be sure that the value is chosen.`,
    'zh-CN': ({ have, need, who }) =>
      `${who} 知道有 ${have} 个接受者接受了；要有 ${need} 个，才能确定这个值已被选定。`,
  },
  proposerLearns: {
    rule: '2b',
    paper: LEARNING,
    source: SOURCE_LINES.proposerLearns,
    en: ({ value, who }) =>
      `${who} now knows that a majority accepted '${value}' in its ballot. The value was chosen before: this is where ${who} learns it.`,
    'zh-CN': ({ value, who }) =>
      `${who} 现在知道多数派在它的编号里接受了 '${value}'。选定发生在这之前，${who} 此刻才获知。`,
  },
  learnerCounts: {
    rule: '2b',
    paper: LEARNING,
    source: SOURCE_LINES.learnerCounts,
    en: ({ have, need, who }) =>
      `${who} counts the votes of one ballot: ${have} of the ${need} that it needs.`,
    'zh-CN': ({ have, need, who }) =>
      `${who} 统计同一编号的票数：需要 ${need} 票，现在有 ${have} 票。`,
  },
  learnerLearns: {
    rule: '2b',
    paper: LEARNING,
    source: SOURCE_LINES.learnerLearns,
    en: ({ value, who }) =>
      `${who} has heard from a majority that it accepted '${value}' in one ballot. So '${value}' is chosen, for ever.`,
    'zh-CN': ({ value, who }) =>
      `${who} 已从多数派得知，它们在同一编号里接受了 '${value}'。所以 '${value}' 已被选定，永远不变。`,
  },
  learnerKnows: {
    paper: LEARNING,
    source: SOURCE_LINES.learnerKnows,
    en: ({ who }) =>
      `${who} has learned the value already. Nothing that comes later can change it.`,
    'zh-CN': ({ who }) => `${who} 早已获知这个值，后来的任何消息都不会改变它。`,
  },
  givesUp: {
    paper: PHASES,
    source: SOURCE_LINES.giveUp,
    en: ({ ballot, promised, who }) =>
      `Ballot ${promised} is in use, so ${who} gives up ballot ${ballot}. It can try again with a higher one.`,
    'zh-CN': ({ ballot, promised, who }) =>
      `编号 ${promised} 已在使用，所以 ${who} 放弃编号 ${ballot}。它可以用更大的编号重试。`,
  },
  ignoresAnswer: {
    paper: PHASES,
    source: SOURCE_LINES.oldAnswer,
    en: ({ who }) =>
      `${who} waits for no such answer any more: it has got enough of them, or has gone on to another ballot.`,
    'zh-CN': ({ who }) => `${who} 已不再等待这样的回答：要么已经够了，要么已换用别的编号。`,
  },
  repeats: {
    paper: PHASES,
    source: SOURCE_LINES.repeat,
    en: ({ who }) =>
      `A message may have been lost, so ${who} repeats its request to those who have not answered.`,
    'zh-CN': ({ who }) => `消息可能丢了，所以 ${who} 向还没有回答的接受者重发请求。`,
  },
  learnerAsks: {
    paper: LEARNING,
    source: SOURCE_LINES.learnerAsks,
    en: ({ who }) => `${who} may have missed votes, so it asks all acceptors to repeat them.`,
    'zh-CN': ({ who }) => `${who} 可能漏掉了投票，所以请所有接受者重发一遍。`,
  },
  repeatsVote: {
    paper: LEARNING,
    source: SOURCE_LINES.repeatVote,
    en: ({ who }) => `${who} repeats its vote with the highest ballot. This changes nothing.`,
    'zh-CN': ({ who }) => `${who} 重发自己编号最大的一票。这不会改变任何东西。`,
  },
  hasNoVote: {
    paper: LEARNING,
    source: SOURCE_LINES.noVote,
    en: ({ who }) => `${who} has accepted nothing, so it has nothing to tell.`,
    'zh-CN': ({ who }) => `${who} 还没有接受过任何提案，没有什么可说。`,
  },
} as const satisfies Readonly<Record<string, Explanation>>;

type Reason = Partial<SentenceParts> & { readonly name: keyof typeof WHY_SINGLE };

export type Effect = Write<object> | Send<Message> | Learned | Preempted;

/** The input and effects of one step of the process `who`. */
export interface Step<Incoming> {
  readonly who: string;
  readonly message: Incoming;
  readonly effects: readonly Effect[];
  /** Number of acceptors that form a quorum. */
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

/** Picks the explanation for a proposer's step. `before` is its ballot's state before the step. */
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
      return { name: reasonForValue(before, value === own), who, value, own };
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

function reasonForValue(attempt: Attempt, isOwn: boolean): 'inherits' | 'inheritsOwn' | 'isFree' {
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
