/**
 * Something that is held for a time to live and can be renewed: a lock under one fence, or a lease.
 * It must not end early unless its client gave it back, and once over, it must stay over. How late
 * it ends is not checked.
 */
import { type Attempt, isBefore } from '../attempt.ts';
import { isRecord, isWhole } from '../json.ts';
import { describeCall, refuseCall, type Violations } from '../report.ts';

export interface Clocks {
  /** How much faster or slower a replica's clock may be than that of the history, per thousand. */
  readonly driftPerMille: number;
}

/** The same as the default of `timing.leaseDriftPerMille`. */
export const DEFAULT_CLOCKS: Clocks = { driftPerMille: 50 };
/** The store and the recorder both round times. */
const ROUNDING_US = 2_000;
const US_PER_MS = 1_000;

/** The minimum time from the start of the grant or renewal to the first evidence of the end. */
export function leastLifeUs(ttlMs: number, { driftPerMille }: Clocks): number {
  const ttlUs = ttlMs * US_PER_MS;
  return ttlUs - (ttlUs * driftPerMille) / 1000 - ROUNDING_US;
}

export type TenureKind = 'early' | 'late';

export class Tenure {
  readonly #name: string;
  readonly #ttlMs: number;
  /** The last grant or renewal to begin. */
  #renewal: Attempt | undefined;
  /** The first call to end whose answer shows that the tenure was over. */
  #over: Attempt | undefined;
  /** The first call to begin that may have given it back. */
  #givenBack: Attempt | undefined;
  readonly #uses: Attempt[] = [];

  constructor(name: string, ttlMs: number) {
    this.#name = name;
    this.#ttlMs = ttlMs;
  }

  renewed(attempt: Attempt): void {
    if (this.#renewal === undefined || this.#renewal.invoked < attempt.invoked) {
      this.#renewal = attempt;
    }
  }

  givenBack(attempt: Attempt): void {
    if (this.#givenBack === undefined || this.#givenBack.invoked > attempt.invoked) {
      this.#givenBack = attempt;
    }
  }

  /** Records a call that can only succeed during the tenure. */
  used(attempt: Attempt): void {
    this.#uses.push(attempt);
  }

  /** Records a call that shows that the tenure was over when it ended. */
  over(attempt: Attempt): void {
    const at = attempt.ending?.at ?? Number.POSITIVE_INFINITY;
    if (at < (this.#over?.ending?.at ?? Number.POSITIVE_INFINITY)) this.#over = attempt;
  }

  check(clocks: Clocks, violations: Violations<TenureKind>): void {
    const over = this.#over;
    if (over === undefined) return;
    this.#checkTime(over, clocks, violations);
    for (const use of this.#uses) {
      if (!isBefore(over, use)) continue;
      const why = `${this.#name} was over at the end of ${describeCall(over)}, but still accepted`;
      violations.add('late', use, () => `${why} ${describeCall(use)}`);
    }
  }

  #checkTime(over: Attempt, clocks: Clocks, violations: Violations<TenureKind>): void {
    const renewal = this.#renewal;
    const { ending } = over;
    if (renewal === undefined || ending === undefined || isBefore(over, renewal)) return;
    const mayBeGivenBack = this.#givenBack !== undefined && this.#givenBack.invoked < ending.at;
    const livedUs = ending.time - renewal.time;
    if (mayBeGivenBack || livedUs >= leastLifeUs(this.#ttlMs, clocks)) return;
    const lived = `${Math.round(livedUs / US_PER_MS)} of ${this.#ttlMs} ms`;
    const why = `${this.#name} ended at most ${lived} after the start of ${describeCall(renewal)}`;
    violations.add('early', over, () => `${why}, as shown by ${describeCall(over)}`);
  }
}

/** The time to live in an `acquire` or a `grant`. */
export function ttlMsOf(attempt: Attempt): number {
  const ttlMs = isRecord(attempt.value) ? attempt.value['ttlMs'] : undefined;
  return isWhole(ttlMs) ? ttlMs : refuseCall('a lease', attempt);
}
