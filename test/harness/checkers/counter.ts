/**
 * Checks counters to which each `add` must add exactly once. Every read has a lower and an upper
 * bound. If all amounts are positive, each answered `add` covers a range of numbers of its own. The
 * gaps between those ranges must be explained by adds without an answer.
 */
import { type Attempt, attemptsOf, byKey, hasFailed, type Moment, momentsOf } from './attempt.ts';
import type { HistoryEvent } from './history.ts';
import { isRecord, isWhole, jsonOf } from './json.ts';
import { describeCall, refuseAnswer, refuseCall, type Report, Violations } from './report.ts';
import { type Sum, Sums } from './sums.ts';

/**
 * What is wrong:
 *
 *   low, high    a read lies below what must have been added, or above what may have been
 *   backward     a read is below an earlier one, although all amounts are positive
 *   overlapping  two adds answer for the same numbers
 *   unexplained  a gap between two answers that no unanswered add explains: one was done twice
 */
const KINDS = ['low', 'high', 'backward', 'overlapping', 'unexplained'] as const;

interface Call {
  readonly attempt: Attempt;
  /** 0 for a read. */
  readonly amount: number;
  /** The value that was read, or the value right after the `add`; `undefined` if unknown. */
  readonly told: number | undefined;
}

/** Noted when a call begins. */
interface Before {
  readonly done: Sum;
  /** The highest value returned so far. */
  readonly highest: number;
}

/** A call that returned a number. */
interface Look {
  readonly attempt: Attempt;
  readonly amount: number;
  readonly told: number;
  /** Total amount of the adds that may be included although no answer says where. */
  readonly untold: number;
  readonly isTooHigh: boolean;
}

export function checkCounter(events: readonly HistoryEvent[]): Report {
  const violations = new Violations(KINDS);
  const figures = { counters: 0, adds: 0, acknowledged: 0, unknown: 0, reads: 0 };
  for (const [name, attempts] of byKey(attemptsOf(events))) {
    const calls = attempts.map(callOf).filter(({ attempt }) => !hasFailed(attempt));
    const adds = calls.filter(({ amount }) => amount !== 0);
    const acknowledged = adds.filter(({ attempt }) => attempt.ending !== undefined).length;
    figures.counters += 1;
    figures.adds += adds.length;
    figures.acknowledged += acknowledged;
    figures.unknown += adds.length - acknowledged;
    figures.reads += calls.filter(({ amount, told }) => amount === 0 && told !== undefined).length;
    new Counter(name, calls, violations).check();
  }
  return violations.report(figures);
}

class Counter {
  readonly #name: string;
  readonly #calls: readonly Call[];
  readonly #violations: Violations<(typeof KINDS)[number]>;
  readonly #grows: boolean;
  readonly #before = new Map<Call, Before>();
  readonly #looks: Look[] = [];
  readonly #sums = new Sums();
  #untold = 0;
  #highest = Number.NEGATIVE_INFINITY;

  constructor(
    name: string,
    calls: readonly Call[],
    violations: Violations<(typeof KINDS)[number]>,
  ) {
    this.#name = `counter ${JSON.stringify(name)}`;
    this.#calls = calls;
    this.#violations = violations;
    this.#grows = calls.every(({ amount }) => amount >= 0);
  }

  check(): void {
    for (const moment of momentsOf(this.#calls)) this.#pass(moment);
    if (this.#grows) this.#checkStretches();
  }

  #pass({ call, isEnd }: Moment<Call>): void {
    const { amount, told } = call;
    if (!isEnd) {
      this.#sums.begin(amount);
      if (told === undefined) this.#untold += amount;
      this.#before.set(call, { done: this.#sums.done(), highest: this.#highest });
      return;
    }
    const before = this.#before.get(call);
    this.#before.delete(call);
    if (told !== undefined && before !== undefined) this.#look(call, told, before);
    this.#sums.end(amount);
  }

  #look({ attempt, amount }: Call, told: number, { done, highest }: Before): void {
    const bounds = this.#sums.bounds(done);
    const low = bounds.low + Math.max(amount, 0);
    const high = bounds.high + Math.min(amount, 0);
    const least = `${this.#name}: at least ${low} had been added at`;
    const isBackward = this.#grows && (amount > 0 ? told <= highest : told < highest);
    if (told < low) this.#add('low', attempt, least);
    else if (told > high) {
      this.#add('high', attempt, `${this.#name}: at most ${high} had been added at`);
    } else if (isBackward) {
      this.#add('backward', attempt, `${this.#name}: ${highest} had been returned before`);
    }
    const isTooHigh = told > high;
    this.#highest = Math.max(this.#highest, told);
    this.#looks.push({ attempt, amount, told, untold: this.#untold, isTooHigh });
  }

  /** Sorts by value. An `add` comes before a read of the same value. */
  #checkStretches(): void {
    const looks = this.#looks.toSorted((a, b) => a.told - b.told || b.amount - a.amount);
    let last: Look | undefined;
    let explained = 0;
    for (const look of looks) {
      const { attempt, amount, told, untold } = look;
      if (last !== undefined && amount > 0 && told - amount < last.told) {
        const what = `${this.#name}: ${last.told} was returned by ${describeCall(last.attempt)}`;
        this.#add('overlapping', attempt, `${what}, which is within the range of`);
      }
      last = look;
      explained += amount;
      if (told - explained <= untold || look.isTooHigh) continue;
      const gaps = `${told - explained} must come from adds without an answer, which explain at most ${untold}, at`;
      this.#add('unexplained', attempt, `${this.#name}: ${gaps}`);
      return;
    }
  }

  #add(kind: (typeof KINDS)[number], attempt: Attempt, why: string): void {
    this.#violations.add(kind, attempt, () => `${why} ${describeCall(attempt)}`);
  }
}

function callOf(attempt: Attempt): Call {
  const { f, value, ending } = attempt;
  if (f === 'read') {
    const told = ending?.type === 'ok' ? (ending.value ?? 0) : undefined;
    if (told !== undefined && !isWhole(told)) return refuseAnswer(attempt);
    return { attempt, amount: 0, told };
  }
  if (f !== 'add' || !isWhole(value) || value === 0) return refuseCall('a counter', attempt);
  return { attempt, amount: value, told: afterOf(attempt) };
}

function afterOf(attempt: Attempt): number | undefined {
  const { value, ending } = attempt;
  if (ending?.type !== 'ok' || ending.value === null) return undefined;
  if (isRecord(ending.value)) {
    const { after } = ending.value;
    return isWhole(after) ? after : refuseAnswer(attempt);
  }
  return jsonOf(ending.value) === jsonOf(value) ? undefined : refuseAnswer(attempt);
}
