/** The keys that there should be, as a source says. */
import { type Entry, fileName } from './entry.ts';
import type { SettingsFormat } from './formats.ts';
import { EMPTY_OBJECT, placeInTree } from './tree-names.ts';

export interface Wanted {
  readonly key: Buffer;
  readonly value: Buffer;
  /** See `Entry`. Absent if the key keeps the type that it has. */
  readonly isLiteral?: boolean | undefined;
  /** In a `.env` file by itself: the part of the key before the variable's name. */
  readonly envPrefix?: string | undefined;
  readonly contentType?: string | undefined;
  /** In an export: the key had a lease or a TTL. */
  readonly expires?: boolean;
  /** Where it is. Absent in an export. */
  readonly file?: string;
  readonly line?: number;
}

export interface Source {
  readonly prefix: string;
  readonly keys: readonly Wanted[];
  /** Why `--prune` must leave a key alone, by its name in the prefix. Throws if it must stop. */
  readonly spares?: (name: string) => 'excluded' | 'skipped' | undefined;
}

export function wantedOf(
  file: string,
  prefix: string,
  format: SettingsFormat,
  { isLiteral, line, name, text }: Entry,
): Wanted {
  const envPrefix = format === 'env' ? prefix : undefined;
  const [key, value] = [Buffer.from(prefix + name), Buffer.from(text)];
  return { key, value, isLiteral, envPrefix, file, line };
}

export function placeOf({ file = 'the export', line }: Wanted): string {
  return fileName(file) + (line === undefined ? '' : `, line ${line}`);
}

export function treePlaceOf({ isLiteral, key, value }: Wanted): string {
  return placeInTree(key.toString(), isLiteral === true && value.toString() === EMPTY_OBJECT);
}
