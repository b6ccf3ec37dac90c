/** A table of each replica's state after the current step, with that step's changes highlighted. */
import type { JSX } from 'preact';
import { language, texts } from '../app/language.ts';
import type { CursorProps } from './cursor.ts';
import type { ReplicaState } from './recording.ts';
import { STEP_WORDS } from './step-words.ts';

const TEXT = texts(
  {
    title: 'State of the replicas',
    simulator: 'What each replica last wrote and applied. A vote is a ballot and a #slot.',
    torture: 'What each replica last reported.',
    columns: {
      replica: 'Replica',
      role: 'Role',
      promised: 'Promise',
      vote: 'Vote',
      chosen: 'Chosen',
      applied: 'Applied',
    },
  },
  {
    title: '各副本的状态',
    simulator: '各副本最近写入和应用的内容。投票写作“提案编号 #槽位”。',
    torture: '各副本最近报告的状态。',
    columns: {
      replica: '副本',
      role: '角色',
      promised: '承诺',
      vote: '投票',
      chosen: '已选定',
      applied: '已应用',
    },
  },
);

const COLUMNS = {
  simulator: ['role', 'promised', 'vote', 'applied'],
  torture: ['role', 'promised', 'chosen', 'applied'],
} as const;

export function ReplicaTable({ cursor }: CursorProps): JSX.Element {
  const { replicas, source, steps } = cursor.recording;
  const words = TEXT.value;
  const now = cursor.step.state.replicas;
  const before = steps[cursor.index.value - 1]?.state.replicas ?? {};
  return (
    <div class="scroll runs-state" tabIndex={0} role="region" aria-label={words.title}>
      <table>
        <caption>{words[source]}</caption>
        <thead>
          <tr>
            <th scope="col">{words.columns.replica}</th>
            {COLUMNS[source].map((column) => (
              <th key={column} scope="col">
                {words.columns[column]}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {replicas.map((name) => (
            <tr key={name} data-life={now[name]?.life}>
              <th scope="row">{name}</th>
              {COLUMNS[source].map((column) => {
                const text = cellText(column, now[name]);
                return (
                  <td key={column}>
                    {text === cellText(column, before[name]) ? text : <mark>{text}</mark>}
                  </td>
                );
              })}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function cellText(column: keyof ReplicaState, state: ReplicaState = {}): string {
  const { life = 'up', role = '–' } = state;
  if (column !== 'role') return String(state[column] ?? '–');
  const words = STEP_WORDS[language.value];
  return life === 'up' ? words.recorded(role) : words.lives[life];
}
