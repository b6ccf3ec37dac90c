/** The user's current position in a recorded run, and the active filter. */
import { batch, computed, type ReadonlySignal, signal } from '@preact/signals';
import { assert } from '../../runtime/assert.ts';
import { FIRST_FILTER, shownSteps } from './filter.ts';
import type { Recording, Step } from './recording.ts';

export class Cursor {
  readonly recording: Recording;
  readonly filter = signal(FIRST_FILTER);
  /** Index into the unfiltered steps, so that it stays valid when the filter changes. */
  readonly index = signal(0);
  readonly isPlaying = signal(false);
  readonly shown: ReadonlySignal<readonly number[]>;

  constructor(recording: Recording) {
    this.recording = recording;
    this.shown = computed(() => shownSteps(recording.steps, this.filter.value));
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
