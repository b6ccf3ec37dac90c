/** Plays back the steps that match the filter. */
import { signal, useSignalEffect } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { texts } from '../app/language.ts';
import type { CursorProps } from './cursor.ts';
import { nextIn } from './filter.ts';

const TEXT = texts(
  { play: 'Play', pause: 'Pause', speed: 'Speed' },
  { play: '播放', pause: '暂停', speed: '速度' },
);

/** Duration of one playback step at normal speed: long enough to read the step's description. */
const STEP_MS = 1_600;
const SPEEDS = [0.5, 1, 2, 4, 16];

const speed = signal(1);

export function Player({ cursor }: CursorProps): JSX.Element {
  const { index, isPlaying, shown } = cursor;
  const words = TEXT.value;
  useSignalEffect(() => {
    if (!isPlaying.value) return undefined;
    const next = nextIn(shown.value, index.value);
    // Playback stops at the last step or at an invariant violation.
    const goesOn =
      next !== undefined &&
      next !== shown.value.at(-1) &&
      cursor.recording.steps[next]?.kind !== 'violation';
    const timer = setTimeout(() => cursor.goTo(next, goesOn), STEP_MS / speed.value);
    return () => clearTimeout(timer);
  });
  useEffect(() => () => void (isPlaying.value = false), [isPlaying]);
  const toggle = (): void => {
    const isAtEnd = nextIn(shown.value, index.value) === undefined;
    if (isPlaying.value) isPlaying.value = false;
    else cursor.goTo(isAtEnd ? shown.value[0] : index.value, true);
  };
  return (
    <>
      <button type="button" class="primary runs-play" onClick={toggle}>
        {isPlaying.value ? words.pause : words.play}
      </button>
      <select
        aria-label={words.speed}
        value={speed.value}
        onChange={({ currentTarget }) => (speed.value = Number(currentTarget.value))}
      >
        {SPEEDS.map((factor) => (
          <option key={factor} value={factor}>{`${factor}×`}</option>
        ))}
      </select>
    </>
  );
}
