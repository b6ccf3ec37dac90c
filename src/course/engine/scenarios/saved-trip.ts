import type { Story } from '../scenario.ts';

export const SAVED_TRIP: Story = {
  name: 'saved-trip',
  title: { en: 'A round trip saved', 'zh-CN': '省下一次往返' },
  sentence: {
    en: 'A follower counts the votes itself, and responds before the leader knows. The read bound keeps reads correct all the same.',
    'zh-CN': '跟随者自己计票，领导者还不知道结果，它就回复了客户端。有读屏障在，读取依然正确。',
  },
  script: `
  processes R1 R2 R3
  clients
  hide heartbeat heard

  say First R1 becomes the leader, and its NOOP is chosen (lines 1 to 9).
  zh R1 先成为领导者，它的 NOOP 被选定（第 1 至 9 行）。
  quiet
  campaign R1
  deliver rest
  loud

  say A client asks the follower R2 to add 'cat' to a list. R1 sends an accept, which also says that the NOOP is chosen, and then its own vote.
  zh 客户端请跟随者 R2 往列表里添加 'cat'。R1 发出 accept，顺带告知 NOOP 已被选定，紧接着又发出自己的一票。
  lanes
  write R2 cat
  deliver forward R2 > R1
  deliver accept R1 > R2

  say R2 has seen two votes of three, and responds after one round trip. R1 has seen only its own.
  zh 三票之中 R2 已见到两票，只用一次往返就回复了客户端。R1 却还只见到自己那一票。
  deliver accepted R1 > R2

  say Now the client reads at R1, whose list is still empty. The read bound makes it wait.
  zh 客户端接着到 R1 上读取。R1 的列表还是空的，读屏障让这次读取先等一等。
  read R1
  deliver confirmLeader R1 > R3
  deliver leaderConfirmed R3 > R1

  say The vote of R2 arrives at last, and the client reads what it wrote.
  zh R2 的票终于到了，客户端读到了自己写入的值。
  deliver accepted R2 > R1
`,
};
