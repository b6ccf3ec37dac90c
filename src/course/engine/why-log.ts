/** Explanations of Multi-Paxos steps. A replica's input and effects determine which applies. */
import type { Role } from '../../paxos/core-state.ts';
import type { Effect, Input } from '../../paxos/effects.ts';
import { SOURCE_LINES } from './source-lines.ts';
import type { Explanation, SentenceParts } from './words.ts';

const LOG = 'PMS 3';

export const WHY_LOG = {
  logCampaigns: {
    rule: '1a',
    paper: LOG,
    source: SOURCE_LINES.logCampaign,
    en: ({ ballot, who }) =>
      `${who} wants to lead. It asks the others to promise ballot ${ballot} for all open slots at once.`,
    'zh-CN': ({ ballot, who }) =>
      `${who} 想成为领导者。它请其他副本为所有未定的槽位一次性承诺编号 ${ballot}。`,
  },
  logPromises: {
    rule: '1b',
    paper: LOG,
    source: SOURCE_LINES.logPromise,
    en: ({ ballot, who }) =>
      `${who} promises ballot ${ballot} for every slot, and reports what it has accepted in the open ones.`,
    'zh-CN': ({ ballot, who }) =>
      `${who} 为每个槽位承诺编号 ${ballot}，并报告自己在未定的槽位里接受过什么。`,
  },
  logRefusesPrepare: {
    rule: '1b',
    paper: LOG,
    source: SOURCE_LINES.logRefusePrepare,
    en: ({ ballot, who }) =>
      `${who} refuses ballot ${ballot}: it has promised a higher one, or still hears its leader.`,
    'zh-CN': ({ ballot, who }) =>
      `${who} 拒绝编号 ${ballot}：它承诺过更大的编号，或者仍能收到领导者的消息。`,
  },
  logCountsPromises: {
    rule: '1b',
    paper: LOG,
    source: SOURCE_LINES.logCountPromises,
    en: ({ who }) => `${who} needs the promises of a majority before it can lead.`,
    'zh-CN': ({ who }) => `${who} 要得到多数派的承诺，才能成为领导者。`,
  },
  logFetchesFirst: {
    paper: LOG,
    source: SOURCE_LINES.logFetchFirst,
    en: ({ who }) =>
      `A majority has promised, and one of them knows of chosen slots that ${who} lacks. ${who} must fetch these before it leads.`,
    'zh-CN': ({ who }) =>
      `多数派已作出承诺，但其中有副本知道一些已被选定的槽位，而 ${who} 还没有。${who} 必须先取回它们，才能成为领导者。`,
  },
  logLeads: {
    rule: '2a',
    paper: LOG,
    source: SOURCE_LINES.logOwnNoop,
    en: ({ who }) =>
      `A majority has promised, and reports nothing unfinished. ${who} leads, and begins with an empty command of its own. From now on it needs phase 2 only.`,
    'zh-CN': ({ who }) =>
      `多数派已作出承诺，也没有报告未完成的提案。${who} 成为领导者，先提议一条自己的空命令。此后只需要第二阶段。`,
  },
  logInherits: {
    rule: '2a',
    paper: 'PMS 3, P2c',
    source: SOURCE_LINES.logInherit,
    en: ({ who }) =>
      `The promises report proposals that may be chosen. ${who} must propose the highest one of each slot again, and fills every gap between them with an empty command (NOOP), so that later slots can be executed.`,
    'zh-CN': ({ who }) =>
      `承诺里报告了可能已被选定的提案。${who} 必须在每个槽位上重新提议编号最大的那个，并用空命令（NOOP）填补中间的空缺，这样后面的槽位才能执行。`,
  },
  logProposes: {
    rule: '2a',
    paper: LOG,
    source: SOURCE_LINES.logPropose,
    en: ({ value, who }) =>
      `${who} leads, so it needs no new phase 1: it proposes '${value}' in the next slot at once, without waiting for the slots before.`,
    'zh-CN': ({ value, who }) =>
      `${who} 是领导者，不再需要第一阶段：它立即在下一个槽位提议 '${value}'，不必等待前面的槽位。`,
  },
  logAccepts: {
    rule: '2b',
    paper: LOG,
    source: SOURCE_LINES.logAccept,
    en: ({ who }) =>
      `${who} has promised nothing higher, so it accepts the command for this slot, which also promises the ballot.`,
    'zh-CN': ({ who }) =>
      `${who} 没有承诺过更大的编号，所以接受这个槽位的命令，同时也就承诺了这个编号。`,
  },
  logRefusesAccept: {
    rule: '2b',
    paper: LOG,
    source: SOURCE_LINES.logRefuseAccept,
    en: ({ who }) => `${who} has promised a higher ballot. The old leader must stop.`,
    'zh-CN': ({ who }) => `${who} 承诺过更大的编号，旧领导者必须停下来。`,
  },
  logCountsVotes: {
    rule: '2b',
    paper: LOG,
    source: SOURCE_LINES.logCountVotes,
    en: ({ who }) =>
      `${who} notes the vote. It executes a command only if the commands of all slots before it are chosen too.`,
    'zh-CN': ({ who }) =>
      `${who} 记下这一票。只有前面所有槽位的命令都已选定，它才会执行后面的命令。`,
  },
  logExecutes: {
    paper: LOG,
    source: SOURCE_LINES.logExecute,
    en: ({ who }) =>
      `All slots up to here are chosen, and ${who} knows it. So its state machine executes their commands, in the order of the slots.`,
    'zh-CN': ({ who }) =>
      `到这里为止的槽位都已选定，${who} 也知道了。于是它的状态机按槽位的顺序执行这些命令。`,
  },
  logStepsDown: {
    paper: LOG,
    source: SOURCE_LINES.logStepDown,
    en: ({ who }) => `A higher ballot is in use, so ${who} stops leading.`,
    'zh-CN': ({ who }) => `已有更大的编号在使用，所以 ${who} 不再是领导者。`,
  },
  logHears: {
    paper: LOG,
    source: SOURCE_LINES.logHeartbeat,
    en: ({ who }) => `${who} hears that there is a leader, and does not campaign.`,
    'zh-CN': ({ who }) => `${who} 得知领导者还在，因此不参加竞选。`,
  },
  logChecks: {
    paper: 'PMS 2.4',
    source: SOURCE_LINES.logCheck,
    en: ({ who }) =>
      `A replica that hears no leader first asks whether a majority would promise. ${who} answers without changing anything.`,
    'zh-CN': ({ who }) =>
      `听不到领导者的副本先问多数派是否愿意承诺。${who} 如实回答，不改变任何状态。`,
  },
  logTicks: {
    paper: 'PMS 2.4',
    source: SOURCE_LINES.logTick,
    en: ({ who }) =>
      `Time has passed for ${who}. It decides by a timeout whether there is a leader.`,
    'zh-CN': ({ who }) => `${who} 的时间前进了。它靠超时判断领导者是否还在。`,
  },
  logFetches: {
    paper: LOG,
    source: SOURCE_LINES.logFetch,
    en: ({ who }) =>
      `A replica that is behind asks another one for the chosen commands. ${who} sends what it knows to be chosen.`,
    'zh-CN': ({ who }) => `落后的副本向别的副本索取已选定的命令。${who} 把自己知道的发过去。`,
  },
  logIgnores: {
    paper: LOG,
    source: SOURCE_LINES.logOldPromise,
    en: ({ who }) => `${who} no longer waits for this answer, so it changes nothing.`,
    'zh-CN': ({ who }) => `${who} 已不再等待这个回答，所以什么都不改变。`,
  },
} as const satisfies Readonly<Record<string, Explanation>>;

