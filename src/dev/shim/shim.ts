/**
 * Controls the shim, a fault injection library that is preloaded into a replica. The shim
 * memory-maps a control file, so changes take effect at the next system call. Its record of the
 * data files persists across replica restarts.
 */
import {
  closeSync,
  constants,
  existsSync,
  mkdirSync,
  openSync,
  readSync,
  rmSync,
  writeSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import { preloadShim } from './build.ts';
import { ShimClocks } from './clock.ts';
import {
  CONTROL_BYTES,
  FILE_BYTES,
  FILES,
  FILES_AT,
  KEPT_AT,
  RULE_BYTES,
  RULES,
  RULES_AT,
} from './layout.ts';
import { type DiskRule, encodeRule, SEEN_AT, APPLIED_AT } from './rule.ts';

/** An active rule with its counters. */
export interface SetRule {
  /** How many system calls matched the fault rule, including those let through by `skip`. */
  seen(): number;
  applied(): number;
  /** Removes the fault rule, and releases any system calls that it blocks. */
  remove(): void;
}

export interface ShimState {
  readonly folder: string;
  readonly directory: string;
  /** The per-file state table from the shim's control file. */
  readonly table: Buffer;
  /** Whether the shim's journal of creates, renames and unlinks is missing an entry. */
  readonly isJournalBroken: boolean;
}

const FLAG_BYTES = 4;
const COUNTER_BYTES = 8;
const RULE_PLACES = Array.from({ length: RULES }, (_, at) => RULES_AT + at * RULE_BYTES);
/** Offset of the flag set when a full disk prevents journaling a create, rename or unlink. */
const BROKEN_AT = 32;
const NAMES_BYTES = FILES_AT - KEPT_AT;

export class Shim {
  readonly folder: string;
  readonly clocks: ShimClocks;
  readonly #directory: string;
  #control: number | undefined;

  /** `folder` is for the shim's files, `directory` for the replica's data. Neither need exist. */
  constructor(folder: string, directory: string) {
    this.folder = resolve(folder);
    this.#directory = resolve(directory);
    this.clocks = new ShimClocks({
      read: (bytes, at) => this.#read(bytes, at),
      write: (bytes, at) => this.#write(bytes, at),
    });
  }

  /** Returns the environment variables that preload the shim, compiling it first if necessary. */
  environment(): Readonly<Record<string, string>> {
    this.#open();
    return {
      ...preloadShim(this.folder),
      TORTURE_SHIM_FOLDER: this.folder,
      TORTURE_SHIM_DATA: this.#directory,
      // Disable io_uring, because the shim cannot intercept its operations.
      UV_USE_IO_URING: '0',
    };
  }

  /** Adds a disk fault rule, which takes effect at the replica's next system call. */
  add(rule: DiskRule): SetRule {
    const at = RULE_PLACES.find((place) => this.#read(FLAG_BYTES, place).readUInt32LE() === 0);
    if (at === undefined) throw new Error(`there are already ${RULES} rules`);
    const bytes = encodeRule(rule);
    this.#write(bytes.subarray(FLAG_BYTES), at + FLAG_BYTES);
    this.#write(bytes.subarray(0, FLAG_BYTES), at);
    let isSet = true;
    return {
      seen: () => this.#counter(at + SEEN_AT),
      applied: () => this.#counter(at + APPLIED_AT),
      remove: () => {
        if (isSet) this.#write(Buffer.alloc(FLAG_BYTES), at);
        isSet = false;
      },
    };
  }

  /** Removes all rules. */
  clear(): void {
    for (const at of RULE_PLACES) this.#write(Buffer.alloc(FLAG_BYTES), at);
  }

  /** What it knows of writes that were not synced, for test/harness/processes/power-cut.ts. */
  get state(): ShimState {
    const table = this.#read(FILES * FILE_BYTES, FILES_AT);
    const isJournalBroken = this.#counter(KEPT_AT + BROKEN_AT) !== 0;
    return { folder: this.folder, directory: this.#directory, table, isJournalBroken };
  }

  /**
   * Treats everything on disk as synced. Call it after external changes to the files, while the
   * replica is stopped.
   */
  forget(): void {
    this.#write(Buffer.alloc(NAMES_BYTES), KEPT_AT);
    this.#write(Buffer.alloc(FILES * FILE_BYTES), FILES_AT);
    for (const name of ['journal', 'kept', 'pages']) {
      rmSync(join(this.folder, name), { recursive: true, force: true });
    }
    this.#makeFolders();
  }

  close(): void {
    if (this.#control !== undefined) closeSync(this.#control);
    this.#control = undefined;
  }

  #counter(at: number): number {
    return Number(this.#read(COUNTER_BYTES, at).readBigUInt64LE());
  }

  #read(bytes: number, at: number): Buffer {
    const read = Buffer.alloc(bytes);
    readSync(this.#open(), read, 0, bytes, at);
    return read;
  }

  #write(bytes: Buffer, at: number): void {
    writeSync(this.#open(), bytes, 0, bytes.length, at);
  }

  #open(): number {
    if (this.#control !== undefined) return this.#control;
    this.#makeFolders();
    const path = join(this.folder, 'control');
    const isNew = !existsSync(path);
    this.#control = openSync(path, constants.O_RDWR | constants.O_CREAT, 0o600);
    // Preallocate the control file, so that writes to its memory map work on a full disk.
    if (isNew) writeSync(this.#control, Buffer.alloc(CONTROL_BYTES));
    return this.#control;
  }

  #makeFolders(): void {
    mkdirSync(join(this.folder, 'kept'), { recursive: true, mode: 0o700 });
    mkdirSync(join(this.folder, 'pages'), { recursive: true, mode: 0o700 });
  }
}
