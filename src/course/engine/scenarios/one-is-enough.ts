import type { Story } from '../scenario.ts';

export const ONE_IS_ENOUGH: Story = {
  name: 'one-is-enough',
  title: { en: 'A quorum of one', 'zh-CN': '一个接受者说了算' },
  sentence: {
    en: 'Two quorums of one have no acceptor in common, so neither proposer hears of the other.',
    'zh-CN': '两个只有一员的“多数派”没有共同的接受者，所以两个提议者互不知情。',
  },
  script: `
  processes P1 P2 A1 A2 A3 L1
  round P2 1

  say Proposers and learners believe that one acceptor is enough.
  zh 提议者和学习者以为一个接受者就够了。
  lanes
  break majority
  propose P1 cat to A1
  deliver prepare P1 > A1
  deliver promise A1 > P1
  deliver accept P1 > A1
  deliver accepted A1 > P1

  say P2 asks another acceptor, which has never heard of 'cat'.
  zh P2 询问另一个接受者，而它从没听说过 'cat'。
  propose P2 dog to A3
  deliver prepare P2 > A3
  deliver promise A3 > P2
  deliver accept P2 > A3
  deliver accepted A3 > P2
`,
};
