/** Playback controls for a scenario. */
import type { Signal } from '@preact/signals';
import type { JSX } from 'preact';
import { texts } from '../app/language.ts';
import type { Player } from './player.ts';

const TEXT = texts(
  {
    rewind: 'To the start',
    back: 'Back',
    next: 'Next',
    play: 'Play',
    replay: 'Replay',
    pause: 'Pause',
    step: 'Step',
    speed: 'Speed',
  },
  {
    rewind: '回到开头',
    back: '上一步',
    next: '下一步',
    play: '播放',
    replay: '重播',
    pause: '暂停',
    step: '步骤',
    speed: '速度',
  },
);

const SPEEDS = [0.5, 1, 2, 4, 8];

/** Playback buttons use `aria-disabled`, because a `disabled` button would lose the focus. */
export function Controls({ player }: { readonly player: Player }): JSX.Element {
  const words = TEXT.value;
  const { firstStep } = player;
  const step = Math.max(0, player.step.value - firstStep);
  const length = Math.max(0, player.actions.value.length - firstStep);
  const start = player.hasNext.value || length === 0 ? words.play : words.replay;
  return (
    <div class="course-controls">
      <button
        type="button"
        class="primary"
        aria-disabled={length === 0}
        onClick={() => player.playOrPause()}
      >
        {player.isPlaying.value ? words.pause : start}
      </button>
      <button
        type="button"
        aria-disabled={step === 0}
        onClick={() => player.goTo(player.step.value - 1)}
      >
        {words.back}
      </button>
      <button type="button" aria-disabled={!player.hasNext.value} onClick={() => player.next()}>
        {words.next}
      </button>
      <div class="course-scrubber">
        <button
          type="button"
          class="small quiet"
          aria-label={words.rewind}
          title={words.rewind}
          onClick={() => player.rewind()}
        >
          <svg viewBox="0 0 12 12" aria-hidden="true">
            <path d="M0 0h2v12H0zM12 0v12L3 6z" />
          </svg>
        </button>
        <input
          type="range"
          aria-label={words.step}
          min={0}
          max={length}
          value={step}
          onInput={({ currentTarget }) => player.goTo(firstStep + currentTarget.valueAsNumber)}
        />
        <span class="course-count">{`${step} / ${length}`}</span>
        <Speed speed={player.speed} speeds={SPEEDS} />
      </div>
    </div>
  );
}

export function Speed(props: {
  readonly speed: Signal<number>;
  readonly speeds: readonly number[];
}): JSX.Element {
  const { speed, speeds } = props;
  return (
    <select
      aria-label={TEXT.value.speed}
      value={speed.value}
      onChange={({ currentTarget }) => {
        speed.value = Number(currentTarget.value);
      }}
    >
      {speeds.map((each) => (
        <option key={each} value={each}>
          {each}×
        </option>
      ))}
    </select>
  );
}

/** Steps with the left and right arrow keys, unless the focused element needs them. */
export function stepByKey(player: Player, event: KeyboardEvent): void {
  const { altKey, ctrlKey, key, metaKey, shiftKey, target } = event;
  if (altKey || ctrlKey || metaKey || shiftKey) return;
  if (target instanceof Element && target.closest('input, select, dialog, .scroll')) return;
  if (key === 'ArrowRight') player.next();
  else if (key === 'ArrowLeft') player.goTo(player.step.value - 1);
  else return;
  event.preventDefault();
}
