/**
 * A real-time simulation of five replicas and a client that writes periodically. A frame is cached
 * for each recent tick, so rewinding needs no replay. An action taken after rewinding discards the
 * later history.
 */
import { assert } from '../../runtime/assert.ts';
import type { Action, Moment, Scene, Setting } from '../engine/run.ts';
import { networkAtStart } from '../engine/scene.ts';
import type { Language } from '../engine/words.ts';
import { type News, newsOf } from './news.ts';

export const TICK_MS = 50;
/** Length of the rewind history: one minute. */
export const KEPT_TICKS = 1200;
/** Maximum run length in ticks. Capped because acting after a rewind replays the whole run. */
export const LAST_TICK = 15 * KEPT_TICKS;
export const SHOWN_SLOTS = 6;

const TRAVEL_TICKS = 10;
const WRITE_EVERY_TICKS = 80;
/** The first tick shown. By then a leader has been elected and one write is done. */
export const OPENING_TICK = 120;
const MESSAGES =
  'prepare promise accept accepted rejected heartbeat heard checkCampaign campaignChecked fetch fetched';

/** Configuration of the live simulation. Timeouts are long, so users can follow each message. */
export const SETTING: Setting = {
  actors: ['R1', 'R2', 'R3', 'R4', 'R5'],
  travelTicks: Object.fromEntries(MESSAGES.split(' ').map((type) => [type, TRAVEL_TICKS])),
  limits: { heartbeatTicks: 24, leaderTimeoutTicks: 45, retransmitTicks: 30 },
  // With this seed, the first election has a single candidate.
  seed: 32,
  hasFullBallots: true,
  areCrashesSilent: true,
};

/** A user action. `write` proposes a new one-letter command at every replica in the leader role. */
export type Deed = Action | { readonly type: 'write' };

export interface TimedDeed {
  readonly tick: number;
  readonly deed: Deed;
}

export interface Frame extends Pick<
  Scene,
  'actors' | 'broken' | 'cuts' | 'inFlight' | 'log' | 'tables'
> {
  readonly tick: number;
  /** Number of events recorded up to this frame. */
  readonly momentCount: number;
  readonly news: News;
}

export class LiveRun {
  #language: Language;
  #network: ReturnType<typeof networkAtStart>;
  #deeds: readonly TimedDeed[];
  #frames: readonly Frame[] = [];
  #tick = 0;
  #writes = 0;
  #writtenAt = 0;

  /** A shared run opens at `tick`, and repeats each of its `deeds` when that is due. */
  constructor(language: Language, deeds: readonly TimedDeed[] = [], tick = OPENING_TICK) {
    this.#language = language;
    this.#deeds = deeds;
    this.#network = this.#replayTo(Math.max(OPENING_TICK, tick - KEPT_TICKS));
    this.#keepFrame();
    this.frameAt(tick);
  }

  get deeds(): readonly TimedDeed[] {
    return this.#deeds;
  }

  get firstTick(): number {
    return this.#frames[0]?.tick ?? this.#tick;
  }

  get latestTick(): number {
    return this.#tick;
  }

  /** All events so far. In a live run, their `action` field holds the tick. */
  get moments(): readonly Moment[] {
    return this.#network.moments;
  }

  /** Returns the display state at `tick` (at least `firstTick`), simulating up to it if needed. */
  frameAt(tick: number): Frame {
    while (this.#tick < tick) {
      this.#advance();
      this.#keepFrame();
    }
    const frame = this.#frames[tick - this.firstTick];
    assert(frame !== undefined, `tick ${tick} is kept`);
    return frame;
  }

  perform(tick: number, deeds: readonly Deed[]): void {
    this.frameAt(tick);
    this.#frames = this.#frames.filter((frame) => frame.tick < tick);
    this.#deeds = this.#deeds.filter((done) => done.tick <= tick);
    if (tick < this.#tick) this.#replayTo(tick);
    for (const deed of deeds) this.#apply(deed);
    this.#deeds = [...this.#deeds, ...deeds.map((deed) => ({ tick, deed }))];
    this.#keepFrame();
  }

  /** Switches language, replaying the run to regenerate its event descriptions. */
  speak(language: Language): void {
    if (language === this.#language) return;
    this.#language = language;
    this.#replayTo(this.#tick);
  }

  #replayTo(tick: number): ReturnType<typeof networkAtStart> {
    this.#network = networkAtStart(SETTING, this.#language);
    this.#tick = 0;
    this.#writes = 0;
    this.#writtenAt = -WRITE_EVERY_TICKS / 2;
    this.#apply({ type: 'campaign', who: 'R1' });
    while (this.#tick < tick) this.#advance();
    return this.#network;
  }

  #advance(): void {
    this.#tick += 1;
    this.#apply({ type: 'wait' });
    if (this.#tick - this.#writtenAt >= WRITE_EVERY_TICKS) this.#apply({ type: 'write' });
    for (const { deed, tick } of this.#deeds) if (tick === this.#tick) this.#apply(deed);
  }

  #apply(deed: Deed): void {
    if (deed.type !== 'write') {
      this.#network.apply(deed, this.#tick);
      return;
    }
    this.#writtenAt = this.#tick;
    for (const who of SETTING.actors) {
      const value = (10 + (this.#writes % 26)).toString(36);
      if (this.#network.apply({ type: 'propose', who, value }, this.#tick)) this.#writes += 1;
    }
  }

  #keepFrame(): void {
    const scene = this.#network.scene([]);
    const { actors, broken, cuts, inFlight, log, moments, tables } = scene;
    const tick = this.#tick;
    const news = newsOf(scene, tick, this.#frames.at(-1)?.news);
    const shown = { actors, broken, cuts, inFlight, tables, log: log.slice(-SHOWN_SLOTS) };
    const frame = { ...shown, tick, momentCount: moments.length, news };
    this.#frames = [...this.#frames.slice(-KEPT_TICKS), frame];
  }
}
