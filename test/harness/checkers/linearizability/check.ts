/**
 * Checks whether a recorded history is linearizable: whether all its calls can be put in one order,
 * each at a moment between its start and its end, so that every answer is correct (Herlihy and
 * Wing, 1990). Parts of a history that have no keys in common can be checked separately, and mostly
 * a part is one key. The history is linearizable if and only if every part is. The searches of all
 * parts take turns, and the check ends when one part is refuted.
 *
 * There are three verdicts. `undecided` means that a limit was reached, so the history has not
 * passed.
 */
import { attemptsOf } from '../attempt.ts';
import type { HistoryEvent } from '../history.ts';
import {
  type Counterexample,
  CounterexampleFinder,
  describeCounterexample,
} from './counterexample.ts';
import { searchInTurns, type TurnsResult } from './interleaved-searches.ts';
import { type Behaviour, type Call, callsOf, type Defined, type Model } from './model.ts';
import { partsOf } from './parts.ts';
import { Search, type SearchLimits } from './search.ts';

/** For one check with all its parts. */
export const DEFAULT_SEARCH_LIMITS: SearchLimits = {
  maxSteps: 50_000_000,
  maxMemoryBytes: 512 * 1024 * 1024,
};

export interface Verdict {
  /** `notLinearizable` if any part is not; otherwise `undecided` if any part is. */
  readonly type: CallsVerdict<unknown, unknown, unknown>['type'];
  /** How much was checked, because an empty history is linearizable too. */
  readonly keys: number;
  readonly knownCalls: number;
  readonly unknownCalls: number;
  /** Number of parts without a verdict when another part was refuted. */
  readonly openParts: number;
  /** One text for the part that is not linearizable, if any, and one for each undecided part. */
  readonly findings: readonly string[];
}

type CallsVerdict<State, Input, Output> =
  | { readonly type: 'linearizable' }
  | {
      readonly type: 'notLinearizable';
      readonly counterexample: Counterexample<State, Input, Output>;
    }
  | { readonly type: 'undecided'; readonly limit: keyof SearchLimits };

interface Part<State extends Defined, Input, Output> {
  readonly name: string;
  readonly calls: readonly Call<Input, Output>[];
  readonly behaviour: Behaviour<State, Input, Output>;
}

/** Throws if the history contradicts its format or contains a call that the model does not know. */
export function checkHistory<State extends Defined, Input, Output>(
  events: readonly HistoryEvent[],
  model: Model<State, Input, Output>,
  limits: SearchLimits = DEFAULT_SEARCH_LIMITS,
): Verdict {
  const groups = partsOf(attemptsOf(events), (attempt) => model.keysOf(attempt));
  const parts = groups.map(({ keys, attempts }) => {
    const calls = callsOf(attempts, model);
    return { name: describeKeys(keys), calls, behaviour: model.behaviourIn(calls) };
  });
  const results = searchParts(parts, limits);
  const unit = events.some((event) => event.line !== undefined) ? 'line' : 'event';
  const counterexamples = parts.flatMap((part, index) => {
    const result = results[index];
    if (result?.type !== 'none') return [];
    const counterexample = new CounterexampleFinder(part.behaviour, limits).find(
      part.calls,
      result,
    );
    return [`${part.name}: ${describeCounterexample(counterexample, model, { ...part, unit })}`];
  });
  const undecided = parts.flatMap((part, index) =>
    describeLimit(part.name, results[index], limits),
  );
  const type =
    counterexamples.length > 0 ? 'notLinearizable' : undecided.length > 0 ? 'undecided' : null;
  const calls = parts.flatMap((part) => part.calls);
  const knownCalls = calls.filter((call) => call.returned !== undefined).length;
  return {
    type: type ?? 'linearizable',
    keys: groups.reduce((sum, { keys }) => sum + keys.length, 0),
    knownCalls,
    unknownCalls: calls.length - knownCalls,
    openParts: results.filter((result) => result.type === 'open').length,
    findings: [...counterexamples, ...undecided],
  };
}

/** Checks calls that belong to one part. They must be sorted by start. */
export function checkCalls<State extends Defined, Input, Output>(
  calls: readonly Call<Input, Output>[],
  model: Model<State, Input, Output>,
  limits: SearchLimits = DEFAULT_SEARCH_LIMITS,
): CallsVerdict<State, Input, Output> {
  const behaviour = model.behaviourIn(calls);
  const [result] = searchParts([{ name: '', calls, behaviour }], limits);
  if (result?.type === 'undecided') return result;
  if (result?.type !== 'none') return { type: 'linearizable' };
  const counterexample = new CounterexampleFinder(behaviour, limits).find(calls, result);
  return { type: 'notLinearizable', counterexample };
}

function searchParts<State extends Defined, Input, Output>(
  parts: readonly Part<State, Input, Output>[],
  limits: SearchLimits,
): readonly TurnsResult<State>[] {
  const begin = parts.map(({ calls, behaviour }) => {
    return () => new Search(behaviour, { calls, starts: [behaviour.initial], all: false });
  });
  return searchInTurns<State>(begin, limits);
}

/** How many keys a finding lists. */
const MAX_NAMED_KEYS = 5;

function describeKeys(keys: readonly string[]): string {
  const named = keys.slice(0, MAX_NAMED_KEYS).map((key) => JSON.stringify(key));
  const others = keys.length - named.length;
  const more = others > 0 ? ` and ${others} more` : '';
  return `${keys.length > 1 ? 'keys' : 'key'} ${named.join(', ')}${more}`;
}

function describeLimit(
  name: string,
  result: TurnsResult<unknown> | undefined,
  limits: SearchLimits,
): readonly string[] {
  if (result?.type !== 'undecided') return [];
  const { limit } = result;
  return [`${name}: undecided, ${limit} (${limits[limit]}) was reached`];
}
