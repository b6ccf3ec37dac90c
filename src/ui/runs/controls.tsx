/** Navigation controls for a recorded run: step, jump to a marked step, or drag a slider. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { positionIn } from '../app/count-input.ts';
import { texts } from '../app/language.ts';
import type { Cursor, CursorProps } from './cursor.ts';
import { countUpTo, nextIn, previousIn } from './filter.ts';
import { Player } from './player.tsx';
import { timeText } from './recording.ts';

const TEXT = texts(
  {
    back: 'Back',
    next: 'Next',
    previousFault: 'Previous fault',
    nextFault: 'Next fault',
    previousElection: 'Previous election',
    nextElection: 'Next election',
    violation: 'Go to the violation',
    nextViolation: 'Next violation',
    step: 'Step',
    position: 'Position in the run',
  },
  {
    back: '上一步',
    next: '下一步',
    previousFault: '上一个故障',
    nextFault: '下一个故障',
    previousElection: '上一次选举',
    nextElection: '下一次选举',
    violation: '跳到出错处',
    nextViolation: '下一处错误',
    step: '步骤',
    position: '回放位置',
  },
);

/** Number of distinct positions for the markers above the playback slider. */
const MARK_PLACES = 500;

export function Controls({ cursor }: CursorProps): JSX.Element {
  const { elections, faults, steps, violations } = cursor.recording;
  const words = TEXT.value;
  const index = cursor.index.value;
  const shown = cursor.shown.value;
  // Use `aria-disabled` when there is nowhere to jump: a `disabled` button would lose the focus.
  const jump = (label: string, target: number | undefined): JSX.Element => (
    <button type="button" aria-disabled={target === undefined} onClick={() => cursor.goTo(target)}>
      {label}
    </button>
  );
  const pair = (previous: string, next: string, targets: readonly number[]): JSX.Element => (
    <div class="runs-pair">
      {jump(previous, previousIn(targets, index))}
      {jump(next, nextIn(targets, index))}
    </div>
  );
  return (
    <div class="row runs-controls">
      <Player cursor={cursor} />
      {pair(words.back, words.next, shown)}
      {pair(words.previousFault, words.nextFault, faults)}
      {pair(words.previousElection, words.nextElection, elections)}
      {violations.length > 0 && (
        <button
          type="button"
          class="dangerous"
          onClick={() => cursor.goTo(nextIn(violations, index) ?? violations[0])}
        >
          {violations.length === 1 ? words.violation : words.nextViolation}
        </button>
      )}
      <label class="runs-number">
        {words.step}
        <input
          inputMode="numeric"
          autocomplete="off"
          value={index + 1}
          onFocus={() => (cursor.isPlaying.value = false)}
          onChange={({ currentTarget }) => {
            const step = positionIn(currentTarget);
            if (step === undefined) return;
            cursor.goTo(step - 1);
            currentTarget.value = `${cursor.index.value + 1}`;
          }}
        />
        {`/ ${steps.length}`}
      </label>
      <Slider cursor={cursor} />
    </div>
  );
}

/** The position slider, with short markers for faults, dots for elections, long ones for violations. */
function Slider({ cursor }: CursorProps): JSX.Element {
  const { elections, faults, violations } = cursor.recording;
  const index = cursor.index.value;
  const shown = cursor.shown.value;
  const marks = useMemo(
    () => ({
      faults: marksOf(faults, shown, '2v-1'),
      elections: marksOf(elections, shown, '0v0'),
      violations: marksOf(violations, shown, '2v-2'),
    }),
    [elections, faults, shown, violations],
  );
  return (
    <div class="runs-slider">
      <svg viewBox={`0 0 ${MARK_PLACES} 2`} preserveAspectRatio="none" aria-hidden="true">
        <path d={marks.faults} />
        <path class="runs-elections" d={marks.elections} />
        <path class="runs-violations" d={marks.violations} />
      </svg>
      <input
        type="range"
        aria-label={TEXT.value.position}
        aria-valuetext={`${TEXT.value.step} ${index + 1}, ${timeText(cursor.step.atMs)}`}
        min={0}
        max={Math.max(0, shown.length - 1)}
        value={positionOf(shown, index)}
        onInput={({ currentTarget }) => cursor.goTo(shown[currentTarget.valueAsNumber])}
      />
    </div>
  );
}

function positionOf(shown: readonly number[], index: number): number {
  return Math.max(0, countUpTo(shown, index) - 1);
}

/** `stroke` is the part of a marker's path that follows its x coordinate. */
function marksOf(indexes: readonly number[], shown: readonly number[], stroke: string): string {
  const scale = MARK_PLACES / Math.max(1, shown.length - 1);
  const places = new Set(indexes.map((index) => Math.round(positionOf(shown, index) * scale)));
  return [...places].map((x) => `M${x} ${stroke}`).join('');
}

/** Steps with the left and right arrow keys, unless the focused element needs them. */
export function stepByKey(cursor: Cursor, event: KeyboardEvent): void {
  const { altKey, ctrlKey, key, metaKey, shiftKey, target } = event;
  if (altKey || ctrlKey || metaKey || shiftKey) return;
  if (key !== 'ArrowLeft' && key !== 'ArrowRight') return;
  if (target instanceof Element && target.closest('input:not([type=checkbox]), select, .scroll'))
    return;
  event.preventDefault();
  const neighbourIn = key === 'ArrowRight' ? nextIn : previousIn;
  cursor.goTo(neighbourIn(cursor.shown.value, cursor.index.value));
}
