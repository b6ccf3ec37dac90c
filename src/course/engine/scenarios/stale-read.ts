import type { Story } from '../scenario.ts';

export const STALE_READ: Story = {
  name: 'stale-read',
  title: { en: 'A stale read', 'zh-CN': '读到旧数据' },
  sentence: {
    en: 'Without the read bound, a client writes at a follower, and then does not find its write at the leader.',
    'zh-CN': '没有读屏障，客户端在跟随者上写入成功，到领导者那里却读不到。',
  },
  script: `
  processes R1 R2 R3
  clients
  hide heartbeat heard
  campaign R1
  deliver rest
  start

  say R1 leads. R2 counts the votes itself, and tells the client C that 'cat' is written. Its vote is slow on its way to R1.
  zh R1 是领导者。R2 自己计票，告诉客户端 C：'cat' 已写入。它发给 R1 的票却在路上耽搁了。
  lanes
  write R2 cat
  deliver forward R2 > R1
  deliver accept R1 > R2
  deliver accepted R1 > R2

  say The client reads at R1, which really is the leader. Without the read bound, R1 assumes that nobody knows more than it does.
  zh 客户端到 R1 上读取。R1 确实是领导者，可是没有了读屏障，它便以为谁也不会比自己知道得更多。
  break bound
  read R1
  deliver confirmLeader R1 > R3
  deliver leaderConfirmed R3 > R1
`,
};
