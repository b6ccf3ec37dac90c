/**
 * What happens on disk to a state that is found damaged. It may be the last copy in the cluster, so it
 * is renamed to `damaged-state` and kept until this replica has a whole state again. An empty state
 * takes its place; the replica then fetches a new copy from a peer.
 */
import { readdirSync, renameSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { syncDirectory } from '../directory/durable-file.ts';
import {
  type LevelDatabase,
  type LevelOptions,
  openLevelDatabase,
} from '../database/level-database.ts';

const NAME = /^damaged-state(?:-[1-9]\d*)?$/;
/** A damaged state is renamed to this before deletion, so a half-deleted one is never kept. */
export const DISCARDED_STATE = 'let-go';

export function isDamagedState(name: string): boolean {
  return NAME.test(name);
}

/** Whether a damaged state is kept, which means that there has been no whole one since. */
export function hasDamagedState(root: string): boolean {
  return readdirSync(root).some(isDamagedState);
}

/**
 * Moves the state in `root/name` aside and returns the empty one that takes its place; all of this is
 * durable then. If an earlier damaged state is kept already, this one holds less than that, and is
 * deleted instead.
 */
export async function setStateAside(
  root: string,
  name: string,
  options: LevelOptions,
): Promise<LevelDatabase> {
  const path = join(root, name);
  if (hasDamagedState(root)) await rm(path, { recursive: true, force: true });
  else renameSync(path, join(root, `damaged-${name}`));
  const state = await openLevelDatabase(path, options);
  syncDirectory(root);
  return state;
}

/** Renames the damaged state, if one is kept, and returns the path at which to delete it. */
export function discardDamagedState(root: string): string | undefined {
  const name = readdirSync(root).find(isDamagedState);
  if (name === undefined) return undefined;
  const path = join(root, DISCARDED_STATE);
  renameSync(join(root, name), path);
  return path;
}
