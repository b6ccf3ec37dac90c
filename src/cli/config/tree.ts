/** What a JSON or YAML file holds. The aliases of a YAML anchor share one `Value`. */
import { newlinesIn, refusedAt } from './entry.ts';

export interface Text {
  readonly type: 'string' | 'literal';
  readonly text: string;
  readonly line: number;
}

export interface List {
  readonly type: 'list';
  readonly items: Value[];
  readonly line: number;
}

export interface Fields {
  readonly type: 'object';
  readonly fields: Map<string, Field>;
  readonly line: number;
}

export interface Field {
  readonly value: Value;
  /** Of its name. */
  readonly line: number;
}

export type Value = Text | List | Fields;

export const AS_ONE_VALUE =
  'to store the file as one value, apply its folder, under --expand with:  --verbatim PATTERN';

export function listAtTop(line: number, ...hints: readonly string[]): Error {
  return refusedAt(
    line,
    'the top level is a list, which has no names for keys',
    AS_ONE_VALUE,
    ...hints,
  );
}

export function malformed(text: string, line: number, problem: string): Error {
  const marker = text.search(/^<<<<<<< /m);
  return marker < 0
    ? refusedAt(line, problem)
    : refusedAt(
        1 + newlinesIn(text.slice(0, marker)),
        'this is a conflict marker of git',
        'finish the merge',
      );
}
