/** Tells a file's format from its name. */
import path from 'node:path';

export type SettingsFormat = 'env' | 'json' | 'yaml';
export type FileFormat = SettingsFormat | 'export';

const NAMES: readonly (readonly [RegExp, FileFormat])[] = [
  [/\.jsonc?$/i, 'json'],
  [/\.ya?ml$/i, 'yaml'],
  [/\.(?:ndjson|jsonl)(?:\.gz)?$/i, 'export'],
  [/\.env$|^\.env\./i, 'env'],
];

export function formatOfName(file: string): FileFormat | undefined {
  return NAMES.find(([pattern]) => pattern.test(path.basename(file)))?.[1];
}
