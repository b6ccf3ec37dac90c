/**
 * The web UI points to lines of `src/paxos`. If you move one, write the new numbers with
 * `SYNOD_GOLDEN=write npx vitest run --project unit test/course/engine`. If you change one, quote it
 * again in `src/course/engine/source-lines.ts`.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { SOURCE_LINES } from '../../../src/course/engine/source-lines.ts';

const TABLE = 'src/course/engine/source-lines.ts';
const isWriting = process.env['SYNOD_GOLDEN'] === 'write';

function lineNumbersOf({ code, file }: { readonly code: string; readonly file: string }): number[] {
  const lines = readFileSync(file, 'utf8').split('\n');
  return lines.flatMap((line, index) => (line.trim() === code ? [index + 1] : []));
}

/** Replaces the number before a quoted line. */
function renumbered(table: string, code: string, line: number): string {
  const [before = '', ...after] = table.split(code);
  return [before.replace(/\d+(,\s*['"])$/, `${line}$1`), ...after].join(code);
}

describe('a line of source that the web UI names', () => {
  it.each(Object.entries(SOURCE_LINES))('%s is where the web UI says', (_, place) => {
    const places = lineNumbersOf(place);
    const [line] = places;
    if (isWriting && line !== undefined) {
      writeFileSync(TABLE, renumbered(readFileSync(TABLE, 'utf8'), place.code, line));
      return;
    }
    expect(places, `${place.file} must hold this line once: ${place.code}`).toEqual([place.line]);
  });
});
