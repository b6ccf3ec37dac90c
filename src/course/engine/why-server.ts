/** Explanations of the rules that a server adds to the papers: suspects, and the stop. */
import type { CoreState } from '../../paxos/core-state.ts';
import type { Effect, Input } from '../../paxos/effects.ts';
import { isVoter } from '../../paxos/membership.ts';
import { showVoters, standingOf } from './members.ts';
import { SOURCE_LINES } from './source-lines.ts';
import type { Explanation, SentenceParts } from './words.ts';

const DISKS = 'PML 5.1';
const MEMBERS = 'PML 5.4';

export const WHY_SERVER = {
  copies: {
    paper: DISKS,
    source: SOURCE_LINES.recovered,
    en: ({ who }) =>
      `Somebody copies the disk of ${who}, as a backup tool would. The copy will lack all later promises and votes.`,
    'zh-CN': ({ who }) =>
      `有人像备份工具那样，把 ${who} 的磁盘拷贝了一份。此后的承诺和投票都不在这份拷贝里。`,
  },
  restores: {
    paper: DISKS,
    source: SOURCE_LINES.recovered,
    en: ({ who }) =>
      `${who} restarts from the copy. Nothing on it is damaged, so ${who} cannot tell by itself that something is missing.`,
    'zh-CN': ({ who }) =>
      `${who} 用那份拷贝重新启动。拷贝完好无损，所以 ${who} 自己看不出少了什么。`,
  },
  turnsSuspect: {
    paper: DISKS,
    source: SOURCE_LINES.lostWrites,
    en: ({ have, need, value, who }) =>
      `The message says that ${value} knows of ${need} writes to the disk of ${who}, but that disk has ${have}. ${who} may have forgotten a vote, so it becomes a suspect and stops voting.`,
    'zh-CN': ({ have, need, value, who }) =>
      `消息里说，${value} 知道 ${who} 写过 ${need} 次磁盘，可磁盘上只有 ${have} 次。${who} 可能忘了自己投过的票，于是成为可疑副本，不再投票。`,
  },
  ignoresLoss: {
    paper: DISKS,
    source: SOURCE_LINES.lostWrites,
    en: ({ have, need, value, who }) =>
      `The message says that ${value} knows of ${need} writes to the disk of ${who}, but that disk has ${have}. The rule is broken, so ${who} carries on as a voter.`,
    'zh-CN': ({ have, need, value, who }) =>
      `消息里说，${value} 知道 ${who} 写过 ${need} 次磁盘，可磁盘上只有 ${have} 次。规则已被破坏，${who} 照常投票。`,
  },
  suspectIsSilent: {
    paper: DISKS,
    source: SOURCE_LINES.mayVote,
    en: ({ who }) =>
      `${who} is a suspect. Any promise or vote could contradict one that it has forgotten, so it gives none.`,
    'zh-CN': ({ who }) =>
      `${who} 是可疑副本。它的任何承诺或投票，都可能与已经忘掉的相矛盾，所以它一概不给。`,
  },
  breaksSuspect: {
    paper: DISKS,
    source: SOURCE_LINES.lostWrites,
    en: () =>
      'From now on, a replica keeps voting when a message shows that its disk has lost writes.',
    'zh-CN': () => '从现在起，即使消息表明副本的磁盘丢了写入，它也照常投票。',
  },
  followsOnly: {
    paper: MEMBERS,
    source: SOURCE_LINES.countVoters,
    en: ({ who }) => `${who} copies the log, but is not a voter yet. It counts for no majority.`,
    'zh-CN': ({ who }) => `${who} 跟着复制日志，但还没有投票权，不计入任何多数派。`,
  },
  proposesStop: {
    rule: '2a',
    paper: MEMBERS,
    source: SOURCE_LINES.proposeStop,
    en: ({ value, who }) =>
      `${who} proposes a stop. If it is chosen, it is the last slot that the present voters decide, and ${value} decide the next.`,
    'zh-CN': ({ value, who }) =>
      `${who} 提议一条停止命令。它一旦被选定，就是现有投票者决定的最后一个槽位，之后的槽位由 ${value} 决定。`,
  },
  proposesChange: {
    rule: '2a',
    paper: MEMBERS,
    source: SOURCE_LINES.logPropose,
    en: ({ value, who }) =>
      `${who} proposes the new voters, ${value}, in an ordinary command. Nothing keeps it from proposing more behind that.`,
    'zh-CN': ({ value, who }) =>
      `${who} 用一条普通命令提议新的投票者 ${value}。它仍然可以在这条命令后面继续提议。`,
  },
  isStopped: {
    paper: MEMBERS,
    source: SOURCE_LINES.nothingAboveStop,
    en: ({ value, who }) =>
      `${who} has proposed a stop, so the next slot may belong to other voters. It does not propose '${value}'.`,
    'zh-CN': ({ value, who }) =>
      `${who} 已经提议了停止命令，下一个槽位可能归另一批投票者决定，所以它不提议 '${value}'。`,
  },
  epochEnds: {
    paper: MEMBERS,
    source: SOURCE_LINES.endEpoch,
    en: ({ value, who }) =>
      `${who} executes the stop, which ends the epoch. The voters ${value} decide all later slots, and begin with a phase 1 of their own.`,
    'zh-CN': ({ value, who }) =>
      `${who} 执行停止命令，本纪元到此结束。之后的槽位都由 ${value} 决定，它们要从自己的第一阶段开始。`,
  },
  switchesVoters: {
    paper: MEMBERS,
    source: SOURCE_LINES.endEpoch,
    en: ({ value, who }) =>
      `${who} executes the change, and counts the votes of ${value} from now on. Without a stop, the old voters may have chosen later slots too.`,
    'zh-CN': ({ value, who }) =>
      `${who} 执行成员变更，从此只统计 ${value} 的票。没有停止命令，后面的槽位可能也已被旧的投票者选定。`,
  },
  otherEpoch: {
    paper: MEMBERS,
    source: SOURCE_LINES.otherEpoch,
    en: ({ who }) =>
      `${who} and the sender are in different epochs, so no promise or vote counts between them. The one that is behind has to catch up.`,
    'zh-CN': ({ who }) =>
      `${who} 与发送者处于不同的纪元，彼此的承诺和投票都不算数。落后的一方得先追上来。`,
  },
  breaksStop: {
    paper: MEMBERS,
    source: SOURCE_LINES.nothingAboveStop,
    en: () =>
      'From now on, a change of the members is an ordinary command. Each replica switches to the new voters when it has executed it.',
    'zh-CN': () => '从现在起，成员变更只是一条普通命令。每个副本执行完它，就改用新的投票者。',
  },
} as const satisfies Readonly<Record<string, Explanation>>;

