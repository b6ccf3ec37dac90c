/** Captions and control labels for the live cluster simulation. */
import type { Rule } from '../../../course/engine/run.ts';
import type { News } from '../../../course/live/news.ts';
import { texts } from '../../app/language.ts';

/** A caption must not claim what a broken rule has made untrue. */
type Caption = (news: News, broken: readonly Rule[]) => string;

const ENGLISH_LIST = new Intl.ListFormat('en-GB');

export const NEWS = texts<Readonly<Record<News['kind'], Caption>>>(
  {
    leads: ({ who }) => `${who} leads. Its heartbeats wind up the timers of those that hear it.`,
    proposes: ({ what, who }) => `${who} asks the others to accept the write “${what}”.`,
    chosen: ({ what, who }, broken) =>
      broken.includes('majority')
        ? `One vote is enough now, so ${who} has chosen “${what}” by itself.`
        : `A majority has accepted “${what}”, so it is chosen${broken.length === 0 ? ' for ever' : ''}.`,
    leaderless: () => 'There is no leader. Without its heartbeats, the timers run down.',
    checks: ({ who }) =>
      `${who}’s timer has run out. It asks whether the others miss a leader too.`,
    campaigns: ({ who }, broken) =>
      `${who} runs for leader, and needs ${broken.includes('majority') ? 'only one promise' : 'the promises of a majority'}.`,
    elected: ({ who }, broken) => {
      if (broken.includes('majority')) return `${who} is the new leader, by its own vote alone.`;
      if (broken.includes('inherit')) return `${who} is the new leader, and ignores earlier votes.`;
      return `${who} is the new leader, and takes over every write that ${broken.length === 0 ? 'may be chosen' : 'the promises report'}.`;
    },
    twoLeaders: ({ rivals = [] }, broken) =>
      broken.includes('majority')
        ? `${ENGLISH_LIST.format(rivals)} lead at once, and each can choose writes by itself.`
        : `${ENGLISH_LIST.format(rivals)} each think that they lead.`,
    livelock: ({ rivals = [] }) =>
      `Livelock: ${ENGLISH_LIST.format(rivals)} keep overtaking each other, so nothing is chosen.`,
    cutOff: ({ who }) => `${who} cannot reach a majority, so it cannot get a write chosen.`,
    split: () => 'No machine can reach a majority. Repair a link.',
    noMajority: () => 'Fewer than three machines run, and that is no majority. Restart one.',
    allDown: () => 'All machines are down. Restart one.',
    crashed: ({ who }, broken) =>
      `${who} has crashed. ${broken.includes('majority') ? 'One vote is enough, so the leader carries on' : 'The others are still a majority, and carry on'}.`,
    stopped: ({ who }) => `${who} has noticed that a rule is broken, and has stopped itself.`,
    restarted: ({ who }, broken) =>
      broken.includes('remember')
        ? `${who} starts again, without the votes and promises that it did not save.`
        : `${who} starts again from its disk, and catches up with the others.`,
    cut: ({ what, who }) => `The link between ${who} and ${what} is cut. Its messages get lost.`,
    healed: ({ what, who }) => `The link between ${who} and ${what} works again.`,
    dropped: ({ who }) => `A message from ${who} is lost. Whatever matters is sent again.`,
    oneVote: () => 'One vote is a quorum now. What if the leader is cut off?',
    mended: () => 'The rule holds again, but what happened without it is not undone.',
    twoValues: ({ first, slot, what }) =>
      `Paxos is broken: both “${first}” and “${what}” are chosen in slot ${slot}.`,
  },
  {
    leads: ({ who }) => `${who} 是领导者，收到它心跳的机器都会重置计时器。`,
    proposes: ({ what, who }) => `${who} 请其他机器接受写入“${what}”。`,
    chosen: ({ what, who }, broken) =>
      broken.includes('majority')
        ? `现在一票就够，${who} 独自选定了“${what}”。`
        : `多数派接受了“${what}”，它就此被选定${broken.length === 0 ? '，永不改变' : ''}。`,
    leaderless: () => '现在没有领导者。收不到心跳，各机器的计时器就会走完。',
    checks: ({ who }) => `${who} 的计时器到点了，它先问问大家是否也联系不上领导者。`,
    campaigns: ({ who }, broken) =>
      `${who} 发起竞选，${broken.includes('majority') ? '只需要一个承诺' : '需要得到多数派的承诺'}。`,
    elected: ({ who }, broken) => {
      if (broken.includes('majority')) return `${who} 只凭自己的一票就当上了领导者。`;
      if (broken.includes('inherit')) return `${who} 当选新的领导者，却不理会此前的投票。`;
      return `${who} 当选新的领导者，并接手${broken.length === 0 ? '所有可能已被选定的' : '承诺里报告的所有'}写入。`;
    },
    twoLeaders: ({ rivals = [] }, broken) =>
      broken.includes('majority')
        ? `${rivals.join('、')} 同时担任领导者，各自都能独自选定写入。`
        : `${rivals.join('、')} 都认为自己是领导者。`,
    livelock: ({ rivals = [] }) => `活锁：${rivals.join('、')} 不断互相超越，什么都选不出来。`,
    cutOff: ({ who }) => `${who} 联系不上多数派，无法让写入被选定。`,
    split: () => '没有一台机器联系得上多数派。请修复一条链路。',
    noMajority: () => '运行中的机器不足三台，凑不成多数派。请重启一台。',
    allDown: () => '所有机器都宕机了。请重启一台。',
    crashed: ({ who }, broken) =>
      `${who} 宕机了。${broken.includes('majority') ? '一票就够，领导者' : '其余机器仍是多数派，'}照常工作。`,
    stopped: ({ who }) => `${who} 发现规则被破坏，自行停止了。`,
    restarted: ({ who }, broken) =>
      broken.includes('remember')
        ? `${who} 重启了，没写入磁盘的投票和承诺都已忘记。`
        : `${who} 从磁盘恢复，正在追赶其他机器。`,
    cut: ({ what, who }) => `${who} 与 ${what} 之间的链路断了，经过它的消息都会丢失。`,
    healed: ({ what, who }) => `${who} 与 ${what} 之间的链路恢复了。`,
    dropped: ({ who }) => `${who} 发出的一条消息丢了。要紧的消息会再发一次。`,
    oneVote: () => '现在一票就算多数派。如果隔离领导者，会怎样？',
    mended: () => '规则恢复了，但此前发生的事不会撤销。',
    twoValues: ({ first, slot, what }) =>
      `Paxos 被破坏了：槽位 ${slot} 既选定了“${first}”，又选定了“${what}”。`,
  },
);

