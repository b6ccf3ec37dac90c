/** The keys that there should be, as a source says. */
import type { Entry } from './entry.ts';
import type { SettingsFormat } from './formats.ts';

export interface Wanted {
  readonly key: Buffer;
  readonly value: Buffer;
  /** In a JSON or YAML file: see `Entry`. */
  readonly isLiteral?: boolean | undefined;
  /** In a `.env` file: the part of the key before the variable's name. */
  readonly envPrefix?: string | undefined;
  readonly contentType?: string | undefined;
  /** In an export: the key had a lease or a TTL. */
  readonly expires?: boolean;
  /** Where it is in a file. */
  readonly line?: number;
}

export interface Source {
  readonly prefix: string;
  readonly keys: readonly Wanted[];
  /** Why `--prune` must leave a key alone, by its name in the prefix. Throws if it must stop. */
  readonly spares?: (name: string) => 'excluded' | 'skipped' | undefined;
}

export function wantedOf(
  prefix: string,
  format: SettingsFormat,
  { isLiteral, line, name, text }: Entry,
): Wanted {
  const envPrefix = format === 'env' ? prefix : undefined;
  return { key: Buffer.from(prefix + name), value: Buffer.from(text), isLiteral, envPrefix, line };
}
