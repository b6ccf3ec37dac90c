/**
 * A copy of `src/` in which one piece of text is replaced. It lets a test prove that a check fails
 * when its rule is broken, without a switch in the product.
 *
 * The copy lies in the project (under `runs/`, which git ignores), so that the test runner compiles
 * it and it finds its packages. It is deleted as soon as it is loaded.
 */
import { cp, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

export interface Mutation {
  /** Within `src/`, such as `paxos/single-decree/acceptor.ts`. */
  readonly file: string;
  /** Must occur exactly once in the file. */
  readonly find: string;
  readonly replace: string;
}

const PROJECT = resolve(import.meta.dirname, '../..');

/**
 * Copies `folders`, applies the mutations, loads `modules` from the copy (all are relative to `src`),
 * and returns all their exports in one object. The caller provides the type, which
 * is that of the real modules, such as `typeof import('../../src/paxos/core.ts')`.
 */
export async function importMutant<Exports>(
  mutations: readonly Mutation[],
  modules: readonly string[],
  folders: readonly string[] = ['paxos', 'runtime'],
): Promise<Exports> {
  const directory = await copyMutant(mutations, folders);
  try {
    const loaded: unknown[] = [];
    for (const module of modules) {
      loaded.push(await import(pathToFileURL(join(directory, 'src', module)).href));
    }
    const exports: Exports = Object.assign({}, ...loaded);
    return exports;
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/** Creates the copy without loading it, and returns its directory. The caller deletes it. */
async function copyMutant(
  mutations: readonly Mutation[],
  folders: readonly string[],
): Promise<string> {
  const parent = join(PROJECT, 'runs', 'mutants');
  await mkdir(parent, { recursive: true });
  const directory = await mkdtemp(join(parent, 'mutant-'));
  for (const folder of folders) {
    await cp(join(PROJECT, 'src', folder), join(directory, 'src', folder), {
      recursive: true,
      filter: (file) => basename(file) !== 'tests',
    });
  }
  for (const mutation of mutations) await plant(join(directory, 'src', mutation.file), mutation);
  return directory;
}

async function plant(path: string, { file, find, replace }: Mutation): Promise<void> {
  const parts = (await readFile(path, 'utf8')).split(find);
  if (parts.length !== 2) {
    throw new Error(
      `${file} has ${parts.length - 1} occurrences of the text to replace, not one: ${find}`,
    );
  }
  await writeFile(path, parts.join(replace));
}