type Reason = Partial<SentenceParts> & { readonly name: keyof typeof WHY_SERVER };

/** Picks the explanation if one of these rules decided the step. `before` is the core before it. */
export function whyServer(
  who: string,
  before: CoreState,
  input: Input,
  effects: readonly Effect[],
): Reason | undefined {
  const ended = effects.find((effect) => effect.type === 'epochEnded');
  if (ended !== undefined) {
    const isStop = effects.some((one) => one.type === 'chosen' && one.command.type === 'stop');
    const name = isStop ? 'epochEnds' : 'switchesVoters';
    return { name, who, value: showVoters(ended.membership) };
  }
  if (input.type !== 'message') return undefined;
  const { epoch, type } = input.message;
  if (epoch !== before.membership.epoch || type === 'epochEnded')
    return { name: 'otherEpoch', who };
  if (type === 'promise' || type === 'accepted') {
    const { from } = input;
    return isVoter(before.membership, from) ? undefined : { name: 'followsOnly', who: `R${from}` };
  }
  if (type !== 'prepare' && type !== 'accept' && type !== 'checkCampaign') return undefined;
  const standing = standingOf(before);
  if (standing === 'suspect') return { name: 'suspectIsSilent', who };
  return standing === 'joining' ? { name: 'followsOnly', who } : undefined;
}
