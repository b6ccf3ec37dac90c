/** Builds a new cluster's state in the current storage engine, whatever the source's format. */
import type { Item } from '../../kv/item.ts';
import type { Key } from '../../kv/key.ts';
import { systemItem } from '../../kv/system-records.ts';
import type { Database } from '../database/database.ts';
import type { Engine } from '../engine/engine.ts';
import { openEngine } from '../engine/open-engine.ts';
import type { StateIdentity, StateMeta } from '../state/state-meta.ts';
import type { StateOptions } from '../state/state-options.ts';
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
  options: StateOptions = {},
): Promise<Engine> {
  const engine = await new Promise<Engine>((resolve, reject) => {
    openEngine(database, identity, options, (error, opened) => {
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

/** Replaces a system record and the meta record, outside of any revision. */
export function replaceItem(
  engine: Engine,
  meta: StateMeta,
  key: Key,
  change: (before: Uint8Array | undefined) => Uint8Array,
): void {
  const before = engine.item(key);
  replaceItems(engine, meta, [[key, systemItem(before, change(before?.value), meta.revision)]]);
}

/** Like `replaceItem`, for any items. `undefined` removes one. */
export function replaceItems(
  engine: Engine,
  meta: StateMeta,
  items: Iterable<readonly [Key, Item | undefined]>,
): void {
  const { waiting } = meta;
  const writes = new Map(waiting?.writes);
  for (const [key, item] of items) {
    if (item === undefined) engine.dropItem(key);
    else engine.importItem(key, item);
    // Drop any deferred write of this key, which would overwrite it at the next revision.
    writes.delete(key);
  }
  continueWith(engine, waiting === undefined ? meta : { ...meta, waiting: { ...waiting, writes } });
}

export async function flushIfDue(state: State): Promise<void> {
  if (state.pendingBytes >= FLUSH_BYTES) await flushState(state);
}

export function flushState(state: State): Promise<void> {
  return new Promise((resolve, reject) => {
    state.flush((error) => (error === undefined ? resolve() : reject(error)));
  });
}
