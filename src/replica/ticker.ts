/**
 * Decides when a replica ticks. An idle replica lets several ticks pass between two timers, because
 * waking up costs more than the work that is done. It keeps that pace for occasional requests that
 * end within a tick, since no timeout or retry could concern them. In a rest, it ticks only when
 * something is due.
 */
import type { Clock, Scheduler } from '../runtime/clock.ts';
import type { ReplicaLimits } from './limits.ts';
import type { Loop } from './loop.ts';
import type { Rest } from './rest.ts';

export interface TickerOptions {
  readonly loop: Loop;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly limits: ReplicaLimits;
  readonly rest: Pick<Rest, 'dueAtMs' | 'isOn'>;
  readonly hasWork: () => boolean;
  /** From when there is background work, which needs the idle pace even in a rest. */
  readonly choresFromMs: () => number;
  readonly isCalm: () => boolean;
  /** `lateMs` is by how much the timer was late since the last call. */
  readonly onTicks: (ticks: number, nowMs: number, lateMs: number) => void;
}

interface Pace {
  /** Core ticks per firing of the timer. */
  readonly everyTicks: number;
  /** In a rest: when the timer fires. */
  readonly atMs?: number;
}

const BUSY: Pace = { everyTicks: 1 };
/** After trouble or a stream of requests, this many idle ticks pass before the timer slows down. */
const IDLE_TICKS = 20;
/** The same after a request that has merely taken longer than a tick. */
const IDLE_TICKS_AFTER_REQUEST = 2;
const MAX_TICKS_AT_ONCE = 15;
/** If a timer fires later than this, the process was paused. */
const LATE_TICKS = 2;

export class Ticker {
  readonly #options: TickerOptions;
  #tickedAtMs = 0;
  #dueAtMs = Number.POSITIVE_INFINITY;
  /** Timer delay accumulated since the last tick. */
  #lateMs = 0;
  #stopTicks: () => void = () => undefined;
  #pace = BUSY;
  #idleTicksLeft = IDLE_TICKS;
  #hadWork = false;
  #workBeganAtMs = Number.NEGATIVE_INFINITY;
  /** Set at the idle pace while there is work: it fires if that work lasts for a tick. */
  #workTimer: { readonly dueAtMs: number; readonly stop: () => void } | undefined;

  constructor(options: TickerOptions) {
    this.#options = options;
  }

  get isIdle(): boolean {
    return this.#pace !== BUSY;
  }

  /** Since when there has been work without a break; infinite if there is none. */
  get workSinceMs(): number {
    return this.#hadWork ? this.#workBeganAtMs : Number.POSITIVE_INFINITY;
  }

  start(): void {
    this.#setPace(BUSY);
  }

  stop(): void {
    this.#stopTicks();
    this.#stopWorkTimer();
  }

