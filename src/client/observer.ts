/**
 * Observes a leader election by watching the key that holds the winner's value. If that key is not
 * attached to the election lock's lease, it can remain after the winner loses the lock. In that
 * case the lock is polled too, since locks cannot be watched.
 */
import { pause } from './cutoff.ts';
import { SynodError } from './errors.ts';
import type { Item } from './item.ts';
import type { KeySpace } from './key-space.ts';
import type { CallOptions, Requests } from './requests.ts';
import { send } from './routes/call.ts';
import { LOCKS } from './routes/leases.ts';
import { Watch } from './watch.ts';

const POLL_MS = 500;

/**
 * The state of an election key: `attached` to the lock's lease, `detached` if written without that
 * lease during the current holder's term, or `stale` if missing or left by a former holder.
 */
type KeyStatus = 'attached' | 'detached' | 'stale';

export async function* observe(
  requests: Requests,
  space: KeySpace,
  { first, name }: { readonly first: Item | undefined; readonly name: string },
  options: CallOptions,
): AsyncGenerator<Item | undefined, void> {
  const stop = new AbortController();
  const signal = AbortSignal.any([stop.signal, ...(options.signal ? [options.signal] : [])]);
  const call = { signal, timeoutMs: options.timeoutMs ?? Number.POSITIVE_INFINITY };
  const watch = new Watch(requests, { key: name, initial: true, ...call }, space, first);
  const events = watch[Symbol.asyncIterator]();
  const statusOf = (item: Item | undefined) => keyStatus(requests, space.name(name), item, call);
  let isVacant = false;
  try {
    for (let item = first; ;) {
      let status = await statusOf(item);
      if (status !== 'stale') yield item;
      const changed = new AbortController();
      const next = events.next().finally(() => changed.abort());
      next.catch(() => undefined);
      isVacant &&= status === 'stale';
      while (status === 'detached') {
        await pause(POLL_MS, changed.signal);
        if (changed.signal.aborted) break;
        status = await statusOf(item);
      }
      if (status === 'stale' && !isVacant) yield undefined;
      isVacant = status === 'stale';
      const event = await next;
      if (event.done === true) return;
      ({ item } = event.value);
    }
  } catch (error) {
    if (!(error instanceof SynodError && requests.isClosed)) throw error;
  } finally {
    stop.abort();
    await events.return();
  }
}

async function keyStatus(
  requests: Requests,
  lock: string,
  item: Item | undefined,
  call: CallOptions,
): Promise<KeyStatus> {
  if (item === undefined) return 'stale';
  // Version 1 means the key is unchanged since `elect` created it, so skip the lock lookup.
  if (item.lease !== undefined && item.version === 1) return 'attached';
  try {
    const { fence, lease } = await send(requests, LOCKS.get(lock, call));
    if (lease === item.lease) return 'attached';
    // The fencing token equals the revision at which the lock was granted.
    return fence < item.revision ? 'detached' : 'stale';
  } catch (error) {
    if (error instanceof SynodError && error.code === 'lock_free') return 'stale';
    // Without permission to read the lock, assume that the key belongs to the current winner.
    if (error instanceof SynodError && error.code === 'forbidden') return 'attached';
    throw error;
  }
}
