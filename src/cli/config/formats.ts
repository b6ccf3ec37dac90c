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

/** A sample, or the overrides of one machine. `--expand` skips it. */
export function isUnsharedEnv(file: string): boolean {
  return /(?:^|\/)\.env(?:\.[^/]*)?\.(?:example|sample|template|dist|local)$/i.test(file);
}

/** Where `--expand` puts a file's keys: `a/web.yaml` and `a/.env.web` in `a/web/`, `a/.env` in `a/`. */
export function baseOf(file: string): string {
  const folder = foldersAbove(file).at(-1) ?? '';
  const stem = file.slice(folder.length).replace(/\.(?:jsonc?|ya?ml|env)$/i, '');
  const name = folder + stem === file ? stem.slice('.env.'.length) : stem;
  return name === '' ? folder : `${folder}${name}/`;
}

/** The files with this `baseOf`, but for a plain `.env`. */
export function filesFor(base: string): readonly string[] {
  const stem = base.slice(0, -1);
  const named = ['json', 'jsonc', 'yaml', 'yml', 'env'].map((ending) => `${stem}.${ending}`);
  return [...named, stem.replace(/[^/]*$/, '.env.$&')];
}

/** `a/` and `a/b/` for `a/b/c`. */
export function foldersAbove(name: string): readonly string[] {
  return Array.from(name.matchAll(/\//g), ({ index }) => name.slice(0, index + 1));
}
