/** Reads and watches the queue of a lock or an election (queue-keys.ts) for a call that waits. */
import type { Walk } from '../../api/range-scan.ts';
import { auditedName } from '../../monitoring/audited-names.ts';
import type { Watched } from '../../host/watches/watch-index.ts';
import type { WatchResult } from '../../host/watches/watches.ts';
import { keyAfter, rangeOfPrefix } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import type { ReadOptions } from '../../replica/outcomes.ts';
import type { PageEntry } from '../../storage/state/state.ts';
import type { Call } from '../call.ts';
import { Failure, FAILURES, notDone } from '../failures.ts';
import { failureOf, scanOf } from '../kv/reading.ts';
import { isTransient, RETRY_PAUSE_MS } from '../leases/retried-write.ts';
import { mayReadQueue } from './queue-keys.ts';
import { type Position, QueueOrder } from './queue-order.ts';

/** The head of a queue, which holds the lock or the leadership, as of one revision. */
export interface QueueHead {
  readonly revision: number;
  readonly first: PageEntry | undefined;
}

export type Freshness = Pick<ReadOptions, 'consistency' | 'minRevision'>;

interface QueueQuery {
  readonly prefix: Key;
  /** How fresh the view must be; linearizable by default. */
  readonly freshness?: Freshness | undefined;
}

type Done<View> = (view: View | Failure) => void;

const PAGE = { limit: 256, maxBytes: 1024 * 1024 } as const;

/** Reads the queue's order, which is valid only while `done` runs. Not called if the call ends. */
export function readOrder(call: Call<unknown>, query: QueueQuery, done: Done<QueueOrder>): void {
  const right = mayReadQueue(query.prefix);
  call.asksFor(() => [`${auditedName(query.prefix)}*`]);
  if (call.isOver) return;
  if (!call.caller.has(right)) return call.withRight(right, () => readOrder(call, query, done));
  const { deadlineMs } = call;
  call.replica.read({ consistency: 'linearizable', deadlineMs, ...query.freshness }, (grant) => {
    if (call.isOver || !call.allows(right)) return;
    if (grant.type === 'refused') done(notDone(grant.reason));
    else orderFrom(call, { prefix: query.prefix, revision: grant.revision }, done);
  });
}

interface Moment {
  readonly prefix: Key;
  readonly revision: number;
}

/** Brings the order that this replica's calls share to `revision` or later. */
function orderFrom(call: Call<unknown>, moment: Moment, done: Done<QueueOrder>): void {
  const { prefix, revision } = moment;
  const { store } = call.replica;
  if (store === undefined) return done(FAILURES.unreadable);
  const { order } = call.port.queueOrders.of(prefix, call);
  if (order?.store !== store || revision > store.revision) return scanOrder(call, moment, done);
  if (order.revision >= revision) return done(order);
  const query = { after: order.revision, range: rangeOfPrefix(prefix), withBefore: false, ...PAGE };
  store.changes(query, (error, page) => {
    if (call.isOver) return;
    if (error !== undefined) return done(FAILURES.unreadable);
    if (page.type === 'compacted') return scanOrder(call, moment, done);
    order.advance(page.changes, page.upTo);
    if (order.revision >= revision) done(order);
    else call.port.api.capacity.turns.later(() => orderFrom(call, moment, done));
  });
}

function scanOrder(
  call: Call<unknown>,
  { prefix, revision }: Moment,
  done: Done<QueueOrder>,
): void {
  const { store } = call.replica;
  if (store === undefined) return done(FAILURES.unreadable);
  const positions: Position[] = [];
  const take: Walk['take'] = ({ entries, next }) => {
    for (const { item, key } of entries)
      positions.push({ key, createRevision: item.createRevision });
    return next;
  };
  scanOf(call).walk({ ...rangeOfPrefix(prefix), revision, take }, (stop) => {
    if (call.isOver) return;
    if (stop !== undefined) return done(failureOf(stop));
    const order = new QueueOrder(store, revision, positions);
    call.port.queueOrders.of(prefix, call).order = order;
    done(order);
  });
}

/** Like `readOrder`, for the item at the head of the queue. */
export function readHead(call: Call<unknown>, query: QueueQuery, done: Done<QueueHead>): void {
  readOrder(call, query, (order) => {
    if (order instanceof Failure) return done(order);
    const { first: key, revision } = order;
    if (key === undefined) return done({ revision, first: undefined });
    let first: PageEntry | undefined;
    const take: Walk['take'] = ({ entries }) => void ([first] = entries);
    scanOf(call).walk({ start: key, end: keyAfter(key), revision, take }, (stop) => {
      if (!call.isOver) done(stop === undefined ? { revision, first } : failureOf(stop));
    });
  });
}

/**
 * Calls `read`, and retries transient failures such as no leader. Others fail the call. Retries are
 * linearizable, because leases may have expired during the outage.
 */
export function whenReady<View>(
  read: (call: Call<unknown>, query: QueueQuery, done: Done<View>) => void,
  call: Call<unknown>,
  query: QueueQuery,
  done: (view: View) => void,
): void {
  const retry = (): void => whenReady(read, call, { prefix: query.prefix }, done);
  read(call, query, (view) => {
    if (!(view instanceof Failure)) done(view);
    else if (!isTransient(view)) call.fail(view);
    else setTimeout(retry, RETRY_PAUSE_MS);
  });
}

/** Calls `done` once, when any watched key or prefix changes, unless the call ends first. */
export function awaitChange(
  call: Call<unknown>,
  { after, watched }: { readonly after: number; readonly watched: readonly Watched[] },
  done: (result: WatchResult, upTo: number) => void,
): void {
  const watches = watched.map((one) =>
    call.replica.watch({ watched: one, after, withBefore: false }),
  );
  const close = (): void => {
    for (const watch of watches) watch.close();
  };
  const forget = call.onEnd(close);
  for (const watch of watches) {
    watch.pull((error, result) => {
      const { upTo } = watch;
      close();
      forget();
      if (error !== undefined) call.fail(FAILURES.unreadable);
      else done(result, upTo);
    });
  }
}
