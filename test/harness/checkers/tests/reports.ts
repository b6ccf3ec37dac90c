/** Shared by the tests of checkers that report individual violations. */
import * as fc from 'fast-check';
import type { HistoryEvent } from '../history.ts';
import type { Report } from '../report.ts';
import { record, requestOf, type Recording } from './recorder.ts';
import { randomFrom } from './stories.ts';
import type { Chance, CallRequest, Workload } from './workloads.ts';

/** The kinds of violations found, each once. */
export function kindsOf({ findings }: Report): readonly string[] {
  return [...new Set(findings.map(({ text }) => text.slice(0, text.indexOf(':'))))].toSorted();
}

export const SMALL: Omit<Recording, 'seed'> = { events: 60, processes: 4, unknownPercent: 10 };
const RUNS = 50;
/** Minimum number of histories in which an error could be planted. */
const MIN_DAMAGED = 10;

/** Checks that all histories of correct objects pass. Returns what was found and the seed. */
export function falseAlarm(
  check: (events: readonly HistoryEvent[]) => Report,
  eventsWith: (seed: number) => readonly HistoryEvent[],
): string | undefined {
  const seeds = fc.integer({ min: 1, max: 1_000_000 });
  const passes = fc.property(seeds, (seed) => {
    const { findings } = check(eventsWith(seed));
    if (findings.length > 0) throw new Error(findings.map(({ text }) => text).join('\n'));
  });
  return fc.defaultReportMessage(fc.check(passes, { numRuns: RUNS }));
}

/**
 * Plants one error in each history of a correct object. Returns the seeds in which it was not
 * found.
 */
export function missedDamages(
  check: (events: readonly HistoryEvent[]) => Report,
  /** `undefined` if the history has nothing to change. */
  damagedWith: (seed: number) => readonly HistoryEvent[] | undefined,
): readonly string[] {
  const seeds = Array.from({ length: RUNS }, (_, index) => index + 1);
  const types = seeds.flatMap((seed) => {
    const events = damagedWith(seed);
    return events === undefined ? [] : [{ seed, type: check(events).type }];
  });
  const missed = types.filter(({ type }) => type === 'passed').map(({ seed }) => `seed ${seed}`);
  return types.length < MIN_DAMAGED ? [...missed, `only ${types.length} were damaged`] : missed;
}

export function eventsOf(
  seed: number,
  workload: Workload,
  recording: Partial<Recording> = {},
): readonly HistoryEvent[] {
  return record({ ...SMALL, ...recording, seed }, workload).events;
}

/** Replaces one `ok` event that `replace` can change. */
export function damaged(
  events: readonly HistoryEvent[],
  seed: number,
  valueOf: (event: HistoryEvent, request: CallRequest, at: number) => unknown,
): readonly HistoryEvent[] | undefined {
  const others = events.flatMap((event, at) => {
    const value = event.type === 'ok' ? valueOf(event, requestOf(events, at), at) : undefined;
    return value === undefined ? [] : [{ at, event: { ...event, value } }];
  });
  const random: Chance = randomFrom(seed);
  const chosen = others[random(Math.max(1, others.length))];
  if (chosen === undefined) return undefined;
  return events.map((event, at) => (at === chosen.at ? chosen.event : event));
}

/** The `ok` events before the start of the call that ends at this index. */
export function answeredBefore(
  events: readonly HistoryEvent[],
  at: number,
): readonly HistoryEvent[] {
  const { process } = events[at] ?? {};
  const began = events.slice(0, at).findLastIndex((event) => event.process === process);
  return events.slice(0, began).filter(({ type }) => type === 'ok');
}
