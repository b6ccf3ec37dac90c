import type { Story } from '../scenario.ts';

export const TWO_LEADERS: Story = {
  name: 'two-leaders',
  title: { en: 'Two leaders at once', 'zh-CN': '同时有两个领导者' },
  sentence: {
    en: 'A leader that is cut off does not know that it has been replaced. It can do no harm: no majority listens to it.',
    'zh-CN': '与外界隔绝的领导者不知道自己已被取代。它造成不了危害，因为没有多数派听它的。',
  },
  script: `
  processes R1 R2 R3
  hide heartbeat heard checkCampaign campaignChecked

  say R1 leads, and 'cat' is chosen.
  zh R1 是领导者，'cat' 被选定。
  lanes
  campaign R1
  deliver prepare R1 > R2 R3
  deliver promise R2 R3 > R1
  propose R1 cat
  deliver accept@1 R1 > R2 R3
  deliver accept@2 R1 > R2 R3

  say Nothing arrives from R1 any more. After a while, R3 is ready for another leader, and R2 campaigns.
  zh R1 的消息再也到不了。过了一会儿，R3 愿意接受别的领导者，R2 参加竞选。
  cut R1 > R2 R3
  tick R3 30
  campaign R2
  deliver prepare R2 > R3
  deliver promise R3 > R2

  say R1 still believes that it leads. Its command is accepted by nobody else, and R2 chooses another one.
  zh R1 仍以为自己是领导者。它的命令除了自己谁也没接受，而 R2 让另一条命令被选定。
  propose R1 dog
  deliver accept@3 R1 > R2
  propose R2 pig
  deliver accept@1 R2 > R3
  deliver accept@2 R2 > R3
  deliver accept@3 R2 > R3
  deliver accept@4 R2 > R3
  deliver accepted@1 R3 > R2
  deliver accepted@2 R3 > R2
  deliver accepted@3 R3 > R2
  deliver accepted@4 R3 > R2

  say As soon as R1 hears of the higher ballot, it steps down.
  zh R1 一得知更大的编号，就不再是领导者。
  deliver accept@3 R2 > R1
`,
};
