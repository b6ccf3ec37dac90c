/** Playback state and controls for the live cluster simulation. */
import { batch, computed, signal, useSignalEffect } from '@preact/signals';
import { useMemo } from 'preact/hooks';
import { liveQueryOf, type LiveStory } from '../../../course/live/live-link.ts';
import { type Deed, LAST_TICK, LiveRun, TICK_MS } from '../../../course/live/live-run.ts';
import { language } from '../../app/language.ts';
import { linkTo } from '../../app/route.ts';
import { eachFrame, isStill } from '../motion.ts';

/** Caps the time step per frame, so that a hidden tab or a slow phone does not jump ahead. */
const LONGEST_FRAME_MS = 100;
const PATH = ['learn', 'sandbox'];

/** Formats a tick as elapsed time, such as `12.5 s`. */
export function clockOf(tick: number): string {
  return `${((tick * TICK_MS) / 1000).toFixed(1)} s`;
}

export class LivePlayer {
  /** The playback position in fractional ticks. */
  readonly time = signal(0);
  readonly speed = signal(1);
  /** Playback state. `waiting` resumes on the user's next action, `paused` only on Play. */
  readonly state = signal<'running' | 'waiting' | 'paused'>(isStill.peek() ? 'waiting' : 'running');
  readonly isInView = signal(true);
  /** Incremented to notify subscribers when `run` changes, since `run` is not a signal. */
  readonly #changes = signal(0);
  run: LiveRun;

  readonly tick = computed(() => Math.floor(this.time.value));
  readonly frame = computed(() => {
    void this.#changes.value;
    this.run.speak(language.value);
    return this.run.frameAt(this.tick.value);
  });
  readonly isOver = computed(() => this.tick.value >= LAST_TICK);
  readonly isRunning = computed(() => this.state.value === 'running' && !this.isOver.value);

  /** What the address bar holds. While the run plays, it stays at the user's last action. */
  readonly address = computed(() => {
    void this.#changes.value;
    const last = this.run.deeds.at(-1);
    if (last === undefined) return linkTo(PATH);
    return this.linkAt(this.isRunning.value ? last.tick : this.tick.value);
  });

  /** A shared run waits at the moment that its link names. */
  constructor(story?: LiveStory) {
    this.run = new LiveRun(language.peek(), story?.deeds, story?.tick);
    this.time.value = this.run.latestTick;
    if (story !== undefined) this.state.value = 'waiting';
  }

  linkAt(tick: number): string {
    return linkTo(PATH, liveQueryOf({ deeds: this.run.deeds, tick }));
  }

  advance(elapsedMs: number): void {
    const ticks = (Math.min(elapsedMs, LONGEST_FRAME_MS) * this.speed.value) / TICK_MS;
    this.time.value = Math.min(LAST_TICK, this.time.value + ticks);
  }

  playOrPause(): void {
    if (this.isOver.value) this.reset();
    else this.state.value = this.isRunning.value ? 'paused' : 'running';
  }

  goTo(tick: number): void {
    batch(() => {
      if (this.state.value === 'running') this.state.value = 'waiting';
      this.time.value = Math.min(LAST_TICK, Math.max(this.run.firstTick, tick));
    });
  }

  perform(...deeds: readonly Deed[]): void {
    this.run.perform(this.tick.value, deeds);
    batch(() => {
      this.#changes.value += 1;
      if (this.state.value === 'waiting') this.state.value = 'running';
    });
  }

  reset(): void {
    this.run = new LiveRun(language.peek());
    batch(() => {
      this.#changes.value += 1;
      this.time.value = this.run.latestTick;
      this.state.value = 'running';
    });
  }
}

export function useLivePlayer(story?: LiveStory): LivePlayer {
  const player = useMemo(() => new LivePlayer(story), []);
  useSignalEffect(() => {
    if (!player.isRunning.value || !player.isInView.value) return undefined;
    return eachFrame((elapsedMs) => {
      // Recheck that playback is on, because effect cleanup runs one frame after a pause.
      if (player.isRunning.peek()) player.advance(elapsedMs);
    });
  });
  return player;
}
