import type { Story } from '../scenario.ts';

export const BLACKBOX: Story = {
  name: 'blackbox',
  title: { en: 'Four values in, one out', 'zh-CN': '四个值进去，一个出来' },
  sentence: {
    en: 'Several proposers compete, and however long it takes, only one value is ever chosen.',
    'zh-CN': '几个提议者互相竞争；不管花多长时间，被选定的值永远只有一个。',
  },
  script: `
  processes P1 P2 P3 P4 P5 A1 A2 A3 L1
  ballots full
  delay accept 3
  back-off 1..12 seed 5

  say Four values go in, and one comes out.
  zh 放进去四个值，出来一个。
  quiet   # Remove this line to see all messages.
  lanes
  propose P1 cat to A1 A2
  propose P2 pig to A2 A3
  propose P3 bird to A1 A3
  propose P4 dog to A1 A2
  wait 500
  box

  say A fifth proposer comes later with another value. It only learns which value was chosen.
  zh 第五个提议者后来带着另一个值出现，它只能获知早已选定的那个值。
  propose P5 fish to A2 A3
  wait 500
  box
`,
};
