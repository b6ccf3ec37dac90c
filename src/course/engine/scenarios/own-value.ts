import type { Story } from '../scenario.ts';

export const OWN_VALUE: Story = {
  name: 'own-value',
  title: { en: 'A proposer keeps its value', 'zh-CN': '提议者坚持自己的值' },
  sentence: {
    en: "P2 is told that 'cat' may be chosen, and proposes 'dog' all the same.",
    'zh-CN': "P2 得知 'cat' 可能已被选定，却仍然提议 'dog'。",
  },
  script: `
  processes P1 P2 A1 A2 A3
  round P2 1

  say P1 gets 'cat' chosen by A1 and A2.
  zh A1 和 A2 选定了 P1 的 'cat'。
  lanes
  propose P1 cat to A1 A2
  deliver prepare P1 > A1 A2
  deliver promise A1 A2 > P1
  deliver accept P1 > A1 A2
  deliver accepted A1 A2 > P1

  say A2 reports its vote, as it must. But P2 does not look at it.
  zh A2 照规矩报告了自己投过的票，P2 却视而不见。
  break inherit
  propose P2 dog to A2 A3
  deliver prepare P2 > A2 A3
  deliver promise A2 A3 > P2
  deliver accept P2 > A2 A3
  deliver accepted A2 A3 > P2
`,
};
