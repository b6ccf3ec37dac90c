/** What happened in the cluster: as this replica tells it, and as the web UI saw it by itself. */
import { isObject } from '../../client/json.ts';
import type { TimedChange } from './observations.ts';

export interface ReplicaEvent {
  readonly atMs: number;
  readonly type: string;
  /** The fields of the event, as the API names them. */
  readonly facts: Readonly<Record<string, unknown>>;
}

export type Happening =
  | { readonly source: 'ui'; readonly atMs: number; readonly change: TimedChange }
  | { readonly source: 'replica'; readonly atMs: number; readonly event: ReplicaEvent };

/** The newest first, without changes of the leader that the replica told too. */
export function happeningsOf(
  changes: readonly TimedChange[],
  events: readonly ReplicaEvent[],
): readonly Happening[] {
  const elections = events.filter(({ type }) => type === 'leader');
  const told = new Set(elections.map(({ facts }) => factOf(facts, 'ballot')));
  const news = changes.filter((change) => {
    return change.type !== 'leads' || !told.has(`${change.round}.${change.replica}`);
  });
  return [
    ...news.map((change) => ({ source: 'ui', atMs: change.atMs, change }) as const),
    ...events.map((event) => ({ source: 'replica', atMs: event.atMs, event }) as const),
  ].toSorted((a, b) => b.atMs - a.atMs);
}

/** A field of an event as text: a ballot as `4.1`, its round and its leader. Empty if it is missing. */
export function factOf(facts: ReplicaEvent['facts'], name: string): string {
  const fact = facts[name];
  if (isObject(fact)) return `${factOf(fact, 'round')}.${factOf(fact, 'leader')}`;
  return typeof fact === 'string' || typeof fact === 'number' ? String(fact) : '';
}
