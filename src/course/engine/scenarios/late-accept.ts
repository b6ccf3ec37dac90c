import type { Story } from '../scenario.ts';

export const LATE_ACCEPT: Story = {
  name: 'late-accept',
  title: { en: 'A vote is not a promise', 'zh-CN': '投了票，却不算承诺' },
  sentence: {
    en: 'A3 accepts ballot 2 without promising it, and a late accept replaces that vote. Two values are chosen.',
    'zh-CN':
      'A3 接受了编号 2，却没有同时承诺它，这一票随后被迟到的 accept 覆盖，结果选定了两个值。',
  },
  script: `
  processes P1 P2 P3 A1 A2 A3
  round P2 1
  round P3 2

  say A1 and A3 promise ballot 1, but the accepts of P1 are slow.
  zh A1 和 A3 承诺了编号 1，但 P1 的 accept 在路上很慢。
  lanes
  propose P1 bird to A1 A3
  deliver prepare P1 > A1 A3
  deliver promise A1 A3 > P1

  say A1 and A2 promise ballot 2. A3 misses the prepare.
  zh A1 和 A2 承诺了编号 2。A3 没有收到 prepare。
  propose P2 cat
  deliver prepare P2 > A1 A2
  drop prepare P2 > A3
  deliver promise A1 A2 > P2

  say A2 and A3 accept, and 'cat' is chosen. But A3 leaves its promise at 1.
  zh A2 和 A3 接受提案，'cat' 被选定。可是 A3 的承诺仍然停在编号 1。
  break bind
  deliver accept P2 > A2 A3

  say So A3 accepts the late request of ballot 1, and its last vote is now for 'bird'.
  zh 于是 A3 又接受了编号 1 迟到的请求，它最后投的一票变成了 'bird'。
  deliver accept P1 > A3

  say Ballot 3 asks A1 and A3. Neither reports 'cat'.
  zh 编号 3 问的是 A1 和 A3，谁也没有报告 'cat'。
  propose P3 dog to A1 A3
  deliver prepare P3 > A1 A3
  deliver promise A1 A3 > P3
  deliver accept P3 > A1 A3
`,
};
