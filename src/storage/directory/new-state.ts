/** Builds the state of a new cluster. The result is always an engine, whatever the source. */
import type { Database } from '../database/database.ts';
import type { Engine } from '../engine/engine.ts';
import { openEngine } from '../engine/open-engine.ts';
import type { StateIdentity, StateMeta } from '../state/state-meta.ts';
import type { PageEntry, State } from '../state/state.ts';

export interface StateSource {
  /** The source's current items in batches, including system records. */
  readonly items: AsyncIterable<readonly PageEntry[]> | Iterable<readonly PageEntry[]>;
  /** The source's meta record. Read only after `items` is exhausted. */
  readonly meta: StateMeta;
}

const FLUSH_BYTES = 8 * 1024 * 1024;

/** Imports the source into a new engine. The caller must do the final flush. */
export async function fillState(
  database: Database,
  identity: StateIdentity,
  source: StateSource,
): Promise<Engine> {
  const engine = await new Promise<Engine>((resolve, reject) => {
    openEngine(database, identity, {}, (error, opened) => {
      if (opened === undefined) reject(error ?? new Error('the state did not open'));
      else resolve(opened);
    });
  });
  engine.progress = 'a new cluster';
  for await (const items of source.items) {
    for (const { item, key } of items) engine.importItem(key, item);
    await flushIfDue(engine);
  }
  continueWith(engine, source.meta);
  return engine;
}

/** Replaces the engine's meta record (slot, revision, ...). Earlier revisions become unreadable. */
export function continueWith(engine: Engine, meta: StateMeta): void {
  engine.endImport({ ...meta, oldestRevision: meta.revision });
}

export async function flushIfDue(state: State): Promise<void> {
  if (state.pendingBytes >= FLUSH_BYTES) await flushState(state);
}

export function flushState(state: State): Promise<void> {
  return new Promise((resolve, reject) => {
    state.flush((error) => (error === undefined ? resolve() : reject(error)));
  });
}
