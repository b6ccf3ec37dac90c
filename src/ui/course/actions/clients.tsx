/** Lets the user write and read at any replica, as a client does. */
import type { JSX } from 'preact';
import { texts } from '../../app/language.ts';
import type { PanelProps } from './panel-props.ts';
import { Proposal } from './proposal.tsx';

const TEXT = texts(
  {
    read: (who: string) => `Read at ${who}`,
    hint: 'A write adds a word to the list, and a read returns the list. These clients never retry.',
  },
  {
    read: (who) => `在 ${who} 读取`,
    hint: '写入是往列表里添加一个单词，读取则返回整个列表。这里的客户端不会重试。',
  },
);

export function Clients({ player, scene }: PanelProps): JSX.Element {
  const running = scene.possible.flatMap((action) => (action.type === 'read' ? [action.who] : []));
  return (
    <div class="stack">
      <Proposal player={player} scene={scene} type="write" />
      <div class="row">
        {running.map((who) => (
          <button
            key={who}
            type="button"
            class="small"
            onClick={() => player.perform({ type: 'read', who })}
          >
            {TEXT.value.read(who)}
          </button>
        ))}
      </div>
      <p class="hint">{TEXT.value.hint}</p>
    </div>
  );
}
