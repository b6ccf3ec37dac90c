/**
 * Copies of the source in `runs/mutants/`, which git ignores. Each has a planted bug and is
 * compiled separately. The copies are inside the project, so that they find its packages. Types are
 * not checked, since a planted bug may break them.
 */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { cp, link, mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';

/** What each copy needs to run and replay seeds. */
const COPIED = [
  'src',
  'test/harness/checkers',
  'test/harness/memory-storage',
  'test/harness/simulator',
  'test/harness/mutants',
  'scripts/mutants.ts',
  'scripts/simulate.ts',
];

/** The compiler's saved results, which speed up the next check. */
const KNOWN_TYPES = 'types.tsbuildinfo';

/** The bug cannot be planted, or the result cannot be compiled or loaded. */
export class PlantingError extends Error {
  override readonly name = 'PlantingError';
}

export interface SourceCopy {
  readonly directory: string;
  /** The script that a seed process runs. */
  readonly entry: string;
}

/** Changes the source in a copy's directory. */
export type Plant = (directory: string) => Promise<void>;
/** Writes only changed files into a copy's directory, and returns their paths in it. */
export type PlantFiles = (directory: string) => Promise<readonly string[]>;

export const PROJECT = projectOf(import.meta.dirname);

function projectOf(directory: string): string {
  if (existsSync(join(directory, 'package.json'))) return directory;
  const parent = dirname(directory);
  if (parent === directory) throw new Error(`no package.json above ${import.meta.dirname}`);
  return projectOf(parent);
}

/** Makes a compiled copy of the whole source. It replaces an earlier one of this name. */
export async function copySource(name: string, plant: Plant): Promise<SourceCopy> {
  const directory = await layOutSource(name);
  return orRemove(directory, async () => {
    await plant(directory);
    await compile(directory);
  });
}

/**
 * Like `copySource`, but without changes or compiling, only to check types. Returns the directory.
 */
export async function layOutSource(name: string): Promise<string> {
  const directory = await emptyDirectory(name);
  for (const path of COPIED) {
    await cp(join(PROJECT, path), join(directory, path), {
      recursive: true,
      filter: (file) => basename(file) !== 'tests',
    });
  }
  await configure(directory, { include: COPIED });
  return directory;
}

/** Removes all copies when the work has ended, even if it failed. */
export async function withCopies<T>(work: (copies: SourceCopies) => Promise<T>): Promise<T> {
  const copies = new SourceCopies();
  try {
    return await work(copies);
  } finally {
    await copies.close();
  }
}

/** The copies of one run, for changes of single files: everything else is compiled only once. */
export class SourceCopies {
  #base: Promise<SourceCopy> | undefined;

  /** The copy without any change. Only `close` may remove it. */
  unchanged(): Promise<SourceCopy> {
    this.#base ??= copySource(`base-${process.pid}`, () => Promise.resolve());
    return this.#base;
  }

  async make(name: string, plant: PlantFiles): Promise<SourceCopy> {
    const base = join((await this.unchanged()).directory, 'dist');
    const directory = await emptyDirectory(name);
    return orRemove(directory, async () => {
      const files = await plant(directory);
      await linkFiles(base, join(directory, 'dist'));
      // The compiler would otherwise write into the file that all copies share.
      for (const file of files) await rm(join(directory, 'dist', file.replace(/ts$/, 'js')));
      if (files.length === 0) return;
      await configure(directory, { files });
      await compile(directory);
    });
  }

  /** Call at the end of the run. */
  async close(): Promise<void> {
    await this.#base?.then(removeCopy, () => undefined);
  }
}

async function orRemove(directory: string, make: () => Promise<void>): Promise<SourceCopy> {
  try {
    await make();
    return { directory, entry: join(directory, 'dist/test/harness/mutants/seed-process.js') };
  } catch (error) {
    await rm(directory, { recursive: true, force: true });
    throw error;
  }
}

/** Hard links cost much less than copies. */
async function linkFiles(from: string, to: string): Promise<void> {
  await mkdir(to, { recursive: true });
  for (const entry of await readdir(from, { withFileTypes: true })) {
    const [source, target] = [join(from, entry.name), join(to, entry.name)];
    if (entry.isDirectory()) await linkFiles(source, target);
    else await link(source, target);
  }
}

async function emptyDirectory(name: string): Promise<string> {
  const directory = join(PROJECT, 'runs', 'mutants', name);
  await rm(directory, { recursive: true, force: true });
  await mkdir(directory, { recursive: true });
  return directory;
}

/** Single files are compiled in isolation, without looking at what they import. */
async function configure(
  directory: string,
  what: { readonly include: readonly string[] } | { readonly files: readonly string[] },
): Promise<void> {
  const alone = 'files' in what ? { noResolve: true, lib: ['es5'], types: [] } : {};
  const config = {
    extends: relative(directory, join(PROJECT, 'tsconfig.json')),
    compilerOptions: { noEmit: false, noCheck: true, rootDir: '.', outDir: 'dist', ...alone },
    include: [],
    // The web UI has a configuration of its own, and no simulation.
    exclude: ['src/ui'],
    ...what,
  };
  await writeFile(join(directory, 'tsconfig.json'), JSON.stringify(config));
}

async function compile(directory: string): Promise<void> {
  const problems = await runCompiler(['-p', directory]);
  if (problems !== '') throw new PlantingError(`the copy does not compile:\n${problems}`);
}

/**
 * Returns the type errors of a copy as the compiler prints them, or an empty string. If this copy or
 * the one in `like` was checked before, only changed files and their dependents are checked.
 */
export async function typeErrors(directory: string, like?: string): Promise<string> {
  const known = join(directory, KNOWN_TYPES);
  if (like !== undefined) await cp(join(like, KNOWN_TYPES), known, { force: true });
  const incremental = ['--incremental', '--tsBuildInfoFile', known];
  return runCompiler(['-p', directory, '--noCheck', 'false', '--noEmit', ...incremental]);
}

function runCompiler(options: readonly string[]): Promise<string> {
  const compiler = join(PROJECT, 'node_modules/typescript/bin/tsc');
  return new Promise((done) => {
    execFile(
      process.execPath,
      [compiler, ...options],
      { cwd: PROJECT },
      (error, stdout, stderr) => {
        done(error === null ? '' : `${stdout}${stderr}`.trim() || error.message);
      },
    );
  });
}

export function removeCopy(copy: Pick<SourceCopy, 'directory'>): Promise<void> {
  return rm(copy.directory, { recursive: true, force: true });
}
