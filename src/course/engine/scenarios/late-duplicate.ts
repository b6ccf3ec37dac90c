import type { Story } from '../scenario.ts';

export const LATE_DUPLICATE: Story = {
  name: 'late-duplicate',
  title: { en: 'A late duplicate', 'zh-CN': '迟到的重复消息' },
  sentence: {
    en: 'Messages arrive twice, and one of them much later. Nothing changes, because acceptors are counted, not messages.',
    'zh-CN': '消息到达两次，其中一份还晚了很久。结果不变，因为统计的是接受者，而不是消息。',
  },
  script: `
  processes P1 P2 A1 A2 A3 L1
  round P2 1

  say A1's promise arrives twice. P1 still has the promise of one acceptor only, and must wait.
  zh A1 的承诺到达了两次。P1 得到的仍然只是一个接受者的承诺，还得等待。
  lanes
  propose P1 cat to A1 A2
  deliver prepare P1 > A1 A2
  duplicate promise A1 > P1
  deliver promise A1 > P1
  deliver promise A2 > P1

  say The network also keeps a copy of an accept.
  zh 网络还留下了一条 accept 的副本。
  duplicate accept P1 > A1
  deliver accept P1 > A2
  deliver accepted A1 A2 > P1

  say The copy arrives after A1 has promised ballot 2. A1 refuses it, as it would refuse any old request.
  zh 副本到达时，A1 已经承诺了编号 2。A1 拒绝它，就像拒绝任何过时的请求一样。
  propose P2 dog to A1 A3
  deliver prepare P2 > A1 A3
  deliver accept P1 > A1
  deliver promise A1 A3 > P2
  deliver accept P2 > A1 A3
  deliver accepted A1 A3 > P2
`,
};
