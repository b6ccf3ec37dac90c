import type { Story } from '../scenario.ts';

export const FORGETFUL: Story = {
  name: 'forgetful',
  title: { en: 'An acceptor forgets', 'zh-CN': '健忘的接受者' },
  sentence: {
    en: 'A2 loses its disk and takes part again as if nothing had happened. Two values are chosen.',
    'zh-CN': 'A2 丢了磁盘，却若无其事地继续参与，结果选定了两个值。',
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

  say A2 restarts without its disk. The next majority, A2 and A3, knows nothing of 'cat'.
  zh A2 丢失磁盘后重启。接下来的多数派 A2 和 A3 对 'cat' 一无所知。
  forget A2
  propose P2 dog to A2 A3
  deliver prepare P2 > A2 A3
  deliver promise A2 A3 > P2
  deliver accept P2 > A2 A3
  deliver accepted A2 A3 > P2
`,
};
