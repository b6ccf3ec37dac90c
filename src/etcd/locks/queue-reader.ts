/** Reads and watches the queue of a lock or an election (queue-keys.ts) for a call that waits. */
import type { Walk } from '../../api/range-scan.ts';
import { auditedName } from '../../monitoring/audited-names.ts';
import type { Watched } from '../../host/watches/watch-index.ts';
import type { WatchResult } from '../../host/watches/watches.ts';
import { rangeOfPrefix } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import type { ReadOptions } from '../../replica/outcomes.ts';
import type { PageEntry } from '../../storage/state/state.ts';
import type { Call } from '../call.ts';
import { type Failure, FAILURES, notDone } from '../failures.ts';
import { failureOf, scanOf } from '../kv/reading.ts';
import { isTransient, RETRY_PAUSE_MS } from '../leases/retried-write.ts';
import { mayReadQueue } from './queue-keys.ts';

/** The wait queue of a lock or an election, as of one revision. */
export interface QueueView {
  readonly revision: number;
  /** The head of the queue, which holds the lock or the leadership. */
  readonly first: PageEntry | undefined;
  /** The waiting client's entry in the queue, unless its key has been deleted or recreated. */
  readonly own: PageEntry | undefined;
  /** The key of the waiting client's immediate predecessor in the queue. */
  readonly ahead: Key | undefined;
}

export interface Position {
  readonly key: Key;
  readonly createRevision: number;
}

export type Freshness = Pick<ReadOptions, 'consistency' | 'minRevision'>;

interface QueueQuery {
  readonly prefix: Key;
  readonly position?: Position;
  /** How fresh the view must be; linearizable by default. */
  readonly freshness?: Freshness | undefined;
}

/** Reads the queue. `done` is not called if the call has ended. */
export function readQueue(
  call: Call<unknown>,
  query: QueueQuery,
  done: (view: QueueView | Failure) => void,
): void {
  const right = mayReadQueue(query.prefix);
  call.asksFor(() => [`${auditedName(query.prefix)}*`]);
  if (call.isOver) return;
  if (!call.caller.has(right)) return call.withRight(right, () => readQueue(call, query, done));
  const { deadlineMs } = call;
  call.replica.read({ consistency: 'linearizable', deadlineMs, ...query.freshness }, (grant) => {
    if (call.isOver || !call.allows(right)) return;
    if (grant.type === 'refused') done(notDone(grant.reason));
    else viewAt(call, { ...query, revision: grant.revision }, done);
  });
}

function viewAt(
  call: Call<unknown>,
  { position, prefix, revision }: QueueQuery & { readonly revision: number },
  done: (view: QueueView | Failure) => void,
): void {
  let first: PageEntry | undefined;
  let own: PageEntry | undefined;
  let ahead: Position | undefined;
  const visit = (entry: PageEntry): void => {
    const { key } = entry;
    const { createRevision } = entry.item;
    if (first === undefined || createRevision < first.item.createRevision) first = entry;
    if (position === undefined) return;
    if (key === position.key && createRevision === position.createRevision) own = entry;
    const isAhead = createRevision < position.createRevision;
    if (isAhead && createRevision > (ahead?.createRevision ?? 0)) ahead = { key, createRevision };
  };
  const take: Walk['take'] = ({ entries, next }) => {
    for (const entry of entries) visit(entry);
    return next;
  };
  scanOf(call).walk({ ...rangeOfPrefix(prefix), revision, take }, (stop) => {
    if (call.isOver) return;
    done(stop === undefined ? { revision, first, own, ahead: ahead?.key } : failureOf(stop));
  });
}

/**
 * Like `readQueue`, but retries transient failures such as no leader. Others fail the call. Retries
 * are linearizable, because leases may have expired during the outage.
 */
export function readQueueWhenReady(
  call: Call<unknown>,
  query: QueueQuery,
  done: (view: QueueView) => void,
): void {
  const retry = (): void => readQueueWhenReady(call, { ...query, freshness: undefined }, done);
  readQueue(call, query, (view) => {
    if ('revision' in view) done(view);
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
