/** Reads what the list of locks shows about one lock: its lease, its holder and its waiters. */
import { isUtf8 } from 'node:buffer';
import { timedLease } from '../../kv/leases/lease-draft.ts';
import { mayReadKey } from '../../kv/access/rules.ts';
import type { Item } from '../../kv/item.ts';
import { keyAfter } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import {
  decodeWaiter,
  type Lease,
  leaseKey,
  type Lock,
  waitersRange,
} from '../../kv/leases/lease-records.ts';
import type { HttpExchange } from '../exchange.ts';
import { type RangeRead, readRange } from '../lists/range-reads.ts';
import { notDone } from '../response/outcome.ts';
import { HOLDER_BYTES } from './schemas.ts';

interface LockRead extends Pick<RangeRead, 'deadline' | 'revision'> {
  readonly name: Key;
  readonly lock: Lock;
}

interface LockDetails {
  readonly lease: Lease;
  readonly holder: string | undefined;
  readonly waiters: number;
}

/** `done` gets `undefined` if the lock has no lease. It is not called if the request is refused. */
export function readDetails(
  exchange: HttpExchange,
  read: LockRead,
  done: (details?: LockDetails) => void,
): void {
  readItem(exchange, read, leaseKey(read.lock.lease), (record) => {
    if (record === undefined) return done();
    const { store } = exchange.context.replica;
    if (store === undefined) return exchange.refuse(notDone('notReady'));
    const lease = timedLease(store, read.lock.lease, record.value);
    const { rules } = exchange.caller;
    const finish = (holder?: string): void =>
      countWaiters(exchange, read, (waiters) => done({ lease, holder, waiters }));
    if (lease.keys === 0 || (rules !== undefined && !mayReadKey(rules, read.name))) return finish();
    readItem(exchange, read, read.name, (item) => finish(item && holderIn(item, read.lock)));
  });
}

/** The winner of an election publishes its value under the lock's name, with the lock's lease. */
function holderIn({ lifetime, value }: Item, { lease }: Lock): string | undefined {
  const isOwn = lifetime?.type === 'lease' && lifetime.lease === lease;
  const isShown = isOwn && value.length <= HOLDER_BYTES && isUtf8(value);
  return isShown ? Buffer.from(value).toString() : undefined;
}

/** The record of a wait that has timed out stays until the queue next changes, so it is skipped. */
function countWaiters(
  exchange: HttpExchange,
  { deadline, name, revision }: LockRead,
  done: (waiters: number) => void,
): void {
  const nowMs = exchange.context.replica.clusterTimeMs();
  const { end, start } = waitersRange(name);
  let waiters = 0;
  readRange(exchange, {
    start,
    end,
    revision,
    deadline,
    take: ({ entries, next }) => {
      waiters += entries.filter(({ item }) => decodeWaiter(item.value).untilMs > nowMs).length;
      return next;
    },
    done: () => done(waiters),
  });
}

function readItem(
  exchange: HttpExchange,
  { deadline, revision }: LockRead,
  key: Key,
  done: (item: Item | undefined) => void,
): void {
  let item: Item | undefined;
  readRange(exchange, {
    start: key,
    end: keyAfter(key),
    revision,
    deadline,
    pageLimit: () => 1,
    take: ({ entries }) => void (item = entries[0]?.item),
    done: () => done(item),
  });
}
