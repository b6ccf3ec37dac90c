import type { Story } from '../scenario.ts';

export const BROKEN_PROMISE: Story = {
  name: 'broken-promise',
  title: { en: 'A promise is not kept', 'zh-CN': '接受者不守承诺' },
  sentence: {
    en: 'A2 promised to refuse lower ballots, and then accepts one. Two values are chosen.',
    'zh-CN': 'A2 承诺过拒绝更小的编号，却还是接受了一个，结果选定了两个值。',
  },
  script: `
  processes P1 P2 A1 A2 A3
  round P2 1

  say P1 has the promises of A1 and A2, but its accepts are slow.
  zh P1 得到了 A1 和 A2 的承诺，但它的 accept 在路上很慢。
  lanes
  propose P1 cat to A1 A2
  deliver prepare P1 > A1 A2
  deliver promise A1 A2 > P1

  say P2 overtakes it. A2 promises ballot 2, and 'dog' is chosen.
  zh P2 抢先一步。A2 承诺了编号 2，'dog' 被选定。
  propose P2 dog to A2 A3
  deliver prepare P2 > A2 A3
  deliver promise A2 A3 > P2
  deliver accept P2 > A2 A3
  deliver accepted A2 A3 > P2

  say Now the accepts of P1 arrive, and A2 does not keep its promise.
  zh 这时 P1 的 accept 到了，而 A2 没有遵守承诺。
  break promise
  deliver accept P1 > A1 A2
  deliver accepted A1 A2 > P1
`,
};
