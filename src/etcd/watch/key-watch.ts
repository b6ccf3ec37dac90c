/**
 * A single-key watch that may start before the oldest retained revision, provided that the key has
 * not changed since, so that no event is missed. The key's item alone proves that, so it works
 * where storage/engine/history-gap.ts cannot tell: among many deleted keys.
 */
import { RangeScan, type Walk } from '../../api/range-scan.ts';
import type { WatchOptions } from '../../host/watches/watch-index.ts';
import type { PullDone, Watch, WatchResult } from '../../host/watches/watches.ts';
import type { Item } from '../../kv/item.ts';
import { keyAfter } from '../../kv/key-range.ts';
import type { Key } from '../../kv/key.ts';
import type { PortContext } from '../port-context.ts';

type Start = Pick<WatchOptions, 'after' | 'withBefore'>;

/**
 * Whether a single-key watch can resume after revision `after` from the current item alone, without
 * history. The item may be at `after + 1`, because a Go client resumes at the last header's
 * revision rather than after it.
 */
function needsNoHistory(item: Item | undefined, { after, withBefore }: Start): item is Item {
  return item !== undefined && item.revision <= (withBefore ? after : after + 1);
}

export class KeyWatch implements Watch {
  readonly #port: PortContext;
  readonly #key: Key;
  readonly #options: WatchOptions;
  #source: Watch;
  #isClosed = false;

  constructor(port: PortContext, key: Key, options: WatchOptions) {
    this.#port = port;
    this.#key = key;
    this.#options = options;
    this.#source = this.#open(options.after);
  }

  get upTo(): number {
    return this.#source.upTo;
  }

  pull(done: PullDone): void {
    this.#source.pull((error, result) => {
      if (error === undefined && result.type === 'compacted') this.#bridge(result, done);
      else done(error, result);
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#source.close();
  }

  #open(after: number): Watch {
    return this.#port.replica.watch({ ...this.#options, after });
  }

  /** Advances the watch past pruned history. An explicit compaction still fails it, as in etcd. */
  #bridge(compacted: WatchResult, done: PullDone): void {
    const { api, replica } = this.#port;
    const { store } = replica;
    if (store === undefined) return done(new Error('this replica is not ready'), compacted);
    const { oldestRevision: revision } = store;
    const key = this.#key;
    const after = this.upTo;
    if (after < store.compactedRevision - 1) return done(undefined, compacted);
    let item: Item | undefined;
    const take: Walk['take'] = ({ entries }) => void (item = entries[0]?.item);
    const isAbandoned = (): boolean => this.#isClosed;
    const scan = new RangeScan({ capacity: api.capacity, replica, isAbandoned });
    scan.walk({ start: key, end: keyAfter(key), revision, pageLimit: () => 1, take }, (stop) => {
      if (this.#isClosed) return;
      if (stop?.type === 'unreadable') return done(stop.error, compacted);
      // More history was pruned during the scan, so retry from the new oldest revision.
      if (stop !== undefined) return this.#bridge(compacted, done);
      const start = { after, withBefore: this.#options.withBefore };
      if (!needsNoHistory(item, start)) return done(undefined, compacted);
      this.#source.close();
      this.#source = this.#open(revision);
      if (item.revision <= after) return this.pull(done);
      const change = { revision: item.revision, key, item, before: undefined, isExpired: false };
      done(undefined, { type: 'changes', changes: [change] });
    });
  }
}
