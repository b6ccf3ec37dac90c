/** `--exclude`: which files of a folder are left out, and which stored keys may be theirs. */
import path from 'node:path';
import ignore, { type Ignore } from 'ignore';
import { baseOf, filesFor, foldersAbove, formatOfName, isUnsharedEnv } from './formats.ts';
import { VARIABLE } from './names.ts';

/** No file has this name, so only a pattern for all files of a format matches it. */
const ANY_NAME = '\0';

export class Exclusions {
  readonly #patterns: ReadonlyMap<string, Ignore>;
  readonly #matcher: Ignore;
  readonly #expands: boolean;
  readonly #excluded: string[] = [];
  /** With `--expand`: what `baseOf` gives for the files that are left out, and those that are read. */
  readonly #excludedBases = new Set<string>();
  readonly #readBases = new Set<string>();

  constructor(patterns: readonly string[], expands: boolean) {
    this.#patterns = new Map(patterns.map((pattern) => [pattern, matcherOf([pattern])]));
    this.#matcher = matcherOf(patterns);
    this.#expands = expands;
  }

  /** To be called for each file and folder that is found. */
  admits(name: string, isFolder: boolean): boolean {
    const whole = isFolder ? `${name}/` : name;
    const isExcluded = this.#matcher.ignores(whole);
    const format =
      this.#expands && !isFolder && !isUnsharedEnv(name) ? formatOfName(name) : undefined;
    if (isExcluded) this.#excluded.push(whole);
    // A file `.env` shares its base with all that is beside it.
    if (format !== undefined && format !== 'export' && path.posix.basename(name) !== '.env')
      (isExcluded ? this.#excludedBases : this.#readBases).add(baseOf(name));
    return !isExcluded;
  }

  /** A mistyped pattern would let the file through that it was meant to keep out. */
  unused(): readonly string[] {
    return [...this.#patterns]
      .filter(([, matcher]) => !this.#excluded.some((name) => matcher.ignores(name)))
      .map(([pattern]) => pattern)
      .filter((pattern) => !pattern.startsWith('!'));
  }

  /** Whether this key is of an excluded file: one that is there, or one that a pattern names. */
  mayOwn(key: string): boolean {
    if (this.#patterns.size === 0 || key === '') return false;
    if (this.#matcher.ignores(key)) return true;
    if (!this.#expands) return false;
    const bases = foldersAbove(key);
    for (const base of bases) {
      if (this.#excludedBases.has(base)) return true;
      const others = filesFor(withAnyName(base));
      if (filesFor(base).some((file, at) => this.#names(file, others[at] ?? file))) return true;
    }
    const folder = bases.at(-1) ?? '';
    const dotEnv = `${folder}.env`;
    if (!VARIABLE.test(key.slice(folder.length)) || !this.#matcher.ignores(dotEnv)) return false;
    if (this.#excluded.includes(dotEnv)) return true;
    const isOfReadFile = bases.some((base) => this.#readBases.has(base));
    return !isOfReadFile && this.#names(dotEnv, `${withAnyName(folder)}.env`);
  }

  /** `secrets.json` names a file, even an absent one. `*.json` would match any `other` as well. */
  #names(file: string, other: string): boolean {
    if (!this.#matcher.ignores(file) || isUnsharedEnv(file)) return false;
    return [...this.#patterns.values()].some((one) => one.ignores(file) && !one.ignores(other));
  }
}

function withAnyName(folder: string): string {
  return folder.replace(/[^/]*\/?$/, `${ANY_NAME}/`);
}

export function matcherOf(patterns: readonly string[]): Ignore {
  // Shells complete a path as `./name`, which git would never match.
  const rooted = patterns.map((pattern) => pattern.replace(/^(!?)\.\//, '$1/'));
  return ignore({ ignoreCase: false, allowRelativePaths: true }).add(rooted);
}
