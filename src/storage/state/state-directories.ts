/**
 * Manages the state's directories. The state starts out in `state`; after a peer's snapshot is
 * installed, `state.json` names its directory. A snapshot is downloaded into the next numbered
 * directory, and becomes the current state when `state.json` is replaced by an atomic rename.
 *
 * A damaged state is moved aside (damaged-state.ts).
 */
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { toError } from '../../runtime/errors.ts';
import { assert } from '../../runtime/assert.ts';
import type { Database } from '../database/database.ts';
import {
  DISCARDED_STATE,
  discardDamagedState,
  hasDamagedState,
  setStateAside,
} from './damaged-state.ts';
import { parseStateNumber, stateNumberText } from '../directory/directory-files.ts';
import { writeDurableFile } from '../../runtime/durable-file.ts';
import { readFileIfThere } from '../directory/optional-file.ts';
import { syncDirectory } from '../../runtime/durable-directory.ts';
import {
  type LevelDatabase,
  type LevelOptions,
  openLevelDatabase,
} from '../database/level-database.ts';
import { DamagedStateError, StorageError } from '../database/storage-error.ts';

/** The folder with the log and state of this replica's previous incarnation. */
export const FORMER_DATA = 'former';

type StagingDone = (error: Error | undefined, database?: Database) => void;

/**
 * Deletes obsolete state directories. If the disk is full (`isFull`), also deletes a partly
 * downloaded snapshot, since it can be fetched again. No process may have them open.
 */
export function tidyStates(root: string, isFull: boolean): void {
  const number = findStateNumber(root);
  rmSync(join(root, DISCARDED_STATE), { recursive: true, force: true });
  for (const name of readdirSync(root)) {
    const found = stateNumberOf(name);
    const isStaged = found === number + 1;
    if (found === undefined || found === number || (isStaged && !isFull)) continue;
    rmSync(join(root, name), { recursive: true });
  }
}

/** Whether a snapshot download has left a staging directory. */
export function hasStagedState(root: string): boolean {
  return existsSync(join(root, stateNameOf(findStateNumber(root) + 1)));
}

export async function openStateDirectories(
  root: string,
  options: LevelOptions,
): Promise<StateDirectories> {
  const number = findStateNumber(root);
  const stateOptions = { ...options, damageOf, isStrict: true };
  const state = await openState(root, number, stateOptions);
  return new StateDirectories({ root, options: stateOptions, number }, state);
}

/** Opens the state's database. If it is corrupt, moves it aside and opens an empty one. */
async function openState(
  root: string,
  number: number,
  options: LevelOptions,
): Promise<LevelDatabase> {
  try {
    return await openLevelDatabase(join(root, stateNameOf(number)), options);
  } catch (error) {
    if (!(error instanceof DamagedStateError)) throw error;
    return setStateAside(root, stateNameOf(number), options);
  }
}

function damageOf(cause: Error): Error {
  return new DamagedStateError('the database of the state', cause.message);
}

