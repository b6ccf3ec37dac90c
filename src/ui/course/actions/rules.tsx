/** Checkboxes that turn individual Paxos rules off and on. */
import type { JSX } from 'preact';
import { type Action, type Rule, rulesOf, VOTING_RULES } from '../../../course/engine/run.ts';
import { texts } from '../../app/language.ts';
import type { PanelProps } from './panel-props.ts';

const TEXT = texts(
  {
    hint: 'Break a rule, and then try to get two values chosen.',
    remember: 'Acceptors forget new votes and promises in a crash',
    majority: 'One acceptor is a quorum',
    inherit: 'Proposers keep their own value',
    promise: 'Acceptors ignore their promises',
    bind: 'Accepting a ballot does not promise it',
    bound: 'No read bound: reads ignore the votes that the leader has shared',
    suspect: 'No suspects: a replica votes although its disk has lost writes',
    stop: 'No stop: a change of the members is an ordinary command',
    readHint: 'Break a rule, and then try to get a stale read.',
  },
  {
    hint: '破坏一条规则，再试着让两个值都被选定。',
    remember: '接受者不再写磁盘，一崩溃就忘记',
    majority: '一个接受者就算多数派',
    inherit: '提议者坚持自己的值',
    promise: '接受者不守承诺',
    bind: '接受一个编号不算承诺它',
    bound: '关掉读屏障：读取不等领导者发出过票的槽位',
    suspect: '不设可疑副本：磁盘丢了写入，副本照常投票',
    stop: '不用停止命令：成员变更只是一条普通命令',
    readHint: '破坏一条规则，再试着读到旧数据。',
  },
);

export function Rules({ player, scene }: PanelProps): JSX.Element {
  return (
    <RuleSwitches
      broken={scene.broken}
      rules={rulesOf(player.scenario.setting)}
      perform={(action) => player.perform(action)}
    />
  );
}

export function RuleSwitches(props: {
  readonly broken: readonly Rule[];
  readonly rules?: readonly Rule[];
  readonly perform: (action: Action) => void;
}): JSX.Element {
  const { broken, perform, rules = VOTING_RULES } = props;
  return (
    <>
      <p class="hint">{rules.includes('bound') ? TEXT.value.readHint : TEXT.value.hint}</p>
      {rules.map((rule) => (
        <div key={rule}>
          <label>
            <input
              type="checkbox"
              checked={broken.includes(rule)}
              onChange={() => perform({ type: broken.includes(rule) ? 'mend' : 'break', rule })}
            />
            {TEXT.value[rule]}
          </label>
        </div>
      ))}
    </>
  );
}
