/** Both kinds of state, for tests that must hold for each. */
import type { Database } from '../../src/storage/database/database.ts';
import { type EngineOptions, openEngine } from '../../src/storage/engine/open-engine.ts';
import { openLegacyStore } from '../../src/storage/legacy-store/open-legacy-store.ts';
import type { StateIdentity } from '../../src/storage/state/state-meta.ts';
import type { StateOptions } from '../../src/storage/state/state-options.ts';
import type { State } from '../../src/storage/state/state.ts';

export const KINDS = ['the engine', 'the old state'] as const;
export type Kind = (typeof KINDS)[number];

export function openKind(
  kind: Kind,
  database: Database,
  identity: StateIdentity,
  options: StateOptions & EngineOptions = {},
): Promise<State> {
  const open = kind === 'the engine' ? openEngine : openLegacyStore;
  return new Promise((resolve, reject) => {
    open(database, identity, options, (error: Error | undefined, state?: State) => {
      if (state === undefined) reject(error ?? new Error('no state'));
      else resolve(state);
    });
  });
}

/** Flips one bit in the engine's files, at the first place that has these bytes. */
export async function flipIn({ files }: Database, text: string): Promise<void> {
  const sizes = await new Promise<ReadonlyMap<string, number>>((resolve) => {
    files.list((_error, found) => resolve(found));
  });
  for (const [name, length] of sizes) {
    const bytes = files.readNow({ name, position: 0, length });
    const at = bytes.indexOf(text);
    if (at < 0) continue;
    const flipped = Buffer.of((bytes[at] ?? 0) ^ 1);
    await new Promise((resolve) => files.write(name, at, [flipped], resolve));
    return;
  }
  throw new Error(`no file has ${text}`);
}
