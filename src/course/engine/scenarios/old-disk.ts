/** Three endings of one story: a replica returns with an old copy of its disk. */
import type { Story } from '../scenario.ts';

const R2_FORGETS_CAT = `
  processes R1 R2 R3
  old-disks
  hide heard
  campaign R1
  deliver rest
  tick R1 10
  deliver rest
  hide heartbeat
  crash R3
  start

  say R1 leads, and R3 is down. The disk of R2 is copied just before R2 votes for 'cat'.
  zh R1 是领导者，R3 已停机。就在 R2 投票给 'cat' 之前，有人拷贝了它的磁盘。
  lanes
  propose R1 cat
  copy R2
  deliver accept R1 > R2 R3
  deliver accepted R2 > R1
`;

export const OLD_DISK: Story = {
  name: 'old-disk',
  title: { en: 'An old disk loses a value', 'zh-CN': '旧磁盘弄丢一个值' },
  sentence: {
    en: 'R2 returns with an old copy of its disk, and votes on. Without the rule for suspects, a chosen value is lost.',
    'zh-CN': 'R2 带着磁盘的旧拷贝回来，继续投票。没有可疑副本规则，已被选定的值就丢了。',
  },
  exercise: {
    en: "Go back to the step that breaks the rule, and mend it under “Rules”. Can you still lose 'cat'?",
    'zh-CN': "回到破坏规则的那一步，在“规则”里把它恢复。你还能让 'cat' 丢失吗？",
  },
  script: `${R2_FORGETS_CAT}
  say R2 restarts from the copy, which lacks its vote for 'cat'. It goes on voting.
  zh R2 用那份拷贝重启，里面没有它投给 'cat' 的票。它继续投票。
  break suspect
  restore R2
  propose R1 dog
  deliver accept R1 > R2 R3

  say R1 crashes, and R3 returns. Neither R2 nor R3 knows of 'cat', so R3 takes slot 2 for a gap.
  zh R1 崩溃，R3 恢复。R2 和 R3 都不知道 'cat'，于是 R3 把槽位 2 当成了空缺。
  crash R1
  restart R3
  campaign R3
  deliver prepare R3 > R2
  deliver promise R2 > R3
  deliver accept@2 R3 > R2
  deliver accepted@2 R2 > R3
`,
};

export const SUSPECT: Story = {
  name: 'suspect',
  title: { en: 'A suspect does not vote', 'zh-CN': '可疑副本不投票' },
  sentence: {
    en: 'The same faults, with the rule: R2 finds out that it has lost a write, and stops voting. The chosen value is kept.',
    'zh-CN': '故障相同，但规则生效：R2 发现自己丢了写入，不再投票。已被选定的值保住了。',
  },
  script: `${R2_FORGETS_CAT}
  say R2 restarts from the copy. The next message from R1 shows that a write is missing.
  zh R2 用那份拷贝重启。R1 发来的下一条消息表明，它少了一次写入。
  restore R2
  propose R1 dog
  deliver accept R1 > R2 R3

  say R1 crashes, and R3 returns. R2 promises nothing, so R3 has no majority and must wait.
  zh R1 崩溃，R3 恢复。R2 不作承诺，R3 凑不齐多数派，只能等待。
  crash R1
  restart R3
  campaign R3
  deliver prepare R3 > R2

  say The only majority left includes R1. When R1 is back, R3 gets 'cat' from it.
  zh 要凑齐多数派，就少不了 R1。等 R1 恢复，R3 便从它那里得到了 'cat'。
  restart R1
  deliver prepare R3 > R1
  deliver promise R1 > R3
  deliver fetch R3 > R1
  deliver fetched R1 > R3
`,
};

export const NO_WITNESS: Story = {
  name: 'no-witness',
  title: { en: 'What the rule cannot catch', 'zh-CN': '规则也有防不住的时候' },
  sentence: {
    en: 'The rule holds, but the only replica that knows of the lost write crashes before it can tell R2.',
    'zh-CN': '规则仍然生效，可唯一知道那次写入的副本，还没来得及告诉 R2 就崩溃了。',
  },
  script: `${R2_FORGETS_CAT}
  say This time R1 crashes first. Only R1 knows how many writes R2 has made.
  zh 这一次 R1 先崩溃了。只有它知道 R2 写过多少次磁盘。
  crash R1
  restore R2

  say To R2 and R3, everything looks as if 'cat' had never been proposed. No rule could tell the difference.
  zh 在 R2 和 R3 看来，一切都和从未有人提议过 'cat' 一模一样。任何规则都分辨不出来。
  restart R3
  campaign R3
  deliver prepare R3 > R2
  deliver promise R2 > R3
  deliver accept@2 R3 > R2
  deliver accepted@2 R2 > R3
`,
};
