/** Cuts and heals links, one direction at a time. */
import type { JSX } from 'preact';
import { texts } from '../../app/language.ts';
import type { PanelProps } from './panel-props.ts';

const TEXT = texts(
  { hint: 'Tick a link to cut it. Each direction is a link of its own.' },
  { hint: '勾选即可断开链路。两个方向各算一条链路。' },
);

export function Links({ player, scene }: PanelProps): JSX.Element {
  const actions = scene.possible.filter((action) => 'from' in action);
  return (
    <>
      <p class="hint">{TEXT.value.hint}</p>
      {scene.actors.map(({ name }) => (
        <div key={name} class="course-links">
          {actions
            .filter(({ from }) => from === name)
            .map((action) => (
              <label key={action.to}>
                <input
                  type="checkbox"
                  checked={action.type === 'heal'}
                  onChange={() => player.perform(action)}
                />
                {`${action.from} → ${action.to}`}
              </label>
            ))}
        </div>
      ))}
    </>
  );
}
