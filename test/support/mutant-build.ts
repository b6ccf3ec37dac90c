/** A copy of the build in which one piece of text is replaced: a replica with a planted bug. */
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import { onTestFinished } from 'vitest';
import type { Mutation } from './mutant.ts';

/**
 * Plants the bug in the server's bundle, so the mutant starts as fast as a real replica. Returns the
 * path of `main.js` in the copy.
 */
export function buildMutant(bug: Mutation): string {
  const dist = copyBuild([], ['src', 'bundle']);
  const chunks = readdirSync(join(dist, 'bundle')).filter((name) => name.endsWith('.js'));
  plant(bug, ...chunks.map((name) => join(dist, 'bundle', name)));
  return join(dist, 'src', 'main.js');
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
  for (const bug of bugs) plant(bug, join(dist, 'src', bug.file.replace(/\.ts$/, '.js')));
  return dist;
}

/** The text must occur once in all these files together. */
function plant({ file, find, replace }: Mutation, ...paths: readonly string[]): void {
  let count = 0;
  for (const path of paths) {
    const parts = readFileSync(path, 'utf8').split(find);
    count += parts.length - 1;
    if (parts.length > 1) writeFileSync(path, parts.join(replace));
  }
  if (count !== 1) throw new Error(`${file} has ${count} occurrences of ${find}, not one`);
}
