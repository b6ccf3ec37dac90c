import type { Story } from '../scenario.ts';

export const LEFT_BEHIND: Story = {
  name: 'left-behind',
  title: { en: 'A crashed proposer leaves a value behind', 'zh-CN': '崩溃的提议者留下一个值' },
  sentence: {
    en: 'P1 crashes halfway. Nobody can tell whether its value is chosen, so P2 finishes what P1 began.',
    'zh-CN': 'P1 中途崩溃。谁也说不清它的值是否已被选定，于是 P2 替它完成。',
  },
  script: `
  processes P1 P2 A1 A2 A3 L1
  round P2 1

  say P1's accept reaches only A1. Then P1 crashes. One vote is not a majority, so nothing is chosen yet.
  zh P1 的 accept 只到达 A1，随后 P1 崩溃。一票不是多数派，所以还没有选定任何值。
  lanes
  propose P1 cat to A1 A2
  deliver prepare P1 > A1 A2
  deliver promise A1 A2 > P1
  deliver accept P1 > A1
  drop accept P1 > A2
  crash P1

  say P2 cannot know that. A1 reports 'cat', and A3 might have voted for it too. So P2 proposes 'cat'.
  zh P2 无从知道这一点。A1 报告了 'cat'，而 A3 也可能投过它的票。所以 P2 提议 'cat'。
  propose P2 dog to A1 A2
  deliver prepare P2 > A1 A2
  deliver promise A1 A2 > P2
  deliver accept P2 > A1 A2
  deliver accepted A1 A2 > P2

  say L1 hears of a vote in ballot 1 and of one in ballot 2. It never adds them up, and waits for another.
  zh L1 得知编号 1 有一票，编号 2 也有一票。它从不把两者相加，而是继续等待。
  deliver accepted A1 A2 A1 > L1
`,
};
