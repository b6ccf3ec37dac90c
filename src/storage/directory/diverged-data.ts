/**
 * The data of a replica whose timeline differs from the cluster's. It may hold acknowledged writes
 * that no other replica has, so only an operator deletes it.
 *
 *   diverged.json   marks the divergence until the log records that a peer's snapshot is needed
 *   diverged/       the state, a copy of the log and the identity: a directory for `synod recover`
 */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type Database, type Entry, MAX_SCAN_ENTRIES } from '../database/database.ts';
import { openLevelDatabase } from '../database/level-database.ts';
import { bytesAfter } from '../database/scans.ts';
import { isDiskFullError, isLogDamage } from '../database/storage-error.ts';
import type { StateDirectories } from '../state/state-directories.ts';
import { type DivergenceMark, divergenceText, parseDivergence } from './directory-files.ts';
import { writeDurableFile } from '../../runtime/durable-file.ts';
import { readFileIfThere } from './optional-file.ts';
import { makeDurableDirectory, syncDirectory } from '../../runtime/durable-directory.ts';
import { copyIdentity } from './incarnation.ts';

const MARKER = 'diverged.json';

export class DivergedData {
  readonly #root: string;
  readonly #folder: string;
  readonly #log: Database;
  readonly #states: StateDirectories;
  #isKept: boolean;

  constructor(root: string, log: Database, states: StateDirectories) {
    this.#root = root;
    this.#folder = join(root, 'diverged');
    this.#log = log;
    this.#states = states;
    this.#isKept = existsSync(this.#folder);
  }

  get marked(): DivergenceMark | undefined {
    const path = join(this.#root, MARKER);
    const text = readFileIfThere(path);
    return text === undefined ? undefined : parseDivergence(path, text);
  }

  get keptIn(): string | undefined {
    this.#isKept &&= existsSync(this.#folder);
    return this.#isKept ? this.#folder : undefined;
  }

  mark(mark: DivergenceMark): void {
    writeDurableFile(join(this.#root, MARKER), divergenceText(mark));
  }

  unmark(): void {
    rmSync(join(this.#root, MARKER));
    syncDirectory(this.#root);
  }

  /**
   * Saves the log and state in `diverged/`. The state moves last, so its presence means that the
   * copy is complete. To bound disk use, a second diverged state is treated as damaged instead.
   */
  setAside(done: (error: Error | undefined) => void): void {
    const state = join(this.#folder, 'state');
    if (existsSync(state)) this.#states.setAside(done);
    else this.#states.moveTo(state, () => this.#copyOtherFiles(), done);
  }

  async #copyOtherFiles(): Promise<void> {
    rmSync(this.#folder, { recursive: true, force: true });
    makeDurableDirectory(this.#folder);
    this.#isKept = true;
    copyIdentity(this.#root, this.#folder);
    const path = join(this.#folder, 'log');
    try {
      await copyRecords(this.#log, path);
    } catch (error) {
      if (!isDiskFullError(error) && !(error instanceof Error && isLogDamage(error))) throw error;
      // Go on without a log copy. Only the latest writes are lost, which `synod recover` reports.
      rmSync(path, { recursive: true, force: true });
    }
  }
}

/** The files of an open LevelDB cannot be copied: a compaction may replace them at any time. */
async function copyRecords(from: Database, path: string): Promise<void> {
  const copy = await openLevelDatabase(path, { compression: false });
  try {
    let entries = await entriesFrom(from, new Uint8Array());
    for (let last = entries.at(-1); last !== undefined; last = entries.at(-1)) {
      const writes = entries.map(([key, value]) => ({ key, value }));
      await new Promise<void>((resolve, reject) => {
        copy.write(writes, { sync: true }, (error) => (error ? reject(error) : resolve()));
      });
      entries = await entriesFrom(from, bytesAfter(last[0]));
    }
  } finally {
    await copy.close();
  }
  syncDirectory(path);
}

function entriesFrom(database: Database, gte: Uint8Array): Promise<readonly Entry[]> {
  return new Promise((resolve, reject) => {
    const range = { gte, lt: Buffer.of(0xff), limit: MAX_SCAN_ENTRIES };
    database.scan(range, (error, entries) => (error ? reject(error) : resolve(entries)));
  });
}
