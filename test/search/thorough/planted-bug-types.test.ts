/** A planted bug with a type error does something else than its title says. */
import { appendFileSync, copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { CATALOGUE } from '../../harness/mutants/catalogue.ts';
import type { Mutant, Mutation } from '../../harness/mutants/mutant.ts';
import { plantMutations } from '../../harness/mutants/planting.ts';
import {
  layOutSource,
  PROJECT,
  removeCopy,
  typeErrors,
} from '../../harness/mutants/source-copy.ts';

/** Unused and unreachable code is allowed, since many planted bugs cause it. */
const ALLOWED = /error TS(6133|6138|6192|6196|6198|7027)/;

test('no planted bug has a type error', async () => {
  const directory = await layOutSource(`types-${process.pid}`);
  onTestFinished(() => removeCopy({ directory }));
  for (const mutations of groupsOf(CATALOGUE)) {
    const files = await plantMutations(directory, mutations);
    expect(problemsIn(await typeErrors(directory))).toEqual([]);
    for (const file of files) copyFileSync(join(PROJECT, file), join(directory, file));
  }
  // A second check notices what has changed since the first.
  appendFileSync(join(directory, 'src', 'main.ts'), 'export const wrong: string = 1;\n');
  expect(problemsIn(await typeErrors(directory))).toHaveLength(1);
});

function problemsIn(errors: string): readonly string[] {
  return errors.split('\n').filter((line) => / error TS/.test(line) && !ALLOWED.test(line));
}

/** Groups bugs that can be planted together, to check their types in few runs. */
function groupsOf(mutants: readonly Mutant[]): (readonly Mutation[])[] {
  const groups: { texts: Map<string, string>; readonly mutants: Mutant[] }[] = [];
  for (const mutant of mutants) {
    const isPlanted = groups.some((group) => {
      const texts = planted(mutant, group.texts);
      if (texts === undefined) return false;
      group.texts = texts;
      group.mutants.push(mutant);
      return true;
    });
    if (!isPlanted) groups.push({ texts: planted(mutant) ?? new Map(), mutants: [mutant] });
  }
  return groups.map((group) => group.mutants.flatMap(({ mutations }) => mutations));
}

/**
 * The changed files after planting this bug too. Undefined if it changes a string that is already
 * changed.
 */
function planted(
  { mutations }: Mutant,
  before: ReadonlyMap<string, string> = new Map(),
): Map<string, string> | undefined {
  const texts = new Map(before);
  for (const { file, find, replace } of mutations) {
    const parts = (texts.get(file) ?? readFileSync(`src/${file}`, 'utf8')).split(find);
    if (parts.length !== 2) return undefined;
    texts.set(file, parts.join(replace));
  }
  return texts;
}
