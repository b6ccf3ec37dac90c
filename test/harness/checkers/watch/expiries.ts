/**
 * etcd's API reports the expiry of a key as a delete. This finds the deletes in its streams that
 * are expiries, so that they are checked as such.
 */
import type { Writes } from '../writes.ts';
import { type Change, StoreHistory } from './store-history.ts';
import { isEvent, type Stream, type StreamEvent, type StreamItem } from './stream.ts';

export function withExpiries(streams: readonly Stream[], writes: Writes): readonly Stream[] {
  if (!streams.some(({ isOfEtcd }) => isOfEtcd)) return streams;
  const deletes = new Deletes(streams, writes);
  return streams.map((stream) => {
    const named = (item: StreamItem) => (isUnnamed(stream, item) ? deletes.named(item) : item);
    return { ...stream, items: stream.items.map(named) };
  });
}

class Deletes {
  readonly #writes: Writes;
  /** Has all changes except for the deletes in question. */
  readonly #history: StoreHistory;
  /** For each of those, the earliest start of a stream that has it. */
  readonly #starts = new Map<string, number>();
  readonly #mayExpire: ReadonlySet<string>;
  readonly #mayBeDeleted: ReadonlySet<string>;

  constructor(streams: readonly Stream[], writes: Writes) {
    this.#writes = writes;
    this.#history = new StoreHistory(writes);
    const puts = writes.all.flatMap((write) => [...write.puts]);
    this.#mayExpire = new Set(puts.filter(([, put]) => put.mayExpire).map(([key]) => key));
    this.#mayBeDeleted = new Set([
      ...puts.filter(([, put]) => put.mayBeRevoked).map(([key]) => key),
      ...writes.all.flatMap(({ deletes, outcome }) => (outcome === 'unknown' ? deletes : [])),
    ]);
    for (const stream of streams) this.#tell(stream);
  }

  /** If it may as well be a delete without an answer, its time proves nothing. */
  named(event: StreamEvent): StreamEvent {
    const { key, revision } = event;
    const known = this.#history.at(key, revision);
    if (known !== undefined) return known.type === 'expire' ? { ...event, type: 'expire' } : event;
    if (!this.#mayBeExpiry(event)) return event;
    return { ...event, type: 'expire', atUs: this.#mayBeDeleted.has(key) ? undefined : event.atUs };
  }

  #tell(stream: Stream): void {
    const { attempt: from, start = Number.POSITIVE_INFINITY } = stream;
    for (const event of stream.items.filter(isEvent)) {
      const name = eventIdOf(event);
      if (!stream.isOfEtcd || event.type !== 'delete') this.#history.tell({ ...event, from });
      else this.#starts.set(name, Math.min(start, this.#starts.get(name) ?? start));
    }
  }

  /** If a stream covers the time since the last known put, that put decides. */
  #mayBeExpiry(event: StreamEvent): boolean {
    const { key, revision } = event;
    const before = this.#history.before(key, revision);
    const start = this.#starts.get(eventIdOf(event)) ?? revision;
    if (before?.type !== 'put' || before.revision < start) return this.#mayExpire.has(key);
    return this.#hasLifetime(before);
  }

  #hasLifetime({ key, value = '' }: Change): boolean {
    return this.#writes.putOf(key, value)?.puts.get(key)?.mayExpire === true;
  }
}

function isUnnamed({ isOfEtcd }: Stream, item: StreamItem): item is StreamEvent {
  return isOfEtcd && item.type === 'delete';
}

function eventIdOf({ key, revision }: StreamEvent): string {
  return `${revision} ${key}`;
}
