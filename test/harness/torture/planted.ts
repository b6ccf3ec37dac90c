/** Builds a copy of the server with a planted bug (test/harness/mutants), for negative controls. */
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CATALOGUE } from '../mutants/catalogue.ts';
import { plantMutations } from '../mutants/planting.ts';
import { copySource, PROJECT, removeCopy } from '../mutants/source-copy.ts';

export interface PlantedServer {
  /** Its `main.js`. */
  readonly main: string;
  readonly title: string;
  remove(): Promise<void>;
}

/** Throws if the bug does not exist, or no longer fits the source. */
export async function plantedServer(id: string): Promise<PlantedServer> {
  const mutant = CATALOGUE.find((one) => one.id === id);
  if (mutant === undefined) throw new Error(`there is no planted bug ${id}`);
  const { mutations, title } = mutant;
  const copy = await copySource(`torture-${process.pid}-${id}`, async (directory) => {
    await plantMutations(directory, mutations);
    // The server reads its version from this file.
    await copyFile(join(PROJECT, 'package.json'), join(directory, 'package.json'));
  });
  const main = join(copy.directory, 'dist', 'src', 'main.js');
  return { main, title, remove: () => removeCopy(copy) };
}
