/** `--exclude`: which files of a folder are left out, and which stored keys may be theirs. */
import path from 'node:path';
import ignore, { type Ignore } from 'ignore';
import { baseOf, filesFor, foldersAbove, formatOfName } from './formats.ts';
import { VARIABLE } from './names.ts';

/** No file has this name, so only a pattern for all files of a format matches it. */
const ANY_NAME = '\0';

export class Exclusions {
  readonly #patterns: readonly string[];
  readonly #matcher: Ignore;
  readonly #expands: boolean;
  readonly #excluded: string[] = [];
  /** With `--expand`: what `baseOf` gives for the files that are left out, and those that are read. */
  readonly #excludedBases = new Set<string>();
  readonly #readBases = new Set<string>();
  readonly #readFolders = new Set<string>();

  constructor(patterns: readonly string[], expands: boolean) {
    this.#patterns = patterns;
    this.#matcher = matcherOf(patterns);
    this.#expands = expands;
  }

  /** To be called for each file and folder that is found. */
  admits(name: string, isFolder: boolean): boolean {
    const whole = isFolder ? `${name}/` : name;
    const isExcluded = this.#matcher.ignores(whole);
    const format = this.#expands && !isFolder ? formatOfName(name) : undefined;
    if (isExcluded) this.#excluded.push(whole);
    else if (isFolder) this.#readFolders.add(whole);
    // A file `.env` shares its base with all that is beside it.
    if (format !== undefined && format !== 'export' && path.posix.basename(name) !== '.env')
      (isExcluded ? this.#excludedBases : this.#readBases).add(baseOf(name));
    return !isExcluded;
  }

  /** A mistyped pattern would let the file through that it was meant to keep out. */
  unused(): readonly string[] {
    return this.#patterns.filter((pattern) => {
      const matcher = matcherOf([pattern]);
      return !pattern.startsWith('!') && !this.#excluded.some((name) => matcher.ignores(name));
    });
  }

  /** Whether an excluded file can give this key, even a file that this checkout does not have. */
  mayOwn(key: string): boolean {
    if (this.#patterns.length === 0 || key === '') return false;
    if (this.#matcher.ignores(key)) return true;
    if (!this.#expands) return false;
    let isOfReadFile = false;
    const bases = foldersAbove(key);
    for (const base of bases) {
      if (this.#excludedBases.has(base)) return true;
      isOfReadFile ||= this.#readBases.has(base);
      // `*.json` must not keep every key for the sake of files that nothing points to.
      const isAccountedFor = isOfReadFile || this.#readFolders.has(base);
      const others = filesFor(base.replace(/[^/]*\/$/, `${ANY_NAME}/`));
      const isMeant = (file: string, at: number): boolean =>
        this.#matcher.ignores(file) &&
        !(isAccountedFor && this.#matcher.ignores(others[at] ?? file));
      if (filesFor(base).some(isMeant)) return true;
    }
    const folder = bases.at(-1) ?? '';
    const dotEnv = `${folder}.env`;
    if (!VARIABLE.test(key.slice(folder.length)) || !this.#matcher.ignores(dotEnv)) return false;
    return !isOfReadFile || this.#excluded.includes(dotEnv);
  }
}

export function matcherOf(patterns: readonly string[]): Ignore {
  // Shells complete a path as `./name`, which git would never match.
  const rooted = patterns.map((pattern) => pattern.replace(/^(!?)\.\//, '$1/'));
  return ignore({ ignoreCase: false, allowRelativePaths: true }).add(rooted);
}
