/** The state machine of each replica. It appends each command to a list, and skips NOOP and STOP. */
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import type { Scene } from '../../course/engine/run.ts';

const TEXT = texts(
  {
    name: (who: string) => `State machine of ${who}`,
    waits: (slot: number) => `waits for slot ${slot}`,
    down: 'down',
  },
  { name: (who) => `${who} 的状态机`, waits: (slot) => `等待槽位 ${slot}`, down: '已停机' },
);

export function StateMachines({ scene: { log, tables } }: { readonly scene: Scene }): JSX.Element {
  const { down, name, waits } = TEXT.value;
  return (
    <dl class="course-machines">
      {tables.map(({ isUp, who }, replica) => {
        const executed = log.flatMap(({ cells }) => cells[replica]?.executed ?? []);
        return (
          <div key={who}>
            <dt>{name(who)}</dt>
            <dd class="mono">
              [{executed.filter((command) => command.startsWith("'")).join(', ')}]
            </dd>
            <dd class="dim">{isUp ? waits(executed.length + 1) : down}</dd>
          </div>
        );
      })}
    </dl>
  );
}
