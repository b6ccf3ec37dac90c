/** The user's current position in a recorded run, and the active filter. */
import { batch, signal } from '@preact/signals';
import { assert } from '../../runtime/assert.ts';
import { FIRST_FILTER, shownSteps } from './filter.ts';
import type { Recording, Step } from './recording.ts';
import { STEP_WORDS, type StepWords } from './step-words.ts';

/** A search describes each step, so it lets the browser handle keys after this long. */
const SLICE_MS = 30;
const CLOCK_EVERY_STEPS = 5_000;

export class Cursor {
  readonly recording: Recording;
  readonly filter = signal(FIRST_FILTER);
  /** Index into the unfiltered steps, so that it stays valid when the filter changes. */
  readonly index = signal(0);
  readonly isPlaying = signal(false);
  readonly shown = signal<readonly number[]>([]);
  /** While this is true, `shown` still holds the result of the filter before. */
  readonly isSearching = signal(false);

  constructor(recording: Recording) {
    this.recording = recording;
    this.shown.value = shownSteps(recording.steps, FIRST_FILTER, STEP_WORDS.en);
  }

  /** Brings `shown` up to date with the filter. Returns a function that abandons the work. */
  search(words: StepWords): () => void {
    const { steps } = this.recording;
    const filter = this.filter.peek();
    const found: number[] = [];
    let start = 0;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const slice = (): void => {
      const endMs = performance.now() + SLICE_MS;
      do {
        found.push(...shownSteps(steps, filter, words, [start, start + CLOCK_EVERY_STEPS]));
        start += CLOCK_EVERY_STEPS;
      } while (start < steps.length && performance.now() < endMs);
      this.isSearching.value = start < steps.length;
      if (start < steps.length) timer = setTimeout(slice);
      else this.shown.value = found;
    };
    slice();
    return () => clearTimeout(timer);
  }

  get step(): Step {
    const step = this.recording.steps[this.index.value];
    assert(step !== undefined, 'the cursor is on a step');
    return step;
  }

  /** Moves to a step, or stays put if `index` is undefined. Pauses playback by default. */
  goTo(index: number | undefined, isPlaying = false): void {
    batch(() => {
      this.isPlaying.value = isPlaying;
      if (index === undefined || !Number.isInteger(index)) return;
      this.index.value = Math.max(0, Math.min(index, this.recording.steps.length - 1));
    });
  }
}

export interface CursorProps {
  readonly cursor: Cursor;
}
