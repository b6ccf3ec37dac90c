/** Looks at the database of a state from outside, without any operation of its disk. */
import type { Slot } from '../../../../src/paxos/command.ts';
import type { Database } from '../../../../src/storage/database/database.ts';
import { caught } from '../../../../src/storage/database/storage-error.ts';
import { type Manifest, readManifest } from '../../../../src/storage/engine/manifest.ts';
import { META_KEY } from '../../../../src/storage/state/state-meta.ts';

type Records = Pick<Database, 'get'>;

/** Undefined if there is no engine, or if its head is damaged. */
export function manifestIn(records: Records): Manifest | undefined {
  const manifest = caught(() => readManifest(records));
  return manifest instanceof Error ? undefined : manifest;
}

/** Undefined unless the engine is complete. */
export function engineIn(records: Records): Manifest | undefined {
  const manifest = manifestIn(records);
  return manifest?.progress === undefined ? manifest : undefined;
}

/** How far a conversion has got, if a legacy store and an engine are both there. */
export function conversionIn(records: Records): 'copying' | 'copied' | undefined {
  const manifest = records.get(META_KEY) === undefined ? undefined : manifestIn(records);
  return manifest && (manifest.progress === undefined ? 'copied' : 'copying');
}

/** The slot of the state; 0 if it is missing or damaged. */
export function appliedIn(records: Records): Slot {
  return engineIn(records)?.meta.appliedUpTo ?? 0;
}
