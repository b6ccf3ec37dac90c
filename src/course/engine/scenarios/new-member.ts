/** Two endings of one story: R4 replaces R1 while a client wants to write. */
import type { Story } from '../scenario.ts';

const R1_LEADS = `
  processes R1 R2 R3 R4
  newcomer
  hide heard
  campaign R1
  deliver rest
  tick R1 10
  deliver rest
`;

const R3_AND_R4_GO_ON = `
  deliver heartbeat R1 > R3 R4
  campaign R3
  deliver prepare R3 > R4
  deliver promise R4 > R3
  deliver accept@3 R3 > R4
`;

export const TWO_MAJORITIES: Story = {
  name: 'two-majorities',
  title: { en: 'Two majorities', 'zh-CN': '两个多数派' },
  sentence: {
    en: 'R4 replaces R1 without a stop. A majority of the old voters and one of the new choose different values for one slot.',
    'zh-CN': 'R4 替换 R1，却没有用停止命令。新旧投票者各自的多数派，为同一个槽位选定了不同的值。',
  },
  script: `${R1_LEADS}
  break stop
  start

  say R1, R2 and R3 vote. In an ordinary command, the leader R1 proposes that R4 take its place. Then it proposes 'cat'.
  zh 投票者是 R1、R2、R3。领导者 R1 用一条普通命令提议由 R4 接替自己，紧接着又提议 'cat'。
  lanes
  replace R1
  propose R1 cat

  say R1 and R2, a majority of the old voters, choose 'cat'. Only the change reaches R3 and R4.
  zh R1 和 R2 是旧投票者的多数派，它们选定了 'cat'。R3 和 R4 只收到了成员变更。
  deliver accept@3 R1 > R2
  deliver accepted@3 R2 > R1
  deliver accept@2 R1 > R3 R4
  deliver accepted@2 R3 > R1

  say R3 and R4 are a majority of the new voters. Neither has voted for 'cat', so slot 3 seems free.
  zh R3 和 R4 是新投票者的多数派。它们都没投过 'cat' 的票，槽位 3 看起来还空着。
  ${R3_AND_R4_GO_ON}
`,
};

export const STOP: Story = {
  name: 'stop',
  title: { en: 'The stop', 'zh-CN': '停止命令' },
  sentence: {
    en: 'The same change, with the stop: the old voters decide nothing after it, so each slot has one set of voters.',
    'zh-CN':
      '同样的变更，这次用停止命令：旧投票者不再决定它后面的槽位，所以每个槽位只归一批投票者。',
  },
  exercise: {
    en: 'Drop messages, crash replicas and start ballots as you like, but wipe no disk. Can you get two values into one slot?',
    'zh-CN': '随意丢弃消息、让副本崩溃、发起新一轮，只是不要清空磁盘。你能让一个槽位选定两个值吗？',
  },
  script: `${R1_LEADS}
  start

  say R1, R2 and R3 vote. The leader R1 proposes a stop, in which R4 takes its place. After that, it refuses 'cat'.
  zh 投票者是 R1、R2、R3。领导者 R1 提议一条停止命令，由 R4 接替自己。此后它拒绝提议 'cat'。
  lanes
  replace R1
  propose R1 cat

  say The stop is chosen in slot 2. It is the last thing that the old voters decide.
  zh 停止命令在槽位 2 被选定。这是旧投票者作出的最后一个决定。
  deliver accept@2 R1 > R3 R4
  deliver accepted@2 R3 > R1

  say R3 and R4 are a majority of the new voters, and slot 3 really is free.
  zh R3 和 R4 是新投票者的多数派，槽位 3 也确实空着。
  ${R3_AND_R4_GO_ON}
  deliver accepted@3 R4 > R3

  say The client tries again at the new leader, and 'cat' gets a slot of its own.
  zh 客户端到新领导者那里重试，'cat' 得到了属于自己的槽位。
  propose R3 cat
  deliver accept@4 R3 > R4
  deliver accepted@4 R4 > R3
`,
};
