/** Explanations of the steps that serve clients: forwarded writes, shared votes and reads. */
import type { CoreState } from '../../paxos/core-state.ts';
import type { Effect, Input } from '../../paxos/effects.ts';
import { SOURCE_LINES } from './source-lines.ts';
import type { Explanation, SentenceParts } from './words.ts';

export const WHY_CLIENTS = {
  forwards: {
    paper: 'PMS 3',
    source: SOURCE_LINES.logPropose,
    en: ({ who }) => `Only the leader proposes, so ${who} passes the command on. Its client waits.`,
    'zh-CN': ({ who }) => `只有领导者才能提议，所以 ${who} 把命令转发给它，客户端则继续等待。`,
  },
  forwardFails: {
    source: SOURCE_LINES.logPropose,
    en: ({ who }) =>
      `${who} does not lead, or has too many open slots. A real server would try again. Here, you have to write again.`,
    'zh-CN': ({ who }) =>
      `${who} 不是领导者，或者未定的槽位太多。真实的服务器会自动重试，这里则需要你再写一次。`,
  },
  forwardIsCopy: {
    source: SOURCE_LINES.logPropose,
    en: ({ who }) => `This command has been proposed already, so ${who} ignores the copy.`,
    'zh-CN': ({ who }) => `这条命令已经提议过了，${who} 不理会重复的消息。`,
  },
  sharesVote: {
    paper: 'PMS 2.3',
    source: SOURCE_LINES.shareVote,
    en: ({ who }) =>
      `${who} proposes the command. Once its own vote is on disk, it sends that to the follower too, and raises its read bound to this slot.`,
    'zh-CN': ({ who }) =>
      `${who} 提议这条命令。自己的一票写入磁盘后，它把这一票也发给跟随者，同时把读屏障推进到这个槽位。`,
  },
  followerCounts: {
    paper: 'PMS 2.3',
    source: SOURCE_LINES.followerCounts,
    en: ({ who }) =>
      `This vote tells ${who} of no new chosen slot. It takes a majority that includes the leader and ${who} itself, here and in all slots before.`,
    'zh-CN': ({ who }) =>
      `凭这一票，${who} 还得不出新的结论。这个槽位和之前的槽位都要凑齐多数派，其中必须有领导者和 ${who} 自己。`,
  },
  followerLearns: {
    paper: 'PMS 2.3',
    source: SOURCE_LINES.followerCounts,
    en: ({ who }) =>
      `With its own vote, ${who} has counted a majority. The command is chosen, whether or not the leader knows it, so ${who} executes it.`,
    'zh-CN': ({ who }) =>
      `算上自己的一票，${who} 已凑齐多数派。不管领导者是否知道，命令都已被选定，于是 ${who} 执行它。`,
  },
  readBegins: {
    source: SOURCE_LINES.readBound,
    en: ({ who }) =>
      `${who} notes its read bound: the last slot that it knows to be chosen, or whose vote it has shared. Then a majority must confirm that it still leads.`,
    'zh-CN': ({ who }) =>
      `${who} 记下读屏障：在它已知被选定的槽位和发出过票的槽位中，取最后一个。然后它要请多数派确认自己仍是领导者。`,
  },
  readAsks: {
    source: SOURCE_LINES.askReadIndex,
    en: ({ who }) =>
      `${who} may be behind, so it asks the leader which slot the read has to wait for.`,
    'zh-CN': ({ who }) => `${who} 的数据可能已经落后，所以它先问领导者：这次读取要等到哪个槽位？`,
  },
  readIsAsked: {
    source: SOURCE_LINES.readBound,
    en: ({ who }) =>
      `${who} answers with its read bound once a majority has confirmed that it leads. Of three replicas, the two are that majority.`,
    'zh-CN': ({ who }) =>
      `多数派确认 ${who} 仍是领导者后，它就把读屏障告诉对方。共有三个副本时，问答双方就是多数派。`,
  },
  confirmsLeader: {
    source: SOURCE_LINES.confirmLeader,
    en: ({ who }) =>
      `${who} confirms that it has promised no higher ballot. That says nothing about any slot.`,
    'zh-CN': ({ who }) => `${who} 确认自己没有承诺过更大的编号。这个回答不涉及任何槽位。`,
  },
  countsConfirmations: {
    source: SOURCE_LINES.countConfirmations,
    en: ({ who }) =>
      `${who} needs the confirmations of a majority for a read. Any beyond those change nothing.`,
    'zh-CN': ({ who }) => `每次读取，${who} 都需要多数派的确认，多出来的确认不起作用。`,
  },
  readWaits: {
    source: SOURCE_LINES.readBound,
    en: ({ need, who }) =>
      `The read bound is slot ${need}, which ${who} has not executed. A client elsewhere may already know of it, so the read waits.`,
    'zh-CN': ({ need, who }) =>
      `读屏障在槽位 ${need}，而 ${who} 还没有执行到那里。别处的客户端可能已经得知它的结果，所以这次读取必须等待。`,
  },
  readIsServed: {
    source: SOURCE_LINES.readBound,
    en: ({ who }) =>
      `${who} has executed every slot that this read had to wait for, and responds with its list.`,
    'zh-CN': ({ who }) => `这次读取要等的槽位，${who} 都已执行，于是它把列表返回给客户端。`,
  },
  readIsStale: {
    source: SOURCE_LINES.readBound,
    en: ({ value, who }) =>
      `The write of ${value} was complete before this read began, but ${who} responds without it. To the clients, a write has vanished.`,
    'zh-CN': ({ value, who }) =>
      `这次读取开始之前，${value} 就已写入成功，${who} 的回复里却没有它。在客户端看来，写入的数据不见了。`,
  },
  readFails: {
    source: SOURCE_LINES.refuseRead,
    en: ({ who }) =>
      `${who} does not lead, and no leader has said which slot to wait for. The read fails, because its result might be stale.`,
    'zh-CN': ({ who }) =>
      `${who} 不是领导者，也没有领导者告知该等到哪个槽位。宁可让读取失败，也不能返回可能过时的数据。`,
  },
  breaksBound: {
    source: SOURCE_LINES.readBound,
    en: () =>
      'From now on, a read waits only for the slots that the leader knows to be chosen, and not for those whose vote it has shared.',
    'zh-CN': () => '从现在起，读取只等领导者已知被选定的槽位，不再等它发出过票的槽位。',
  },
  ignoresBound: {
    source: SOURCE_LINES.readBound,
    en: ({ who }) =>
      `The rule is broken, so ${who} lets the read wait only for the slots that it knows to be chosen. A follower may know more.`,
    'zh-CN': ({ who }) =>
      `规则已被破坏，${who} 只让这次读取等待它已知被选定的槽位。可是跟随者知道的也许更多。`,
  },
} as const satisfies Readonly<Record<string, Explanation>>;

