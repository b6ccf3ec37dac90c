/** An engine on a database in memory, with promises instead of callbacks. */
import type { Authorship } from '../../../src/kv/authorship.ts';
import type { Item } from '../../../src/kv/item.ts';
import type { Database, Entry } from '../../../src/storage/database/database.ts';
import type { Engine } from '../../../src/storage/engine/engine.ts';
import { type EngineOptions, openEngine } from '../../../src/storage/engine/open-engine.ts';
import type { StateOptions } from '../../../src/storage/state/state-options.ts';
import type { StateView } from '../../../src/storage/state/state-view.ts';
import type { State } from '../../../src/storage/state/state.ts';
import { flush } from '../calls.ts';
import { bytes, IDENTITY } from '../records.ts';

export function called<T>(
  start: (done: (error: Error | undefined, result?: T) => void) => void,
): Promise<T> {
  return new Promise((resolve, reject) => {
    // oxlint-disable-next-line no-unsafe-type-assertion -- a call without an error has its result
    start((error, result) => (error === undefined ? resolve(result as T) : reject(error)));
  });
}

export function open(
  database: Database,
  options: StateOptions & EngineOptions = {},
): Promise<Engine> {
  return called((done) => openEngine(database, IDENTITY, { cacheBytes: 0, ...options }, done));
}

/** One slot, a millisecond after the last, with one revision. `undefined` deletes the key. */
export function write(
  store: State,
  texts: Record<string, string | undefined>,
  authorship?: Authorship,
): void {
  const revision = store.revision + 1;
  const writes = Object.entries(texts).map(([key, text]) => {
    const { createRevision = revision, version = 0 } = store.itemToReplace(key) ?? {};
    const facts = { contentType: 'text/plain', createRevision, revision, version: version + 1 };
    const item: Item | undefined =
      text === undefined ? undefined : { ...facts, value: bytes(text) };
    return { key, item };
  });
  const slot = store.appliedUpTo + 1;
  store.apply({ slot, timeMs: store.timeMs + 1, revisions: [{ revision, writes, authorship }] });
}

/** Flushes until no maintenance is left. */
export async function settle(store: State): Promise<void> {
  await flush(store);
  do await flush(store);
  while (store.hasPendingWork);
}

export function readWhole(
  view: StateView,
  maxBytes: number,
  done: (error: Error | undefined, entries: readonly Entry[]) => void,
  before: readonly Entry[] = [],
): void {
  view.read(before.at(-1)?.[0], maxBytes, (error, { entries, more }) => {
    if (more) return readWhole(view, maxBytes, done, [...before, ...entries]);
    view.close();
    done(error, [...before, ...entries]);
  });
}

export function scrub(store: State, done: (error: Error | undefined) => void): void {
  const pass = store.openScrub();
  const read = (): void => {
    if (pass === undefined) return done(undefined);
    pass.read(200, (error, { isLast }) => (isLast ? done(error) : read()));
  };
  read();
}
