/** Parses and enforces read consistency: `?consistency=`, `Min-Revision` and `Max-Staleness`. */
import { timedRead } from '../../api/admission/request-queues.ts';
import type { LeaderClock } from '../../replica/reads/leader-clock.ts';
import type { Granted, NotDoneReason, ReadOptions } from '../../replica/outcomes.ts';
import type { HttpExchange } from '../exchange.ts';
import { notDone } from '../response/outcome.ts';
import { Problem } from '../problem.ts';
import { parseDuration, parseWhole } from './numbers-and-durations.ts';
import { invalid, type Query, type READ_PARAMETERS } from './query.ts';
import { quoteBytes, wrongHeader } from './quoting.ts';
import { prefersLeader } from './prefer-header.ts';
import type { StoreReader } from '../../storage/state/state.ts';

export interface ConsistencyOptions extends ReadOptions {
  /** The read is refused if the replica's data is staler than this. */
  readonly maxStalenessMs: number;
}

const CONSISTENCIES: ReadonlyMap<string, ReadOptions['consistency']> = new Map([
  ['linearizable', 'linearizable'],
  ['lease', 'lease'],
  ['local', 'local'],
]);

/** Parses a read's consistency options. `keys` lists the keys that the route is going to read. */
export function parseReadOptions(
  exchange: HttpExchange,
  query: Query<keyof typeof READ_PARAMETERS>,
  keys?: ReadOptions['keys'],
  byDefault = exchange.context.defaultConsistency,
): ConsistencyOptions {
  const name = query.text('consistency');
  const consistency = name === undefined ? byDefault : CONSISTENCIES.get(name);
  if (consistency === undefined) {
    const rule = 'must be linearizable, lease or local';
    throw invalid('consistency', `${rule}, not ${quoteBytes(name ?? '')}`);
  }
  const deadlineMs = query.deadlineMs();
  const maxStalenessMs = parseMaxStaleness(exchange.headers.maxStaleness);
  const header = exchange.headers.minRevision;
  const requiresLeader = prefersLeader(exchange);
  const options = { consistency, keys, deadlineMs, maxStalenessMs, requiresLeader };
  if (header === undefined) return options;
  const minRevision = parseWhole(header);
  if (minRevision === undefined) {
    throw new Problem(
      'invalid_header',
      wrongHeader('Min-Revision', 'a revision such as 17', header),
    );
  }
  return { ...options, minRevision };
}

/** Parses `Max-Staleness` into ms. Returns infinity if the header is absent. */
function parseMaxStaleness(header: string | undefined): number {
  if (header === undefined) return Number.POSITIVE_INFINITY;
  const ms = parseDuration(header);
  if (ms !== undefined) return ms;
  throw new Problem(
    'invalid_header',
    wrongHeader('Max-Staleness', 'a duration such as 500ms or 2s', header),
  );
}

/** Options for reading at `revision`: a local read waits until this replica has applied it. */
export function optionsAt(
  options: ConsistencyOptions,
  revision: number | undefined,
): ConsistencyOptions {
  if (revision === undefined || options.consistency !== 'local') return options;
  return { ...options, minRevision: Math.max(revision, options.minRevision ?? 0) };
}

/**
 * Waits until a read can be served with the requested consistency, then calls `granted` while the
 * store is at the granted revision. If the read is refused, sends an error response instead.
 */
export function readWith(
  exchange: HttpExchange,
  options: ConsistencyOptions,
  granted: (grant: Granted) => void,
): void {
  timedRead(exchange, options, (grant) => {
    if (grant.type === 'refused') exchange.refuse(refusedRead(exchange, options, grant.reason));
    else if (grant.stalenessMs > options.maxStalenessMs) exchange.refuse(tooStale(grant));
    else granted(grant);
  });
}

/** A linearizable read, for routes with no consistency option. `serve` may throw a `Problem`. */
export function readLatest(exchange: HttpExchange, serve: (store: StoreReader) => void): void {
  const deadlineMs = exchange.context.limits.requestMs;
  const options = { deadlineMs, maxStalenessMs: Infinity, requiresLeader: prefersLeader(exchange) };
  readWith(exchange, { consistency: 'linearizable', ...options }, ({ store }) => serve(store));
}

/** Like `readLatest`, and also reads the leader's clock, which dates all writes. */
export function readWithLeaderClock(
  exchange: HttpExchange,
  serve: (clock: LeaderClock, store: StoreReader) => void,
): void {
  const { limits, replica } = exchange.context;
  // The first read waits out an election, so that a dead leader is not asked for its clock.
  readLatest(exchange, () => {
    replica.leaderClock(limits.requestMs, (clock) => {
      const { store } = replica;
      if (clock === undefined) exchange.refuse(notDone('noLeader'));
      else if (store === undefined) exchange.refuse(notDone('notReady'));
      else exchange.attempt(() => serve(clock, store));
    });
  });
}

/**
 * The error for a refused read. A timeout while waiting for `Min-Revision` gets its own message,
 * because this cluster may never have had that revision.
 */
function refusedRead(
  { context }: HttpExchange,
  { minRevision = 0 }: ConsistencyOptions,
  reason: NotDoneReason,
): Problem {
  const { revision } = context.replica;
  if (reason !== 'deadline' || minRevision <= revision) return notDone(reason);
  const detail = `this replica did not reach revision ${minRevision} in time: it is at revision ${revision}`;
  return new Problem('deadline', detail);
}

/**
 * Builds the response headers that report a read's actual consistency. A `lease` read falls back to
 * `linearizable` if this replica holds no lease, and is reported as such.
 */
export function consistencyHeaders({
  consistency,
  stalenessMs,
}: Pick<Granted, 'consistency' | 'stalenessMs'>): string[] {
  const headers = ['Synod-Consistency', consistency];
  if (consistency === 'local') {
    const isKnown = Number.isFinite(stalenessMs);
    headers.push('Synod-Staleness', isKnown ? `${Math.ceil(stalenessMs)}ms` : 'unknown');
  }
  return headers;
}

function tooStale({ stalenessMs }: Granted): Problem {
  const age = Number.isFinite(stalenessMs) ? `${Math.ceil(stalenessMs)}ms old` : 'of unknown age';
  const detail = `the data of this replica is ${age}, more than \`Max-Staleness\` allows`;
  return new Problem('too_stale', detail);
}