type Name = keyof typeof WHY_CLIENTS | 'logIgnores' | 'logRefusesAccept';

/** Picks the explanation for a step that serves a client; `undefined` for any other step. */
export function whyServing(
  who: string,
  core: CoreState,
  input: Input,
  effects: readonly Effect[],
): (Partial<SentenceParts> & { readonly name: Name }) | undefined {
  const leads = core.role.name === 'leader';
  const sends = (type: string, isToSelf = false): boolean =>
    effects.some(
      (one) =>
        one.type === 'send' && one.message.type === type && (one.to === core.self) === isToSelf,
    );
  if (sends('announce', true)) return { name: 'followerLearns', who };
  if (input.type === 'propose' && sends('accepted')) return { name: 'sharesVote', who };
  if (input.type === 'read') return { name: leads ? 'readBegins' : 'readAsks', who };
  if (input.type !== 'message') return undefined;
  const { message } = input;
  switch (message.type) {
    case 'accepted':
      return message.ballot.leader === core.self ? undefined : { name: 'followerCounts', who };
    case 'readIndex':
      return { name: leads ? 'readIsAsked' : 'readFails', who };
    case 'readIndexed':
      // If a read waits for this answer, `clients.ts` explains the step.
      return { name: 'logIgnores', who };
    case 'confirmLeader':
      return { name: sends('rejected') ? 'logRefusesAccept' : 'confirmsLeader', who };
    case 'leaderConfirmed':
      return { name: leads ? 'countsConfirmations' : 'logIgnores', who };
    default:
      return undefined;
  }
}
