/** Both formats of a stored state, for tests of what must read each. */
import type { Database } from '../../src/storage/database/database.ts';
import type { Engine } from '../../src/storage/engine/engine.ts';
import { readManifest } from '../../src/storage/engine/manifest.ts';
import { discardEngine } from '../../src/storage/engine/open-engine.ts';
import { legacyRecordsOf, writesOf } from '../harness/memory-storage/legacy-writer.ts';
import { finished, write } from './calls.ts';

export const KINDS = ['the engine', 'the old state'] as const;
export type Kind = (typeof KINDS)[number];

/** Replaces a flushed engine by a legacy store with the same content. */
export async function makeLegacy(database: Database, engine: Engine): Promise<void> {
  const records = await finished(database, legacyRecordsOf(engine, { longBytes: 1024 }));
  await new Promise((resolve) => discardEngine(database, resolve));
  await write(database, writesOf(records));
}

export function engineStatus(database: Database): 'none' | 'importing' | 'complete' {
  const manifest = readManifest(database);
  if (manifest === undefined) return 'none';
  return manifest.progress === undefined ? 'complete' : 'importing';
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
