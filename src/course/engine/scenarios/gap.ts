import type { Story } from '../scenario.ts';

export const GAP: Story = {
  name: 'gap',
  title: { en: 'A gap in the log', 'zh-CN': '日志中的空缺' },
  sentence: {
    en: 'A leader crashes and leaves a gap. The next one fills it with an empty command, so that later commands can be executed.',
    'zh-CN': '领导者崩溃，日志里留下空缺。下一个领导者用空命令填上，后面的命令才能执行。',
  },
  script: `
  processes R1 R2 R3
  hide heartbeat heard

  say R1 leads. It proposes three commands without waiting, and the one for slot 3 reaches nobody.
  zh R1 是领导者。它不等回答就连续提议三条命令，其中槽位 3 的那条谁也没收到。
  lanes
  campaign R1
  deliver prepare R1 > R2 R3
  deliver promise R2 R3 > R1
  propose R1 cat
  propose R1 dog
  propose R1 pig
  deliver accept@1 R1 > R2
  deliver accept@2 R1 > R2
  drop accept@3 R1 > R2 R3
  deliver accept@4 R1 > R2
  crash R1

  say R2 takes over. It knows of slots 1, 2 and 4, proposes them again, and fills slot 3 with NOOP.
  zh R2 接任。它知道槽位 1、2 和 4，重新提议它们，并用 NOOP 填补槽位 3。
  campaign R2
  deliver prepare R2 > R3
  deliver promise R3 > R2
  deliver accept@1 R2 > R3
  deliver accept@2 R2 > R3
  deliver accept@4 R2 > R3
  deliver accepted R3 > R2
  deliver accepted R3 > R2
  deliver accepted R3 > R2

  say 'pig' in slot 4 is chosen, but it has to wait for slot 3.
  zh 槽位 4 的 'pig' 已被选定，但还得等槽位 3。
  deliver accept@3 R2 > R3
  deliver accepted@3 R3 > R2

  say R1 comes back, and accepts what R2 has proposed. Then a heartbeat tells both followers how far the log is chosen.
  zh R1 重新启动，接受 R2 的提议。随后一次心跳告诉两个跟随者，日志已经选定到哪里。
  restart R1
  deliver accept@1 R2 > R1
  deliver accept@2 R2 > R1
  deliver accept@3 R2 > R1
  deliver accept@4 R2 > R1
  show heartbeat
  tick R2 5
  deliver heartbeat R2 > R1 R3
`,
};
