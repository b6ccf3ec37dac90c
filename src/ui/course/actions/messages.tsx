/** Lists the in-flight messages, with buttons for the network actions available on each. */
import type { JSX } from 'preact';
import { texts } from '../../app/language.ts';
import type { PanelProps } from './panel-props.ts';

const TEXT = texts(
  {
    none: 'No message is under way.',
    deliver: 'Deliver',
    drop: 'Drop',
    delay: 'Delay',
    duplicate: 'Duplicate',
  },
  { none: '没有在途的消息。', deliver: '送达', drop: '丢弃', delay: '延迟', duplicate: '重复' },
);

export function Messages({ player, scene }: PanelProps): JSX.Element {
  if (scene.inFlight.length === 0) return <p class="dim">{TEXT.value.none}</p>;
  const actions = scene.possible.filter((action) => 'message' in action);
  return (
    <>
      {scene.inFlight.map(({ from, id, text, to }) => (
        <div key={id} class="course-offer" role="group" aria-label={`${from} → ${to} ${text}`}>
          <span>
            <b>{`${from} → ${to}`}</b> <span class="mono">{text}</span>
          </span>
          <div>
            {actions
              .filter(({ message }) => message === id)
              .map((action) => (
                <button
                  key={action.type}
                  type="button"
                  class="small quiet"
                  onClick={() => player.perform(action)}
                >
                  {TEXT.value[action.type]}
                </button>
              ))}
          </div>
        </div>
      ))}
    </>
  );
}
