import type { Story } from '../scenario.ts';

export const LIVELOCK: Story = {
  name: 'livelock',
  title: { en: 'Livelock', 'zh-CN': '活锁' },
  sentence: {
    en: 'Two proposers keep overtaking each other. Nothing wrong is chosen, but nothing right either.',
    'zh-CN': '两个提议者不断互相超越。没有选错，却也什么都选不出来。',
  },
  script: `
  processes P1 P2 A1 A2 A3 L1
  round P1 4
  round P2 5

  say Each proposer prepares just before the other's accept arrives.
  zh 每个提议者都恰好赶在对方的 accept 到达之前发出 prepare。
  lanes
  propose P1 cat to A1 A2
  deliver prepare P1 > A1 A2
  deliver promise A1 A2 > P1
  propose P2 dog to A1 A2
  deliver prepare P2 > A1 A2
  deliver promise A1 A2 > P2

  say From here on the same round can repeat for ever. Nothing wrong is chosen, because nothing is.
  zh 从这里开始，同样的一轮可以永远重复下去：不会选错，因为什么都选不出来。
  repeat 1
  deliver accept P1 > A1 A2
  deliver rejected A1 A2 > P1
  campaign P1 to A1 A2
  deliver prepare P1 > A1 A2
  deliver promise A1 A2 > P1
  deliver accept P2 > A1 A2
  deliver rejected A1 A2 > P2
  campaign P2 to A1 A2
  deliver prepare P2 > A1 A2
  deliver promise A1 A2 > P2
  end
`,
};
