/** The limits of one JSON, YAML or `.env` file. */
import { refusedAt } from './entry.ts';
import type { SettingsFormat } from './formats.ts';

export const MIB = 1024 * 1024;
export const MAX_FILE_BYTES: Readonly<Record<SettingsFormat, number>> = {
  env: 16 * MIB,
  json: 16 * MIB,
  yaml: 8 * MIB,
};
export const SPLIT = 'split it into several files';

const MAX_DEPTH = 500;
const MAX_VALUES = 500_000;
const MAX_TOTAL_BYTES = 32 * MIB;

export function checkDepth(depth: number, line: number): void {
  if (depth > MAX_DEPTH)
    throw refusedAt(line, `this is nested more than ${MAX_DEPTH} levels deep`, 'flatten it');
}

/** Counts what a file stands for. A few aliases, or a long name above many keys, can be gigabytes. */
export class Tally {
  readonly #cause: string;
  #values = 0;
  #bytes = 0;

  constructor(hasAliases = false) {
    this.#cause = hasAliases ? 'with its aliases written out, the file' : 'the file';
  }

  /** Adds one value. */
  add(line: number, bytes = 0): void {
    if ((this.#values += 1) > MAX_VALUES)
      this.#refuse(line, `${MAX_VALUES.toLocaleString('en')} values`);
    if ((this.#bytes += bytes) > MAX_TOTAL_BYTES)
      this.#refuse(line, `${MAX_TOTAL_BYTES / MIB} MiB of keys and values`);
  }

  #refuse(line: number, limit: string): never {
    throw refusedAt(line, `${this.#cause} has more than ${limit}`, SPLIT);
  }
}
