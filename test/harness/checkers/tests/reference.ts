/**
 * A slow checker, written directly from the definition. It has no optimizations, does not split by
 * key, and shares no code with the checker that it tests.
 */
import type { HistoryEvent } from '../history.ts';
import type { CallResult, Contents, CallRequest, Workload } from './workloads.ts';

export interface PlainCall {
  readonly request: CallRequest;
  readonly invoked: number;
  /**
   * `undefined` if the outcome is unknown: it may take effect at any time after its start, or
   * never.
   */
  readonly returned: number | undefined;
  /** The answer if the call took effect; `undefined` if any answer is possible. */
  readonly answer: CallResult | undefined;
}

/** Events are numbered from 1. */
export function plainCalls(events: readonly HistoryEvent[]): PlainCall[] {
  const calls: PlainCall[] = [];
  const open = new Map<number, number>();
  for (const [index, { process, type, f, key, value }] of events.entries()) {
    if (type === 'invoke') {
      open.set(process, calls.length);
      const request = { f, key, value };
      calls.push({ request, invoked: index + 1, returned: undefined, answer: undefined });
      continue;
    }
    const at = open.get(process) ?? -1;
    const call = calls[at];
    if (call === undefined || type === 'info') continue;
    calls[at] = { ...call, returned: index + 1, answer: { type, value } };
  }
  return calls;
}

/** All states in which a valid order can end. Empty if there is no valid order. */
export function endsOf(
  calls: readonly PlainCall[],
  starts: readonly Contents[],
  workload: Workload,
): Map<string, Contents> {
  const ends = new Map<string, Contents>();
  for (const start of starts) collect(calls, start, { workload, ends, been: new Set() });
  return ends;
}

export function hasOrder(calls: readonly PlainCall[], workload: Workload): boolean {
  return endsOf(calls, [new Map()], workload).size > 0;
}

interface Walk {
  readonly workload: Workload;
  readonly ends: Map<string, Contents>;
  readonly been: Set<string>;
}

function collect(calls: readonly PlainCall[], contents: Contents, walk: Walk): void {
  const name = `${contentsKey(contents)} ${calls.map((call) => call.invoked).join()}`;
  if (walk.been.has(name)) return;
  walk.been.add(name);
  const known = calls.filter((call) => call.returned !== undefined);
  if (known.length === 0) walk.ends.set(contentsKey(contents), contents);
  const firstEnd = Math.min(...known.map((call) => call.returned ?? Infinity));
  for (const call of calls) {
    if (call.invoked > firstEnd) continue;
    const after = new Map(contents);
    const answer = walk.workload.apply(after, call.request);
    if (call.answer !== undefined && JSON.stringify(call.answer) !== JSON.stringify(answer))
      continue;
    const others = calls.filter((other) => other !== call);
    collect(others, after, walk);
  }
}

export function contentsKey(contents: Contents): string {
  const entries = [...contents].filter(([, value]) => value !== null && value !== '');
  return JSON.stringify(entries.toSorted(([a], [b]) => (a < b ? -1 : 1)));
}
