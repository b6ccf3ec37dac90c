import type { Story } from '../scenario.ts';

export const ORDINARY_READ: Story = {
  name: 'ordinary-read',
  title: { en: 'An ordinary read', 'zh-CN': '一次普通的读取' },
  sentence: {
    en: 'A read writes nothing to the log. But it must find out who leads, and which slot to wait for.',
    'zh-CN': '读取不写日志，但必须先弄清楚两件事：领导者是谁，以及要等到哪个槽位。',
  },
  script: `
  processes R1 R2 R3
  clients
  hide heartbeat heard
  campaign R1
  deliver rest
  start

  say R1 leads, and its NOOP fills slot 1. The client C adds 'cat' to a list, which takes one round trip to a majority.
  zh R1 是领导者，槽位 1 里是它的 NOOP。客户端 C 往列表里添加 'cat'，这需要与多数派往返一次。
  lanes
  write R1 cat
  deliver accept R1 > R2 R3
  deliver accepted R2 > R1

  say Now C reads at R1. Another leader might have been elected unnoticed, so R1 first has a majority confirm that it still leads.
  zh 接着 C 到 R1 上读取。也许别处早已选出了新的领导者，R1 却不知情，所以它先请多数派确认自己仍是领导者。
  read R1
  deliver confirmLeader R1 > R2
  deliver leaderConfirmed R2 > R1

  say The follower R3 does not know that 'cat' is chosen. It asks the leader for the read bound, the last slot that a read must wait for, and executes the log up to there.
  zh 跟随者 R3 还不知道 'cat' 已被选定。它向领导者询问读屏障，也就是读取要等的最后一个槽位，然后把日志执行到那里。
  read R3
  deliver readIndex R3 > R1
  deliver readIndexed R1 > R3
`,
};
