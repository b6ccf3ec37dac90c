import type { Story } from '../scenario.ts';

export const LIVELOCK_BACK_OFF: Story = {
  name: 'livelock-back-off',
  title: { en: 'Back-off ends a livelock', 'zh-CN': '随机退避结束活锁' },
  sentence: {
    en: 'Each proposer waits for a random time after a refusal. Sooner or later, one of them gets through.',
    'zh-CN': '每个提议者被拒绝后随机等待一段时间，迟早有一个能走完两个阶段。',
  },
  script: `
  processes P1 P2 A1 A2 A3 L1
  round P1 4
  round P2 5
  delay accept 4

  say Each proposer waits for a random time after a refusal, so the livelock ends.
  zh 每个提议者被拒绝后随机等待一段时间，活锁结束。
  back-off 1..16 seed 7
  lanes
  propose P1 cat to A1 A2
  wait 4
  propose P2 dog to A1 A2
  wait 500
`,
};
