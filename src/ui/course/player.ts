/** Playback state and controls for one scenario. */
import { batch, computed, signal, useSignalEffect } from '@preact/signals';
import type { RefObject } from 'preact';
import { useMemo, useRef } from 'preact/hooks';
import { language } from '../app/language.ts';
import type { Action, Moment } from '../../course/engine/run.ts';
import { sceneAfter } from '../../course/engine/scene.ts';
import type { Scenario } from '../../course/engine/scenario.ts';
import { isStill, useInView } from './motion.ts';
import {
  actionsOf,
  afterActions,
  continuedBy,
  isTooLong,
  movedTo,
  sharedSteps,
  switchedTo,
  type Timeline,
} from './timeline.ts';

const STEP_MS = 2200;
/** Viewport margin for autoplay: a figure plays while it overlaps the middle 20% of the screen. */
const VIEW_MARGIN_PERCENT = 40;

export class Player {
  readonly scenario: Scenario;
  /** The lowest step. The actions before it only set the stage. */
  readonly firstStep: number;
  readonly timeline = signal<Timeline>({ branches: [], branch: 0, step: 0 });
  readonly isPlaying = signal(false);
  readonly speed = signal(1);
  /** True if the last action was rejected because it would exceed the timeline's length limit. */
  readonly isFull = signal(false);
  readonly #selectedRow = signal<number>();

  readonly actions = computed(() => actionsOf(this.timeline.value));
  readonly step = computed(() => this.timeline.value.step);
  readonly past = computed(() => this.actions.value.slice(0, this.step.value));
  readonly scene = computed(() =>
    sceneAfter(this.scenario.setting, this.past.value, language.value),
  );
  /** The simulation's state after the last action of the current timeline branch. */
  readonly ending = computed(() =>
    sceneAfter(this.scenario.setting, this.actions.value, language.value),
  );
  /** Index of the event being explained. A clock step can produce several events, or none. */
  readonly row = computed(
    () => this.#selectedRow.value ?? mainRow(this.scene.value.moments, this.step.value - 1),
  );
  /** The default next step at the end of a user-created branch: deliver the oldest message. */
  readonly #delivery = computed(() =>
    this.timeline.value.branch === 0
      ? undefined
      : this.scene.value.possible.find(({ type }) => type === 'deliver'),
  );
  readonly hasNext = computed(
    () => this.step.value < this.actions.value.length || this.#delivery.value !== undefined,
  );
  /** The narration for the current step, or `undefined` once the user has left the script. */
  readonly note = computed(() => {
    const { actions, notes } = this.scenario;
    const step = this.step.value;
    if (sharedSteps(actions, this.actions.value) < step) return undefined;
    const latest = notes.findLast(({ before }) => before < Math.max(this.firstStep + 1, step));
    return notes
      .filter(({ before }) => before === latest?.before)
      .map(({ text }) => text[language.value])
      .join(' ');
  });

  constructor(scenario: Scenario, timeline: Timeline) {
    this.scenario = scenario;
    this.firstStep = scenario.setting.startsAt ?? 0;
    this.timeline.value = movedTo(timeline, Math.max(this.firstStep, timeline.step));
  }

  goTo(step: number): void {
    this.#show(movedTo(this.timeline.value, Math.max(this.firstStep, step)));
  }

  rewind(): void {
    this.goTo(this.firstStep + 1);
  }

  goToRow(row: number): void {
    const moment = this.ending.value.moments[row];
    if (moment === undefined) return;
    this.goTo(moment.action + 1);
    this.#selectedRow.value = row;
  }

  next(): void {
    const delivery = this.#delivery.value;
    const isAtEnd = this.step.value === this.actions.value.length;
    if (isAtEnd && delivery !== undefined) this.#show(continuedBy(this.timeline.value, delivery));
    else this.goTo(this.step.value + 1);
  }

  /** Advances one step and keeps playing. Any other timeline change pauses playback. */
  playNext(): void {
    batch(() => {
      this.next();
      this.isPlaying.value = this.hasNext.value && !this.isFull.value;
    });
  }

  playOrPause(): void {
    const wasPlaying = this.isPlaying.value;
    if (!this.hasNext.value) this.rewind();
    this.isPlaying.value = !wasPlaying && this.hasNext.value;
  }

  /** Replaces the timeline with `actions`, and starts playing at `step`. */
  playFrom(actions: readonly Action[], step: number): void {
    this.#show({ branches: [actions], branch: 0, step });
    this.isPlaying.value = this.hasNext.value;
  }

  perform(...actions: readonly Action[]): void {
    this.#show(afterActions(this.timeline.value, actions));
  }

  undo(): void {
    this.#show(this.timeline.value.before ?? this.timeline.value);
  }

  switchTo(branch: number): void {
    this.#show(switchedTo(this.timeline.value, branch));
  }

  #show(timeline: Timeline): void {
    batch(() => {
      this.isPlaying.value = false;
      this.isFull.value = isTooLong(actionsOf(timeline));
      if (this.isFull.value) return;
      this.#selectedRow.value = undefined;
      this.timeline.value = timeline;
    });
  }
}

/** Picks an action's main event: a value chosen, else a value learned, else the last event. */
function mainRow(moments: readonly Moment[], action: number): number | undefined {
  const own = moments.filter((moment) => moment.action === action);
  const main =
    own.findLast(({ chosen }) => chosen !== undefined) ??
    own.findLast(({ learned }) => learned !== undefined) ??
    own.at(-1);
  return main === undefined ? undefined : moments.indexOf(main);
}

/** Creates one player for the component's lifetime. Remount the component to switch scenarios. */
export function usePlayer(scenario: Scenario, start: Timeline): Player {
  const player = useMemo(() => new Player(scenario, start), []);
  useSignalEffect(() => {
    if (!player.isPlaying.value) return undefined;
    const timer = setInterval(() => {
      // Recheck that playback is on, because effect cleanup runs one frame after a pause.
      if (player.isPlaying.value) player.playNext();
    }, STEP_MS / player.speed.value);
    return () => clearInterval(timer);
  });
  return player;
}

/** A player for figures, which autoplays while `box` is in view until the user takes over. */
export function useFigurePlayer(scenario: Scenario): {
  readonly player: Player;
  readonly box: RefObject<HTMLDivElement | null>;
} {
  const step = (scenario.setting.startsAt ?? 0) + 1;
  const player = usePlayer(scenario, { branches: [scenario.actions], branch: 0, step });
  const waitsAt = useRef<Timeline | undefined>(player.timeline.peek());
  const box = useInView<HTMLDivElement>(VIEW_MARGIN_PERCENT, (isInView) => {
    const timeline = player.timeline.value;
    if (isInView && waitsAt.current === timeline && !isStill.value) {
      waitsAt.current = undefined;
      player.isPlaying.value = true;
    } else if (!isInView && player.isPlaying.value) {
      waitsAt.current = timeline;
      player.isPlaying.value = false;
    }
  });
  return { player, box };
}