  /**
   * Delivers elapsed ticks to the core before a message is handled. An idle follower thus ticks
   * when its leader's heartbeats arrive, and rarely needs its timer.
   */
  beforeMessage(): void {
    const { loop, rest } = this.#options;
    if (this.#pace === BUSY || rest.isOn || loop.core.role.name !== 'follower') return;
    const ticks = this.#ticksSince();
    // Deliver elapsed ticks before the incoming message resets the election timer, not after.
    if (ticks < 1) return;
    this.#catchUp(ticks);
    if (this.#pace !== BUSY) this.#setPace(this.#idlePace());
  }

  /**
   * Returns to the fast tick rate if there is trouble or much work. Call it at the end of each turn
   * of the replica loop.
   */
  onTurnEnd(): void {
    const hasWork = this.#options.hasWork();
    if (hasWork && !this.#hadWork) this.#onWorkBegun();
    if (!hasWork && this.#hadWork) this.#onWorkEnded();
    this.#hadWork = hasWork;
    if (this.#pace === BUSY) return;
    if (!this.#options.rest.isOn) return this.#options.isCalm() ? undefined : this.hurry();
    if (this.#restsUntilMs() !== this.#pace.atMs) this.#setPace(this.#idlePace());
  }

  #onWorkBegun(): void {
    const { clock, limits, scheduler } = this.#options;
    const nowMs = clock.nowMs();
    const isStream = nowMs - this.#workBeganAtMs < limits.tickMs;
    this.#workBeganAtMs = nowMs;
    if (isStream) return this.hurry();
    if (this.#pace === BUSY) return;
    const stop = scheduler.every(limits.tickMs, () => this.#onLongWork(nowMs));
    this.#workTimer = { dueAtMs: nowMs + limits.tickMs, stop };
  }

  /**
   * A leader also gets the ticks from before the work, so that its heartbeat is on time. A follower
   * does not: they could come after a message that has reset its election timer.
   */
  #onLongWork(beganAtMs: number): void {
    const { limits, loop } = this.#options;
    this.#idleTicksLeft = IDLE_TICKS_AFTER_REQUEST;
    this.#setPace(BUSY);
    this.#post(() => {
      const before = Math.round((beganAtMs - this.#tickedAtMs) / limits.tickMs);
      const isOwed = loop.core.role.name === 'leader' && before > 0;
      this.tick(isOwed ? Math.min(before + 1, limits.core.heartbeatTicks) : 1);
    });
  }

  /** A stall can hide long work from its timer, if the work ends in the first turn after it. */
  #onWorkEnded(): void {
    const { clock, limits } = this.#options;
    const dueAtMs = this.#workTimer?.dueAtMs ?? Number.POSITIVE_INFINITY;
    if (clock.nowMs() - dueAtMs >= limits.tickMs) this.hurry();
    this.#workTimer?.stop();
    this.#workTimer = undefined;
  }

  #stopWorkTimer(): void {
    if (this.#workTimer === undefined) return;
    this.#workTimer.stop();
    this.#lateMs = Math.max(this.#lateMs, this.#options.clock.nowMs() - this.#workTimer.dueAtMs);
    this.#workTimer = undefined;
  }

  hurry(): void {
    this.#idleTicksLeft = IDLE_TICKS;
    if (this.#pace !== BUSY) this.#setPace(BUSY);
  }

  #setPace(pace: Pace): void {
    const { clock, limits, scheduler } = this.#options;
    const { atMs, everyTicks } = pace;
    const everyMs =
      atMs === undefined
        ? everyTicks * limits.tickMs
        : Math.max(1, Math.ceil(atMs - clock.nowMs()));
    this.#stopTicks();
    if (pace === BUSY) this.#stopWorkTimer();
    this.#pace = pace;
    this.#noteLateness(everyMs);
    const tick = (): void =>
      pace === BUSY || atMs !== undefined ? this.tick(1) : this.#catchUp(everyTicks);
    this.#stopTicks = scheduler.every(everyMs, () => {
      this.#noteLateness(everyMs);
      this.#post(tick);
    });
  }

  #post(tick: () => void): void {
    const { limits, loop, scheduler } = this.#options;
    // After a stall, read the queued messages first, so that no peer is wrongly timed out.
    if (this.#lateMs > LATE_TICKS * limits.tickMs) scheduler.defer(() => loop.post(tick));
    else loop.post(tick);
  }

  /** Records how late the timer is. Call it whenever the timer starts a new period. */
  #noteLateness(periodMs: number): void {
    const nowMs = this.#options.clock.nowMs();
    this.#lateMs = Math.max(this.#lateMs, nowMs - this.#dueAtMs);
    this.#dueAtMs = nowMs + periodMs;
  }

  #ticksSince(): number {
    const { clock, limits } = this.#options;
    return Math.round((clock.nowMs() - this.#tickedAtMs) / limits.tickMs);
  }

  /**
   * A paused process receives no messages, and must not conclude that its leader was silent. So the
   * pause counts as one tick, as it does when each tick has its own timer.
   */
  #catchUp(ticks: number): void {
    const isLate = this.#ticksSince() > this.#pace.everyTicks + LATE_TICKS;
    if (isLate) this.hurry();
    this.tick(isLate ? 1 : Math.min(ticks, this.#pace.everyTicks));
  }

  /**
   * An idle leader ticks once per heartbeat, so it sends as many heartbeats as a busy one.
   *
   * An idle follower returns to the fast tick rate after half a leader timeout without a heartbeat,
   * so it still detects a failed leader in time. If all processes were paused, the leader has the
   * other half of the timeout to send a heartbeat.
   */
  #idlePace(): Pace {
    if (this.#options.rest.isOn) return { everyTicks: 1, atMs: this.#restsUntilMs() };
    const { heartbeatTicks, leaderTimeoutTicks } = this.#options.limits.core;
    const { election, role } = this.#options.loop.core;
    if (role.name !== 'leader') {
      const left = Math.floor(leaderTimeoutTicks / 2) - election.ticksSinceLeader;
      const ticks = Math.min(MAX_TICKS_AT_ONCE, left);
      return ticks > 1 ? { everyTicks: ticks } : BUSY;
    }
    const ticks = Math.min(MAX_TICKS_AT_ONCE, heartbeatTicks);
    return { everyTicks: ticks };
  }

  #restsUntilMs(): number {
    const { choresFromMs, limits, rest } = this.#options;
    const idleTickAtMs = this.#tickedAtMs + limits.core.heartbeatTicks * limits.tickMs;
    return Math.min(rest.dueAtMs, Math.max(choresFromMs(), idleTickAtMs));
  }

  tick(ticks: number): void {
    const { clock, onTicks, rest } = this.#options;
    const lateMs = this.#lateMs;
    this.#lateMs = 0;
    this.#tickedAtMs = clock.nowMs();
    onTicks(ticks, this.#tickedAtMs, lateMs);
    if (this.#pace === BUSY) this.#slowDownIfIdle();
    else if (rest.isOn) this.#setPace(this.#idlePace());
  }

  #slowDownIfIdle(): void {
    if (!this.#options.isCalm()) return this.hurry();
    if (this.#options.hasWork()) {
      this.#idleTicksLeft = Math.max(this.#idleTicksLeft, IDLE_TICKS_AFTER_REQUEST);
      return;
    }
    this.#idleTicksLeft -= 1;
    if (this.#idleTicksLeft > 0 || !this.#maySlowDown()) return;
    this.#hadWork = false;
    this.#setPace(this.#idlePace());
  }

  /**
   * A leader switches to the idle tick rate only right after a heartbeat. At any other tick, its
   * next heartbeat would be late, and the missing responses would end the idle state.
   */
  #maySlowDown(): boolean {
    const { limits, role } = this.#options.loop.core;
    return role.name !== 'leader' || role.heartbeatIn === limits.heartbeatTicks;
  }
}