export class StateDirectories {
  readonly #root: string;
  readonly #options: LevelOptions;
  #number: number;
  #state: LevelDatabase;
  #staging: LevelDatabase | undefined;
  /** Directory operations run one after another. */
  #work: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(
    place: { readonly root: string; readonly options: LevelOptions; readonly number: number },
    state: LevelDatabase,
  ) {
    this.#root = place.root;
    this.#options = place.options;
    this.#number = place.number;
    this.#state = state;
  }

  get state(): LevelDatabase {
    return this.#state;
  }

  /** Whether a damaged state was moved aside and has not yet been replaced by an intact one. */
  hasSetAside(): boolean {
    return hasDamagedState(this.#root);
  }

  /**
   * Moves the damaged state aside and opens an empty one in its place. The old database must no
   * longer be used.
   */
  setAside(done: (error: Error | undefined) => void): void {
    const opening = this.#next(async () => {
      await this.#state.close();
      this.#state = await setStateAside(this.#root, stateNameOf(this.#number), this.#options);
      return this.#state;
    });
    void this.#reportOpened(opening, done);
  }

  /** Awaits `prepare`, moves the state directory to `target`, and opens an empty replacement. */
  moveTo(target: string, prepare: () => Promise<void>, done: StagingDone): void {
    const opening = this.#next(async () => {
      await prepare();
      await this.#state.close();
      const path = join(this.#root, stateNameOf(this.#number));
      renameSync(path, target);
      syncDirectory(dirname(target));
      this.#state = await openLevelDatabase(path, this.#options);
      syncDirectory(this.#root);
      return this.#state;
    });
    void this.#reportOpened(opening, done);
  }

  /** Deletes a damaged state and a former incarnation's data, once there is an intact state. */
  discardSetAside(): void {
    for (const path of [discardDamagedState(this.#root), join(this.#root, FORMER_DATA)]) {
      if (path !== undefined) void this.#next(() => rm(path, { recursive: true, force: true }));
    }
  }

  /**
   * Opens the staging database for a snapshot. Keeps an earlier partial download unless `fresh`.
   */
  open(fresh: boolean, done: StagingDone): void {
    void this.#reportOpened(
      this.#next(() => this.#openStaging(fresh)),
      done,
    );
  }

  /** If `done` throws, that is a bug: the rejection is left unhandled, so the process exits. */
  async #reportOpened(opening: Promise<LevelDatabase>, done: StagingDone): Promise<void> {
    let database: LevelDatabase | undefined;
    let problem: Error | undefined;
    try {
      database = await opening;
    } catch (error) {
      problem = toError(error);
    }
    if (!this.#isClosed) done(problem, database);
  }

  /**
   * Durably promotes the completed staging database to be the current state. The old database must
   * no longer be used. Throws if the disk fails.
   */
  adopt(): void {
    const staging = this.#staging;
    assert(staging !== undefined, 'there is a staged state to adopt');
    const [old, oldNumber] = [this.#state, this.#number];
    syncDirectory(join(this.#root, stateNameOf(oldNumber + 1)));
    syncDirectory(this.#root);
    writeDurableFile(join(this.#root, 'state.json'), stateNumberText(oldNumber + 1));
    this.#number = oldNumber + 1;
    this.#state = staging;
    this.#staging = undefined;
    void this.#next(async () => {
      await old.close();
      await rm(join(this.#root, stateNameOf(oldNumber)), { recursive: true, force: true });
    });
  }

  /** Durably replaces the state with an empty one, and drops the staging database. */
  async replaceByEmpty(): Promise<void> {
    await this.#next(() => this.#openStaging(true));
    this.adopt();
    await this.#work;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#work;
    await this.#staging?.close();
    await this.#state.close();
  }

  async #openStaging(fresh: boolean): Promise<LevelDatabase> {
    const path = join(this.#root, stateNameOf(this.#number + 1));
    if (fresh) {
      await this.#staging?.close();
      this.#staging = undefined;
      await rm(path, { recursive: true, force: true });
    }
    mkdirSync(path, { recursive: true });
    this.#staging ??= await openLevelDatabase(path, this.#options);
    return this.#staging;
  }

  #next<T>(run: () => Promise<T>): Promise<T> {
    const result = this.#work.then(run);
    this.#work = result.then(
      () => undefined,
      () => undefined,
    );
    return result;
  }
}

const NAME = /^state(?:-([1-9]\d*))?$/;

export function stateNameOf(number: number): string {
  return number === 0 ? 'state' : `state-${number}`;
}

/** Parses the number in a state directory's name. Returns `undefined` for any other name. */
export function stateNumberOf(name: string): number | undefined {
  const match = NAME.exec(name);
  return match === null ? undefined : Number(match[1] ?? 0);
}

/**
 * Reads the current state directory's number from `state.json`; the default is 0, for `state/`.
 * If that file was lost, writes it again for the only state directory, or cleanup would delete it.
 */
function findStateNumber(root: string): number {
  const path = join(root, 'state.json');
  const text = readFileIfThere(path);
  if (text !== undefined) return parseStateNumber(path, text);
  const numbers = readdirSync(root).flatMap((name) => stateNumberOf(name) ?? []);
  const [first = 0, ...others] = numbers.toSorted((a, b) => a - b);
  if (first === 0) return 0;
  if (others.length > 0) throw lostName(root, [first, ...others]);
  writeDurableFile(path, stateNumberText(first));
  return first;
}

function lostName(root: string, numbers: readonly number[]): StorageError {
  const names = numbers.map(stateNameOf).join(' and ');
  return new StorageError(
    `${root} has no state.json, which says whether ${names} is the state. Restore that file; ` +
      'without it the replica must be replaced. Nothing was deleted.',
  );
}
