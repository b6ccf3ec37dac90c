import type { Story } from '../scenario.ts';

export const SAVED_TRIP: Story = {
  name: 'saved-trip',
  title: { en: 'A round trip saved', 'zh-CN': '省下一次往返' },
  sentence: {
    en: 'A follower counts the votes itself, and responds before the leader knows. The read bound keeps reads correct all the same.',
    'zh-CN': '跟随者自己计票，领导者还不知道结果，它就回复了客户端。有读屏障在，读取依然正确。',
  },
  exercise: {
    en: 'Go to step 4, where R2 has just responded. Switch off the read bound under “Rules”, read under “Clients”, and choose which messages arrive. Can you get a stale read at R1? At R3? And at R2?',
    'zh-CN':
      '走到第 4 步，此时 R2 刚回复完。在“规则”里关掉读屏障，在“客户端”里发起读取，再决定送达哪些消息。你能在 R1 上读到旧数据吗？R3 呢？R2 呢？',
  },
  script: `
  processes R1 R2 R3
  clients
  hide heartbeat heard
  campaign R1
  deliver rest
  start

  say The client C asks the follower R2 to add 'cat' to the list. This time the leader R1 sends its own vote right behind the accept, and raises its read bound to slot 2.
  zh 客户端 C 请跟随者 R2 往列表里添加 'cat'。这一次，领导者 R1 发出 accept 之后，紧接着发出自己的一票，并把读屏障推进到槽位 2。
  lanes
  write R2 cat
  deliver forward R2 > R1
  deliver accept R1 > R2

  say R2 has seen two votes of three, and responds after two message delays instead of four. R1 has seen only its own.
  zh 三票之中 R2 已见到两票，只等了两个消息延迟就回复了客户端，而不是四个。R1 却还只见到自己那一票。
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
