/** A form that lets the user give a value to a proposer, to the leader, or to a client. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { texts } from '../../app/language.ts';
import { isLog } from '../scene-drawing.ts';
import type { PanelProps } from './panel-props.ts';

/** Maximum length of a proposed value, so that it fits on its arrow in the diagram. */
const MAX_VALUE_CHARACTERS = 12;

const TEXT = texts(
  {
    propose: { who: 'Proposer', send: 'Propose it' },
    write: { who: 'Replica', send: 'Write it' },
    value: 'Value',
    length: `A value has 1 to ${MAX_VALUE_CHARACTERS} characters.`,
    noop: 'NOOP is the name of the empty command. Choose another value.',
    noProposer:
      'No running proposer is without a value. Go back to an earlier step, or crash and restart one under "Processes".',
    noLeader:
      'No replica can propose now. Start a new ballot under "Processes", and deliver the messages.',
  },
  {
    propose: { who: '提议者', send: '发起提议' },
    write: { who: '副本', send: '写入' },
    value: '值',
    length: `值的长度应为 1 至 ${MAX_VALUE_CHARACTERS} 个字符。`,
    noop: 'NOOP 是空命令的名字，请换一个值。',
    noProposer: '现在没有空闲的提议者。可以退回更早的步骤，或在“进程”里让一个提议者崩溃后重启。',
    noLeader: '现在没有副本能够提议。请在“进程”里发起新一轮，再送达消息。',
  },
);

export function Proposal(props: PanelProps & { readonly type?: 'propose' | 'write' }): JSX.Element {
  const { player, scene, type = 'propose' } = props;
  const words = TEXT.value;
  const picked = useSignal('');
  const typed = useSignal('fish');
  const problem = useSignal<'length' | 'noop'>();
  const free = scene.possible.flatMap((action) => (action.type === type ? [action.who] : []));
  const who = free.includes(picked.value) ? picked.value : free[0];
  if (who === undefined)
    return <p class="dim">{isLog(scene) ? words.noLeader : words.noProposer}</p>;
  const submit = (event: Event): void => {
    event.preventDefault();
    const value = typed.value.trim();
    problem.value = problemOf(value);
    if (problem.value === undefined) player.perform({ type, who, value });
  };
  return (
    <form class="course-proposal" onSubmit={submit}>
      <label class="field">
        {words[type].who}
        <select
          value={who}
          onChange={({ currentTarget }) => {
            picked.value = currentTarget.value;
          }}
        >
          {free.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
      <label class="field">
        {words.value}
        <input
          size={MAX_VALUE_CHARACTERS}
          value={typed.value}
          aria-invalid={problem.value !== undefined}
          onInput={({ currentTarget }) => {
            typed.value = currentTarget.value;
          }}
        />
      </label>
      <button type="submit">{words[type].send}</button>
      {problem.value !== undefined && (
        <p class="error" role="alert">
          {words[problem.value]}
        </p>
      )}
    </form>
  );
}

function problemOf(value: string): 'length' | 'noop' | undefined {
  const { length } = Array.from(value);
  if (length === 0 || length > MAX_VALUE_CHARACTERS) return 'length';
  return value === 'NOOP' ? 'noop' : undefined;
}
