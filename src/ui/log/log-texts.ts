/** Strings shared by the slot list and the slot page. */
import { texts } from '../app/language.ts';

export const TEXT = texts(
  {
    slot: 'Slot',
    ballot: 'Ballot',
    state: 'State',
    acceptedBy: 'Accepted by',
    command: 'Commands',
    states: new Map([
      ['accepted', 'accepted'],
      ['chosen', 'chosen'],
      ['applied', 'chosen and applied'],
    ]),
    noop: 'no-op',
    stop: 'new members or quorums: the log continues in the next epoch',
    more: (count: number, refused: number) =>
      `and ${count} more${refused === 0 ? '' : `, ${refused} of them refused`}`,
  },
  {
    slot: '槽位',
    ballot: '提案编号',
    state: '状态',
    acceptedBy: '接受者',
    command: '命令',
    states: new Map([
      ['accepted', '已接受'],
      ['chosen', '已选定'],
      ['applied', '已选定并执行'],
    ]),
    noop: '空操作（no-op），用于填补日志中的空缺',
    stop: '集群配置变更，后续日志进入下一纪元',
    more: (count: number, refused: number) =>
      `另有 ${count} 条${refused === 0 ? '' : `，其中 ${refused} 条被拒绝`}`,
  },
);
