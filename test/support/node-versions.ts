/** Finds other versions of Node and npm than those that run the tests. */
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { TEST_CACHE } from '../harness/processes/fetched-tools.ts';
import { prepared, sh } from './prepared.ts';

export const NODES = [20, 22, 24, 26];
export const NPMS = [
  { npm: 10, node: 20 },
  { npm: 11, node: 26 },
  { npm: 12, node: 26 },
];

/**
 * `TEST_NODES` has folders of other versions, with colons. Otherwise conda-forge's are fetched.
 * Returns `undefined` if micromamba is missing, and throws if it fails.
 */
export function folderOfNode(major: number): string | undefined {
  const given = (process.env['TEST_NODES'] ?? '').split(':').filter((one) => one !== '');
  const prefix = path.join(TEST_CACHE, `node-${major}`);
  const isIt = (bin: string) =>
    spawnSync(path.join(bin, 'node'), ['-v'], { encoding: 'utf8' }).stdout?.startsWith(
      `v${major}.`,
    );
  const find = () =>
    [...given, path.dirname(process.execPath), path.join(prefix, 'bin')].find(isIt);
  const found = find();
  if (found !== undefined || spawnSync('micromamba', ['--version']).error) return found;
  sh('.', `micromamba create -qy -p '${prefix}' -c conda-forge nodejs=${major}`);
  const fetched = find();
  if (fetched === undefined) throw new Error(`the Node in ${prefix} does not run`);
  return fetched;
}

/** Arguments for a test's `skip`. */
export function withoutNode(major: number): readonly [boolean, string] {
  const why = `install micromamba, or name the folder of Node ${major} in TEST_NODES`;
  return [folderOfNode(major) === undefined, why];
}

/** A PATH that begins with these major versions. */
export function pathWithNpm(npm: number, node: number): string {
  const PATH = `${folderOfNode(node)}:${process.env['PATH']}`;
  const tools = prepared(`npm-${npm}`, 'newest', (folder) =>
    sh(folder, `npm install --prefix . npm@${npm}`, { PATH }),
  );
  return `${tools}/node_modules/.bin:${PATH}`;
}
