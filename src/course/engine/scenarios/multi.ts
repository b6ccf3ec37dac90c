import type { Story } from '../scenario.ts';

export const MULTI: Story = {
  name: 'multi',
  title: { en: 'A log of commands', 'zh-CN': '命令日志' },
  sentence: {
    en: 'One phase 1 for all slots, and then accepts only. The state machines execute the commands in order.',
    'zh-CN': '所有槽位共用一次第一阶段，此后只需要 accept。状态机按顺序执行命令。',
  },
  script: `
  processes R1 R2 R3
  round R1 3
  round R2 3
  round R3 3
  hide heartbeat heard

  say Each replica is proposer, acceptor and learner at once. Messages of a replica to itself are not drawn.
  zh 每个副本同时是提议者、接受者和学习者。副本发给自己的消息没有画出来。

  say One phase 1 covers all slots. The new leader first proposes a command of its own, NOOP.
  zh 一次第一阶段覆盖所有槽位。新领导者先提议一条自己的空命令 NOOP。
  lanes
  campaign R1
  deliver prepare R1 > R2
  deliver promise R2 > R1
  drop prepare R1 > R3

  say From here on there are only accepts: four values in four slots, and none waits for another.
  zh 此后只剩 accept：四个值放进四个槽位，谁也不等谁。
  propose R1 cat
  propose R1 dog
  propose R1 pig
  propose R1 bird

  say They are chosen in any order, but executed in the order of their slots.
  zh 选定的先后不限，执行却严格按照槽位的顺序。
  deliver accept@5 R1 > R2
  deliver accepted@5 R2 > R1
  deliver accept@1 R1 > R2
  deliver accept@4 R1 > R2
  deliver accept@2 R1 > R2
  deliver accepted@2 R2 > R1
  deliver accepted@4 R2 > R1

  say R3 missed the prepare. It accepts all the same, because it has promised nothing higher.
  zh R3 没有收到 prepare，但它没有承诺过更大的编号，所以照样接受。
  deliver accept@3 R1 > R3
  deliver accepted@3 R3 > R1
  deliver accepted@1 R2 > R1

  say The remaining accepts arrive too (lines 19 to 28). Then a heartbeat tells the followers how far the log is chosen.
  zh 其余的 accept 也陆续到达（第 19 至 28 行）。随后一次心跳告诉跟随者，日志已经选定到哪里。
  quiet
  deliver rest
  loud
  show heartbeat
  tick R1 5
  deliver heartbeat R1 > R2 R3
`,
};
