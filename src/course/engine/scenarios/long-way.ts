import type { Story } from '../scenario.ts';

export const LONG_WAY: Story = {
  name: 'long-way',
  title: { en: 'The long way', 'zh-CN': '绕远路' },
  sentence: {
    en: 'Without the shortcut, a write at a follower waits until the leader has counted the votes: two round trips.',
    'zh-CN': '不走捷径，跟随者上的写入就得等领导者计完票，前后要两次往返。',
  },
  script: `
  processes R1 R2 R3
  clients without-shortcut
  hide heartbeat heard
  campaign R1
  deliver rest
  start

  say The client C asks the follower R2 to add 'cat' to the list. Only the leader R1 may propose it.
  zh 客户端 C 请跟随者 R2 往列表里添加 'cat'，可是只有领导者 R1 才能提议。
  lanes
  write R2 cat
  deliver forward R2 > R1
  deliver accept R1 > R2

  say 'cat' is chosen now, but R2 has seen only its own vote. It waits while that vote goes to R1, and the result comes back.
  zh 'cat' 此刻已被选定，R2 却只见到自己那一票。它只好等这一票送到 R1，再等结果传回来。
  deliver accepted R2 > R1
  deliver announce R1 > R2
`,
};
