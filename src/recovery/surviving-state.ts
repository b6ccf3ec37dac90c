/** The state of a surviving directory. It is either intact, or only shows how far it once was. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '../config/unknown-values.ts';
import type { Slot } from '../paxos/command.ts';
import type { Membership } from '../paxos/membership.ts';
import { repairLevelDatabase } from '../storage/database/closed-database.ts';
import { type LevelDatabase, openLevelDatabase } from '../storage/database/level-database.ts';
import { removeDamage } from '../storage/database/damage-check/damaged-tables.ts';
import {
  EMPTY_META,
  META_KEY,
  parseMeta,
  readMeta,
  type StateIdentity,
  type StateMeta,
} from '../storage/state/state-meta.ts';
import {
  checkStateRecord,
  END_OF_STATE,
  FIRST_OF_STATE,
  isCurrentItem,
} from '../storage/old-state/state-records.ts';
import { DamagedStateError, StorageError } from '../storage/database/storage-error.ts';
import { ContentSum } from '../storage/state/content-sum.ts';
import type { Database, Entry } from '../storage/database/database.ts';
import { scanRange } from '../storage/database/scans.ts';
import { wholeReads } from '../storage/old-state/whole-items.ts';

export interface WholeState {
  readonly database: LevelDatabase;
  readonly identity: StateIdentity;
  readonly meta: StateMeta;
}

/** What a possibly damaged state says about itself. This record has its own checksum. */
export interface StateSummary {
  readonly identity: StateIdentity;
  readonly appliedUpTo: Slot;
  /** The log need not have the slots up to this one. */
  readonly base: Slot;
  readonly membership: Membership | undefined;
}

/**
 * Opens a copy, and repairs it if necessary. Anything missing afterwards is noticed, because each
 * record has a checksum, and a sum or a chain covers all of them.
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

/** `undefined` if there is none, or if it cannot be read. */
export function readStateSummary(database: LevelDatabase): StateSummary | undefined {
  try {
    const stored = database.get(META_KEY);
    if (stored === undefined) return undefined;
    const { identity, meta } = parseMeta(stored);
    const { appliedUpTo, base, membership } = meta;
    return { identity, appliedUpTo, base, membership };
  } catch (error) {
    if (error instanceof StorageError) return undefined;
    throw error;
  }
}

export function checkSurvivingState(
  database: LevelDatabase,
  identity: StateIdentity,
  problems: string[],
): Promise<WholeState | undefined> {
  return new Promise((resolve) => {
    checkState(database, identity, (error, meta) => {
      if (error !== undefined) problems.push(`its state cannot be used: ${error.message}`);
      resolve(meta === undefined ? undefined : { database, identity, meta });
    });
  });
}

function causeOf(error: unknown): string {
  const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error;
  return messageOf(cause);
}

/**
 * Checks whether a state is intact: every record has its correct content, and the sum over all of
 * them shows that none is missing. An intact state can be trusted wherever its database comes from.
 * Reads the whole state. An empty database is an intact state at slot 0.
 */
export function checkState(
  database: Database,
  identity: StateIdentity,
  done: (error: Error | undefined, meta?: StateMeta) => void,
): void {
  const sum = new ContentSum();
  let meta: StateMeta | undefined;
  let records = 0;
  const take = ([key, value]: Entry): boolean => {
    records += 1;
    if (META_KEY.equals(key)) meta = readMeta(identity, value);
    else checkStateRecord([key, value]);
    if (isCurrentItem(key)) sum.add(key, value);
    return true;
  };
  scanRange(wholeReads(database), { gte: FIRST_OF_STATE, lt: END_OF_STATE }, take, (error) => {
    if (error !== undefined) return done(error);
    if (records === 0) return done(undefined, EMPTY_META);
    if (meta?.contentSum === sum.hex) return done(undefined, meta);
    const missing = 'some records are missing or outdated';
    done(new DamagedStateError('the state', missing));
  });
}
