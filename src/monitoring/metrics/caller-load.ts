/** Counts the load that each token or user puts on this replica, over both ports. */
import type { CallerLoad, LoadCounts } from '../../transport/messages/report-schema.ts';
import { auditedName } from '../audited-names.ts';
import { ANONYMOUS, foldedRows, NOTHING, plus } from './load-rows.ts';
import { MS_PER_S } from './metrics.ts';

const SAMPLE_MS = 2_000;
/** Rates are measured from the oldest of these samples, so over about ten seconds. */
const SAMPLES = 5;
export const FORGET_MS = 3_600_000;
/** More than there can be tokens and users at once. Above it, idle callers are forgotten early. */
export const KEPT_CALLERS = 10_000;

/** The counters of one caller. The ports increment them directly. */
export class Tally implements LoadCounts {
  requests = 0;
  refusals = 0;
  receivedBytes = 0;
  sentBytes = 0;
  watches = 0;
  readonly name: string;
  readonly #samples: LoadCounts[] = [NOTHING];
  #activeAtMs = 0;

  constructor(name: string) {
    this.name = name;
  }

  /** What was counted since the oldest sample. */
  get recent(): LoadCounts {
    return plus(this, this.#samples[0] ?? NOTHING, -1);
  }

  /** Takes a sample, and returns for how long the caller has had no recent load and no watch. */
  sample(nowMs: number): number {
    const isActive = Object.values(this.recent).some((amount) => amount > 0);
    if (isActive && this.#samples.push(plus(NOTHING, this)) > SAMPLES) this.#samples.shift();
    if (isActive || this.watches > 0) this.#activeAtMs = nowMs;
    return nowMs - this.#activeAtMs;
  }
}

export class CallerLoads {
  /** Takes the counts of requests that are nobody's load. */
  readonly unreported = new Tally('');
  readonly #anonymous = new Tally(ANONYMOUS);
  readonly #named = new Map<string, Tally>();
  readonly #sampledAtMs: number[];

  constructor(startMs: number) {
    this.#sampledAtMs = [startMs];
  }

  get all(): readonly Tally[] {
    return [this.#anonymous, ...this.#named.values()];
  }

  /**
   * The counters for the name of a known token. Idle callers are forgotten, so keep the result
   * only for as long as it counts a watch.
   */
  of(name: string | undefined): Tally {
    if (name === undefined) return this.#anonymous;
    const known = this.#named.get(name);
    if (known !== undefined) return known;
    const tally = new Tally(auditedName(name));
    this.#named.set(name, tally);
    return tally;
  }

  /** Moves the window of the rates. Call it at least once a second. */
  tick(nowMs: number): void {
    if (nowMs - (this.#sampledAtMs.at(-1) ?? 0) < SAMPLE_MS) return;
    if (this.#sampledAtMs.push(nowMs) > SAMPLES) this.#sampledAtMs.shift();
    this.#anonymous.sample(nowMs);
    for (const [name, tally] of this.#named) {
      const keptMs = this.#named.size > KEPT_CALLERS ? 0 : FORGET_MS;
      if (tally.sample(nowMs) > keptMs) this.#named.delete(name);
    }
  }

  report(nowMs: number): CallerLoad[] {
    const seconds = Math.max(1, (nowMs - (this.#sampledAtMs[0] ?? 0)) / MS_PER_S);
    const seen = this.all.filter((tally) => tally !== this.#anonymous || tally.requests > 0);
    return foldedRows(
      seen.map((tally) => {
        const { name, recent, watches } = tally;
        const perSecond = plus(NOTHING, recent, 1 / seconds);
        return { name, watches, perSecond, total: plus(NOTHING, tally) };
      }),
    );
  }
}
