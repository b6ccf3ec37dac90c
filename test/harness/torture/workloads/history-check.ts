/** Turns the results of the history checkers into checks of a run. */
import type { HistoryEvent } from '../../checkers/history.ts';
import { checkHistory } from '../../checkers/linearizability/check.ts';
import type { Defined, Model } from '../../checkers/linearizability/model.ts';
import type { Report } from '../../checkers/report.ts';
import type { Check, Finding } from '../run-record.ts';
import { shareOf, type Pace } from './pace.ts';

const RESULTS = {
  linearizable: 'passed',
  notLinearizable: 'failed',
  undecided: 'undecided',
} as const;

const US_PER_MINUTE = 60_000_000;

export function checkLinearizable<State extends Defined, Input, Output>(
  name: string,
  events: readonly HistoryEvent[],
  model: Model<State, Input, Output>,
): Check {
  const verdict = checkHistory(events, model);
  const { knownCalls, unknownCalls, keys } = verdict;
  return {
    name,
    result: RESULTS[verdict.type],
    text: `${knownCalls} calls with a known outcome and ${unknownCalls} without, on ${keys} keys`,
    findings: verdict.findings.map((text) => findingOf(text, events)),
  };
}

/**
 * The check of a guarantee. Its text contains how much was checked, and the number of violations.
 */
export function checkPromise(name: string, report: Report): Check {
  const counted = Object.entries(report.counts).filter(([, count]) => count > 0);
  const text = counted.map(([what, count]) => `${what} ${count}`).join(', ');
  return { name, result: report.type, text, findings: report.findings };
}

export interface Enough {
  readonly name: string;
  /** How many calls of each kind must have succeeded in a short run at the usual pace. */
  readonly least: Readonly<Record<string, number>>;
  /** Counts of other things than calls, by their names in `least`. */
  readonly seen?: Readonly<Record<string, number>>;
  readonly pace: Pace;
  readonly isLenient: boolean;
}

/** Checks that enough happened for the other checks to prove anything. */
export function checkEnough(events: readonly HistoryEvent[], enough: Enough): Check {
  const { isLenient, pace, seen = {} } = enough;
  const counts = okCounts(events);
  const share = shareOf(pace) * growthOf(events);
  const parts = Object.entries(enough.least).map(([f, usual]) => {
    return { f, least: Math.ceil(usual * share), ok: seen[f] ?? counts.get(f) ?? 0 };
  });
  const tooFew = parts.filter(({ ok, least }) => ok < least);
  const text = parts.map(({ f, ok }) => `${ok} ${f}`).join(', ');
  const findings = tooFew.map(({ f, ok, least }) => ({
    text: `only ${ok} ${f}; at least ${least} are needed`,
  }));
  const result = tooFew.length === 0 ? 'passed' : isLenient ? 'skipped' : 'failed';
  const name = `${enough.name}: enough happened`;
  return { name, result, text, findings: result === 'failed' ? findings : [] };
}

/**
 * The factor for long runs, which need more calls: half as many as if each minute had to have
 * enough.
 */
function growthOf(events: readonly HistoryEvent[]): number {
  const [first, last] = [events[0], events.at(-1)];
  if (first === undefined || last === undefined) return 1;
  return Math.max(1, (last.time - first.time) / US_PER_MINUTE / 2);
}

function okCounts(events: readonly HistoryEvent[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const { f, type } of events) {
    if (type === 'ok') counts.set(f, (counts.get(f) ?? 0) + 1);
  }
  return counts;
}

/** The first call in the text of a finding is the one whose response does not fit. */
function findingOf(text: string, events: readonly HistoryEvent[]): Finding {
  const named = /process ([0-9]+): .* \(events ([0-9]+) to /.exec(text);
  const event = named === null ? undefined : events[Number(named[2]) - 1];
  return event === undefined ? { text } : { text, atUs: event.time, process: event.process };
}