export const TEXT = texts(
  {
    label: 'A running cluster of five machines',
    crashLeader: 'Crash the leader',
    write: 'Send a write',
    isolate: 'Cut off the leader',
    repair: 'Repair all',
    reset: 'Start over',
    crash: (who: string, role: string) => `${who} ${role}: crash it`,
    restart: (who: string, state: string) => `${who} ${state}: restart it`,
    cut: (from: string, to: string) => `Cut the link ${from}–${to}`,
    heal: (from: string, to: string) => `Repair the link ${from}–${to}`,
    drop: (text: string, from: string, to: string) => `Drop ${text} from ${from} to ${to}`,
    hint: 'Click a machine to crash or restart it, a line to cut it, a message to drop it.',
    play: 'Play',
    pause: 'Pause',
    time: 'Time',
    view: 'View',
    machines: 'Machines',
    lanes: 'Lanes',
    lanesHint: 'The latest events of the same run, without heartbeats. Time runs downwards.',
    over: 'This run has reached its 15 minutes. Start over for a new one.',
    legend: {
      beat: 'heartbeat',
      phase1: 'election',
      phase2: 'write',
      answer: 'answer',
      timer: 'timer',
    },
    sandbox: 'Sandbox',
    about: 'Five machines run Synod’s own Multi-Paxos, slowed down. Break whatever you like.',
    rules: 'Break a rule',
    byHand: 'Or deliver each message yourself:',
  },
  {
    label: '由五台机器组成的运行中的集群',
    crashLeader: '让领导者宕机',
    write: '发送写入',
    isolate: '隔离领导者',
    repair: '全部修复',
    reset: '重新开始',
    crash: (who, role) => `${who} ${role}，让它宕机`,
    restart: (who, state) => `${who} ${state}，重启它`,
    cut: (from, to) => `断开链路 ${from}–${to}`,
    heal: (from, to) => `修复链路 ${from}–${to}`,
    drop: (text, from, to) => `丢弃 ${from} 发给 ${to} 的 ${text}`,
    hint: '点机器让它宕机或重启，点连线断开链路，点消息把它丢弃。',
    play: '播放',
    pause: '暂停',
    time: '时间',
    view: '视图',
    machines: '机器',
    lanes: '泳道',
    lanesHint: '同一次运行里最近的事件，略去了心跳。时间自上而下。',
    over: '这次运行已满 15 分钟，请重新开始。',
    legend: { beat: '心跳', phase1: '选举', phase2: '写入', answer: '回复', timer: '计时器' },
    sandbox: '自由演练',
    about: '五台机器正在慢速运行 Synod 自己的 Multi-Paxos，随你怎么折腾。',
    rules: '破坏规则',
    byHand: '也可以亲手投递每一条消息：',
  },
);
