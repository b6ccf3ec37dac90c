import type { Story } from '../scenario.ts';

export const SINGLE: Story = {
  name: 'single',
  title: { en: 'One proposer', 'zh-CN': '一个提议者' },
  sentence: {
    en: 'The two phases without any trouble. Two of three acceptors are enough.',
    'zh-CN': '两个阶段，一切顺利。三个接受者里有两个就够了。',
  },
  script: `
  processes P1 A1 A2 A3 L1

  say One proposer, three acceptors, one learner. P1 never contacts A3: two of three are a majority.
  zh 一个提议者、三个接受者、一个学习者。P1 始终没有联系 A3：三个里的两个就是多数派。
  lanes
  propose P1 cat to A1 A2

  say Phase 1: prepare (1a) and promise (1b).
  zh 第一阶段：prepare（1a）和 promise（1b）。
  deliver prepare P1 > A1 A2
  deliver promise A1 A2 > P1

  say Phase 2: accept (2a) and accepted (2b). Acceptors tell the proposer and the learner.
  zh 第二阶段：accept（2a）和 accepted（2b）。接受者同时通知提议者和学习者。
  deliver accept P1 > A1 A2
  deliver accepted A1 > P1 L1
  deliver accepted A2 > P1 L1
`,
};
