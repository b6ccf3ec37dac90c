import type { Story } from '../scenario.ts';

export const MANY: Story = {
  name: 'many',
  title: { en: 'Two proposers', 'zh-CN': '两个提议者' },
  sentence: {
    en: 'P1 comes too late, and must give up its own value for the one that may be chosen.',
    'zh-CN': 'P1 来晚了，必须放弃自己的值，改为提议可能已被选定的那个值。',
  },
  script: `
  processes P1 P2 A1 A2 A3 L1
  round P2 1

  say P1's prepare reaches A1 at once, but is slow on its way to A2.
  zh P1 的 prepare 很快到达 A1，去 A2 的那一份却在路上耽搁了。
  lanes
  propose P1 cat to A1 A2
  deliver prepare P1 > A1
  deliver promise A1 > P1

  say Meanwhile P2 uses a higher ballot and gets its value chosen.
  zh 与此同时，P2 用更大的编号让自己的值被选定。
  propose P2 dog to A2 A3
  deliver prepare P2 > A2 A3
  deliver promise A2 A3 > P2
  deliver accept P2 > A2 A3
  deliver accepted A2 A3 > P2
  deliver accepted A2 A3 > L1

  say Now P1's old prepare reaches A2, which has promised a higher ballot.
  zh 这时 P1 那份旧的 prepare 才到 A2，而 A2 已经承诺了更大的编号。
  deliver prepare P1 > A2
  deliver rejected A2 > P1

  say P1 tries again. A2 reports the vote that it gave, so P1 has to propose that value.
  zh P1 重试。A2 报告自己投过的票，于是 P1 只能提议那个值。
  campaign P1 to A1 A2
  deliver prepare P1 > A1 A2
  deliver promise A1 A2 > P1
  deliver accept P1 > A1 A2
  deliver accepted A1 A2 > P1
`,
};
