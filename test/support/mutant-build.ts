/** A copy of the build in which one piece of text is replaced: a replica with a planted bug. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { onTestFinished } from 'vitest';
import type { Mutation } from './mutant.ts';

/** Returns the path of `main.js` in the copy. */
export function buildMutant(bug: Mutation): string {
  return join(copyBuild([bug], ['src']), 'src', 'main.js');
}

/** Copies these folders of `dist`. The copy lies in the project, so that it finds its packages. */
export function copyBuild(bugs: readonly Mutation[], folders: readonly string[]): string {
  const parent = resolve('runs', 'mutants');
  mkdirSync(parent, { recursive: true });
  const directory = mkdtempSync(join(parent, 'build-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const dist = join(directory, 'dist');
  for (const folder of folders) {
    cpSync(resolve('dist', folder), join(dist, folder), { recursive: true });
  }
  cpSync('package.json', join(directory, 'package.json'));
  for (const { file, find, replace } of bugs) {
    const path = join(dist, 'src', file.replace(/\.ts$/, '.js'));
    const parts = readFileSync(path, 'utf8').split(find);
    if (parts.length !== 2) {
      throw new Error(`${file} has ${parts.length - 1} occurrences of ${find}, not one`);
    }
    writeFileSync(path, parts.join(replace));
  }
  return dist;
}