type Reason = Partial<SentenceParts> & { readonly name: keyof typeof WHY_LOG };

/** Picks the explanation for a replica's step. `before` is its role before the step. */
export function whyReplica(
  who: string,
  input: Input,
  effects: readonly Effect[],
  before: Role['name'],
): Reason {
  const answers = new Set(
    effects.flatMap((effect) => (effect.type === 'send' ? [effect.message.type] : [])),
  );
  const role = effects.find((effect) => effect.type === 'roleChanged');
  // An accept also announces earlier slots, but its own slot is what the step is about.
  const isAccept = input.type === 'message' && input.message.type === 'accept';
  if (!isAccept && effects.some(({ type }) => type === 'chosen'))
    return { name: 'logExecutes', who };
  if (role?.role === 'leader') {
    const proposed = effects.filter(
      (effect) => effect.type === 'write' && effect.record.type === 'accepted',
    );
    // A new leader proposes its own `NOOP` last. Any earlier proposals carry over commands from
    // previous ballots or fill gaps in the log.
    return { name: proposed.length > 1 ? 'logInherits' : 'logLeads', who };
  }
  if (role?.role === 'candidate') {
    return { name: 'logCampaigns', who, ballot: String(role.ballot.round) };
  }
  if (input.type === 'propose') {
    return { name: 'logProposes', who, value: new TextDecoder().decode(input.bytes) };
  }
  if (input.type === 'fetched') return { name: 'logFetches', who };
  if (input.type !== 'message') return { name: 'logTicks', who };
  const { message } = input;
  switch (message.type) {
    case 'prepare': {
      const name = answers.has('rejected') ? 'logRefusesPrepare' : 'logPromises';
      return { name, who, ballot: String(message.ballot.round) };
    }
    case 'accept':
      return { name: answers.has('rejected') ? 'logRefusesAccept' : 'logAccepts', who };
    case 'promise':
      if (effects.some(({ type }) => type === 'fetch')) return { name: 'logFetchesFirst', who };
      return { name: before === 'candidate' ? 'logCountsPromises' : 'logIgnores', who };
    case 'accepted':
      return { name: before === 'leader' ? 'logCountsVotes' : 'logIgnores', who };
    case 'rejected':
      return { name: role === undefined ? 'logIgnores' : 'logStepsDown', who };
    case 'checkCampaign':
    case 'campaignChecked':
      return { name: 'logChecks', who };
    default:
      return { name: 'logHears', who };
  }
}
