/** Reads the table of broken rules from a page of the course. */
import { readFileSync } from 'node:fs';

const ROW = /^\|[^|]*\| `src\/([^`]+)` +\| `([^`]+)` +\| `([^`]+)` +\| (I\d+) +\|$/gm;

export interface BrokenRule {
  readonly file: string;
  readonly find: string;
  readonly replace: string;
  readonly invariant: string;
}

export function rulesOf(page: string): BrokenRule[] {
  return [...readFileSync(page, 'utf8').matchAll(ROW)].map(
    ([, file = '', find = '', replace = '', invariant = '']) => ({
      file,
      find,
      replace,
      invariant,
    }),
  );
}
