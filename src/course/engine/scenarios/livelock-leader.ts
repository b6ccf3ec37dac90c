import type { Story } from '../scenario.ts';

export const LIVELOCK_LEADER: Story = {
  name: 'livelock-leader',
  title: { en: 'A leader ends a livelock', 'zh-CN': '领导者结束活锁' },
  sentence: {
    en: 'Only one proposer tries again after a refusal, so nobody gets in its way.',
    'zh-CN': '被拒绝后只有一个提议者重试，因此没有谁妨碍它。',
  },
  script: `
  processes P1 P2 A1 A2 A3 L1
  round P1 4
  round P2 5
  delay accept 4

  say P1 is the leader. P2 stands back after a refusal, and only P1 tries again.
  zh P1 是领导者。P2 被拒绝后退让，只有 P1 重试。
  leader P1
  lanes
  propose P1 cat to A1 A2
  wait 4
  propose P2 dog to A1 A2
  wait 500

  say P2 can find out at any time what was chosen, but it cannot change it.
  zh P2 随时可以查明选定了什么，但不能改变它。
  campaign P2 to A1 A2
  wait 500
`,
};
