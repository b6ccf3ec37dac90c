/** Turns the events of a history into calls, each with its start and its end. */
import type { HistoryEvent } from './history.ts';

/**
 * One call, from its `invoke` event to its end. Events are numbered from 1, or by their lines in
 * the file.
 */
export interface Attempt {
  readonly process: number;
  readonly f: string;
  readonly key: string;
  /** The value in the `invoke` event. */
  readonly value: unknown;
  readonly invoked: number;
  /** The `time` of the `invoke` event. */
  readonly time: number;
  /** The `invoke` event as messages name it: `event 3` or `line 3`. */
  readonly place: string;
  /** `undefined` if the outcome is unknown. */
  readonly ending: Ending | undefined;
}

export interface Ending {
  readonly type: 'ok' | 'fail';
  readonly value: unknown;
  readonly error: string | undefined;
  readonly at: number;
  readonly time: number;
  readonly place: string;
}

/** Sorted by start. Throws if the events do not fit together. */
export function attemptsOf(events: readonly HistoryEvent[]): readonly Attempt[] {
  const attempts: Attempt[] = [];
  /** For each process, the index of its open call in `attempts`. */
  const open = new Map<number, number>();
  let time = Number.NEGATIVE_INFINITY;
  for (const [index, event] of events.entries()) {
    const at = event.line ?? index + 1;
    const place = describeLine(event, at);
    if (!(event.time >= time)) throw new Error(`${place}: the time goes back`);
    time = event.time;
    const position = open.get(event.process);
    if (event.type === 'invoke') {
      if (position !== undefined) throw new Error(`${place}: a call of its process is open`);
      open.set(event.process, attempts.length);
      attempts.push(begun(event, at));
      continue;
    }
    const attempt = position === undefined ? undefined : attempts[position];
    if (position === undefined || attempt === undefined || !isOfCall(event, attempt)) {
      throw new Error(`${place}: no such call of its process is open`);
    }
    open.delete(event.process);
    attempts[position] = ended(attempt, event, at);
  }
  return attempts;
}

function begun(event: HistoryEvent, at: number): Attempt {
  const { process, f, key, value, time } = event;
  return {
    process,
    f,
    key,
    value,
    invoked: at,
    time,
    place: describeLine(event, at),
    ending: undefined,
  };
}

function ended(attempt: Attempt, event: HistoryEvent, at: number): Attempt {
  const { type, value, error, time } = event;
  if (type !== 'ok' && type !== 'fail') return attempt;
  return { ...attempt, ending: { type, value, error, at, time, place: describeLine(event, at) } };
}

function describeLine(event: HistoryEvent, at: number): string {
  return `${event.line === undefined ? 'event' : 'line'} ${at}`;
}

function isOfCall(event: HistoryEvent, attempt: Attempt): boolean {
  return event.f === attempt.f && event.key === attempt.key;
}

export interface Moment<Call> {
  readonly call: Call;
  readonly isEnd: boolean;
  readonly at: number;
}

/** The starts and ends of all calls, sorted by time. A call with an unknown outcome has no end. */
export function momentsOf<Call extends { readonly attempt: Attempt }>(
  calls: readonly Call[],
): readonly Moment<Call>[] {
  const moments: Moment<Call>[] = [];
  for (const call of calls) {
    const { invoked, ending } = call.attempt;
    moments.push({ call, isEnd: false, at: invoked });
    if (ending !== undefined) moments.push({ call, isEnd: true, at: ending.at });
  }
  return moments.toSorted((a, b) => a.at - b.at);
}

/** Groups calls by key. Keys are in the order of their first calls. */
export function byKey(attempts: readonly Attempt[]): ReadonlyMap<string, readonly Attempt[]> {
  const groups = new Map<string, Attempt[]>();
  for (const attempt of attempts) {
    const group = groups.get(attempt.key);
    if (group === undefined) groups.set(attempt.key, [attempt]);
    else group.push(attempt);
  }
  return groups;
}

/** Whether `first` had ended before `second` began. */
export function isBefore(first: Attempt, second: Attempt): boolean {
  return first.ending !== undefined && first.ending.at < second.invoked;
}

/** The call did not take effect and never will. */
export function hasFailed({ ending }: Attempt): boolean {
  return ending?.type === 'fail';
}

/** The store checked its state and refused the call. */
export function isRefusal({ ending }: Attempt): boolean {
  return ending?.type === 'fail' && ending.error === undefined;
}
