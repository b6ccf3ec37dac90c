/** The limits of one JSON, YAML or `.env` file, and of a folder of them. */
import { CommandError, EXIT } from '../../process/exit-status.ts';
import { fileName, refusedAt } from './entry.ts';

export const MIB = 1024 * 1024;
/** One revision takes 3 MiB. The parsers of YAML and `.env` need up to 32 bytes of memory for a character. */
export const MAX_FILE_BYTES = { json: 16 * MIB, yaml: 5 * MIB, env: 5 * MIB } as const;
export const SPLIT = 'split it into several files';
export const IN_PARTS = 'apply its subfolders one by one, or use --exclude';

export const MAX_DEPTH = 500;
const MAX_VALUES = 200_000;
const MAX_TOTAL_BYTES = 32 * MIB;

export function checkDepth(depth: number, line: number): void {
  if (depth > MAX_DEPTH)
    throw refusedAt(line, `this is nested more than ${MAX_DEPTH} levels deep`, 'flatten it');
}

interface Counts {
  values: number;
  bytes: number;
}

/** Counts what a file stands for. A few aliases, or a long name above many keys, can be gigabytes. */
export class Tally {
  readonly #cause: string;
  readonly #hint: string;
  readonly #counts: Counts;

  constructor(hasAliases = false, ofFolder?: Counts) {
    const whole = ofFolder === undefined ? 'the file' : 'the folder';
    this.#cause = hasAliases ? `with its aliases written out, ${whole}` : whole;
    this.#hint = ofFolder === undefined ? SPLIT : IN_PARTS;
    this.#counts = ofFolder ?? { values: 0, bytes: 0 };
  }

  /** Adds one value. */
  add(line: number, bytes = 0): void {
    if ((this.#counts.values += 1) > MAX_VALUES)
      this.#refuse(line, `${MAX_VALUES.toLocaleString('en')} values`);
    if ((this.#counts.bytes += bytes) > MAX_TOTAL_BYTES)
      this.#refuse(line, `${MAX_TOTAL_BYTES / MIB} MiB of keys and values`);
  }

  #refuse(line: number, limit: string): never {
    throw refusedAt(line, `${this.#cause} has more than ${limit}`, this.#hint);
  }
}

/** What the files of one folder have used together. The limits of a file hold for their sum too. */
export class FolderTotals {
  readonly entries: Counts = { values: 0, bytes: 0 };
  readonly merged: Counts = { values: 0, bytes: 0 };
  tokens = 0;

  /** For what is no part of a file's entries: its path in each key, or a file that is one value. */
  addBytes(file: string, bytes: number): void {
    if ((this.entries.bytes += bytes) <= MAX_TOTAL_BYTES) return;
    throw new CommandError(
      EXIT.failed,
      `with ${fileName(file)}, the folder has more than ${MAX_TOTAL_BYTES / MIB} MiB of keys and values`,
      [IN_PARTS],
    );
  }
}
