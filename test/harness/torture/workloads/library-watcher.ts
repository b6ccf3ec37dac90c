/**
 * A watcher that uses the client library. Its streams are recorded as if they were single ones, so
 * that the checker sees whether the library continues exactly where it was.
 */
import {
  Aborted,
  HistoryGone,
  type Item,
  type WatchEvent as LibraryEvent,
} from '../../../../src/client/client.ts';
import type { LibraryClient } from '../library-client.ts';
import type { Stay, WatchResult } from './watch-position.ts';
import type { WatchEvent } from './watch-stream.ts';
import type { WatcherOptions } from './watcher.ts';
import type { Worker } from './worker.ts';

export class LibraryWatcher {
  readonly options: WatcherOptions;
  readonly #worker: Worker;
  readonly #library: LibraryClient;
  #place = 0;

  constructor(worker: Worker, library: LibraryClient, options: WatcherOptions) {
    this.#worker = worker;
    this.#library = library;
    this.options = options;
  }

  /** It always has a place. */
  beginAt(): void {}

  async run(longestMs: number): Promise<void> {
    const { context } = this.#worker;
    while (!context.isOver()) {
      const until = context.pause(context.random.next() * longestMs);
      const { ended } = await this.follow({ until, isEnough: () => false });
      if (ended === 'reset') await this.#worker.pause();
    }
  }

  async follow({ isEnough, until }: Stay): Promise<WatchResult> {
    const { name, watched } = this.options;
    const ending = new AbortController();
    void until.then(() => ending.abort());
    const call = { ...watched, since: this.#place, prev: true, lines: true } as const;
    const end = this.#worker.begin({ f: 'watch', key: name, value: call }, this.#library);
    const { since, ...asked } = { ...watched, since: this.#place, prev: true };
    const watch = this.#library.store.watch({ ...asked, since, signal: ending.signal });
    const events: WatchEvent[] = [];
    let ended: WatchResult['ended'] = 'end';
    try {
      for await (const event of watch) {
        const seen = this.#recorded(event);
        events.push(seen);
        if (isEnough(seen)) break;
      }
    } catch (error) {
      if (error instanceof HistoryGone) {
        ended = 'reset';
        events.push({ event: 'reset', oldestRevision: error.oldestRevision ?? 0 });
        this.#place = error.oldestRevision ?? this.#place;
      } else if (!(error instanceof Aborted)) throw error;
    }
    if (ended === 'end') this.#endAt(watch.revision ?? this.#place, events);
    const result = { events, ended };
    end({ type: 'ok', value: result });
    return result;
  }

  /** The library says that everything up to `revision` has arrived, as a bookmark does. */
  #endAt(revision: number, events: WatchEvent[]): void {
    const last = events.at(-1);
    const isWhole = last === undefined || !('revision' in last) || last.revision <= revision;
    if (isWhole) events.push({ event: 'bookmark', revision });
    this.#place = revision;
  }

  #recorded({ item, key, prev, revision, type }: LibraryEvent): WatchEvent {
    const common = { key, revision, prev: prev === undefined ? null : contentOf(prev) };
    if (item !== undefined) {
      const { createRevision } = item;
      return { event: 'put', ...common, ...contentOf(item), createRevision };
    }
    if (type !== 'expire') return { event: 'delete', ...common };
    return { event: 'expire', ...common, time: this.#worker.context.recorder.nowUs() };
  }
}

function contentOf({ revision, text, version }: Item) {
  return { value: text, revision, version };
}
