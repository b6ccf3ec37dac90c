/** Reads a surviving replica's state. If it is damaged, reports only its last applied slot. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '../runtime/errors.ts';
import type { Slot } from '../paxos/command.ts';
import type { Membership } from '../paxos/membership.ts';
import { repairLevelDatabase } from '../storage/database/closed-database.ts';
import { type LevelDatabase, openLevelDatabase } from '../storage/database/level-database.ts';
import { removeDamage } from '../storage/database/damage-check/damaged-tables.ts';
import type { Database, Entry, WriteDone } from '../storage/database/database.ts';
import { caught, StorageError } from '../storage/database/storage-error.ts';
import type { StateSource } from '../storage/directory/new-state.ts';
import { type Manifest, readManifest } from '../storage/engine/manifest.ts';
import { openEngine } from '../storage/engine/open-engine.ts';
import { errorOf, run } from '../storage/engine/task.ts';
import { assertEmpty, holdsLegacyStore } from '../upgrade/conversion.ts';
import { itemRecords } from '../upgrade/legacy-store/current-items.ts';
import { ItemStream } from './item-stream.ts';
import {
  checkOwner,
  EMPTY_META,
  META_KEY,
  parseMeta,
  type StateIdentity,
  type StateMeta,
} from '../storage/state/state-meta.ts';
import type { StatePart, StateView } from '../storage/state/state-view.ts';
import type { Engine } from '../storage/engine/engine.ts';
import { scrubWhole } from '../storage/state/whole-scrub.ts';

export interface WholeState {
  readonly identity: StateIdentity;
  readonly meta: StateMeta;
  readonly items: () => StateSource['items'];
}

const PART_BYTES = 1024 * 1024;

/** A state database's metadata. It has its own checksum, so it is reliable despite other damage. */
export interface StateSummary {
  readonly identity: StateIdentity;
  readonly appliedUpTo: Slot;
  /** Slot of the last snapshot installed from a peer. The log may lack slots up to this one. */
  readonly base: Slot;
  readonly membership: Membership | undefined;
  readonly lineage: StateMeta['lineage'];
}

/**
 * Opens a database copy, repairing it if necessary. Data lost in the repair is detected later: each
 * record has a checksum, and the state checksum or the log's checksum chain covers them all.
 */
export async function openCopy(
  path: string,
  problems: string[],
): Promise<LevelDatabase | undefined> {
  // Without CURRENT, LevelDB would start a new database and delete the tables.
  const isNew = !existsSync(join(path, 'CURRENT')) && readdirSync(path).length > 0;
  try {
    if (!isNew) return await openLevelDatabase(path);
    problems.push('one of its databases does not have a CURRENT file');
  } catch (error) {
    problems.push(`one of its databases is damaged: ${causeOf(error)}`);
  }
  try {
    const leftOut = await removeDamage(path);
    problems.push(...leftOut.map((text) => `removed to repair it: ${text}`));
    await repairLevelDatabase(path);
    return await openLevelDatabase(path);
  } catch (error) {
    problems.push(`it cannot be repaired: ${causeOf(error)}`);
    return undefined;
  }
}

/** Summarizes the state's meta record. Returns `undefined` if it is missing or unreadable. */
export function readStateSummary(database: Database): StateSummary | undefined {
  const stored = storedMeta(database);
  if (stored === undefined) return undefined;
  const { appliedUpTo, base, lineage, membership } = stored.meta;
  return { identity: stored.identity, appliedUpTo, base, lineage, membership };
}

/** Reads a state's metadata in either storage format; `undefined` if missing or unreadable. */
export function storedMeta(database: Database): Pick<WholeState, 'identity' | 'meta'> | undefined {
  const found = caught(() => {
    const manifest = completeManifest(database);
    const stored = manifest === undefined ? database.get(META_KEY) : undefined;
    return stored === undefined ? manifest : parseMeta(stored);
  });
  return found instanceof StorageError ? undefined : found;
}

/**
 * The storage engine's manifest, unless it is missing, unreadable or from an unfinished import. It
 * takes precedence over leftover records of the legacy store.
 */
export function completeManifest(database: Database): Manifest | undefined {
  const manifest = caught(() => readManifest(database));
  return manifest instanceof StorageError || manifest?.progress !== undefined
    ? undefined
    : manifest;
}

/**
 * Verifies a whole state. If it passes, it can be trusted regardless of the database's origin. An
 * empty database counts as an intact state at slot 0.
 */
export async function checkSurvivingState(
  database: Database,
  identity: StateIdentity,
  problems: string[],
): Promise<WholeState | undefined> {
  try {
    return await wholeState(database, identity);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    problems.push(`its state fails its check: ${error.message}`);
    return undefined;
  }
}

async function wholeState(database: Database, identity: StateIdentity): Promise<WholeState> {
  const stored = storedMeta(database);
  if (stored !== undefined && holdsLegacyStore(database)) {
    checkOwner(identity, stored.identity);
    const read = () => new ItemStream('state', stored.meta.appliedUpTo, itemRecords(database));
    const trial = read();
    while ((await trial.items.next()).done !== true);
    return { identity, meta: trial.meta, items: () => read().items };
  }
  if (stored === undefined)
    await ended((done) =>
      run(database, assertEmpty(database), (outcome) => done(errorOf(outcome))),
    );
  const engine = await engineOf(database, identity);
  if (stored !== undefined) await ended((done) => scrubWhole(engine, done));
  // Reopen the state lazily, so that only the one selected for recovery keeps its index in memory.
  const meta = stored === undefined ? EMPTY_META : engine.meta;
  return { identity, meta, items: () => itemsOf(database, identity) };
}

function ended(start: (done: WriteDone) => void): Promise<void> {
  return new Promise((resolve, reject) => start((error) => (error ? reject(error) : resolve())));
}

function engineOf(database: Database, identity: StateIdentity): Promise<Engine> {
  return new Promise((resolve, reject) => {
    openEngine(database, identity, { cacheBytes: 0 }, (error, opened) => {
      if (opened === undefined) reject(error ?? new Error('the state did not open'));
      else resolve(opened);
    });
  });
}

async function* itemsOf(database: Database, identity: StateIdentity): ItemStream['items'] {
  const state = await engineOf(database, identity);
  const view = state.openView(undefined, 'items');
  if (view === undefined) return;
  try {
    yield* new ItemStream('state', view.slot, partsOf(view)).items;
  } finally {
    view.close();
  }
}

async function* partsOf(view: StateView): AsyncGenerator<readonly Entry[], void, undefined> {
  let after: Uint8Array | undefined;
  for (let more = true; more;) {
    const part = await new Promise<StatePart>((resolve, reject) => {
      view.read(after, PART_BYTES, (error, read) => {
        if (error === undefined) resolve(read);
        else reject(error);
      });
    });
    yield part.entries;
    after = part.entries.at(-1)?.[0];
    ({ more } = part);
  }
}

function causeOf(error: unknown): string {
  const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error;
  return messageOf(cause);
}
