/** Computes a line diff of two values. The output is bounded, however large the values are. */
import { diffArrays } from 'diff';
import { plainTextOf } from '../kit/plain-text.ts';
import { formatJson, isMeantAsJson } from './json-text.ts';
import { hexLines } from './value-text.ts';

export interface Version {
  readonly bytes: Uint8Array;
  readonly contentType: string;
}

export type DiffRow =
  /** One line of a diff. `changed` is the part that differs from the line in the other version. */
  | {
      readonly type: LineType;
      readonly parts: readonly [start: string, changed: string, end: string];
    }
  | { readonly type: 'gap'; readonly of: LineType; readonly lines: number };

type LineType = 'same' | 'removed' | 'added';
type Lines = readonly string[];

export interface Diff {
  /** The representation in which the values were compared. */
  readonly form: 'json' | 'text' | 'hex';
  readonly rows: readonly DiffRow[];
}

const CONTEXT_LINES = 3;
/** Maximum number of consecutive added or removed lines to show. */
const RUN_LINES = 100;
/** Maximum edit distance for the diff. Above it, the whole changed region is shown as one block. */
const EDIT_LINES = 500;
const CONTEXT_CHARACTERS = 200;
const CHANGED_CHARACTERS = 2_000;

export function diffOf(before: Version, after: Version): Diff {
  const [form, old, next] = comparable(before, after);
  const runs =
    diffArrays([...old], [...next], { maxEditLength: EDIT_LINES }) ?? replaced(old, next);
  const rows = runs.flatMap(({ added, removed, value }, at) => {
    if (!added && !removed) return sameRows(value, at === 0, at === runs.length - 1);
    const other = runs[removed ? at + 1 : at - 1];
    const isPair = (removed ? other?.added : other?.removed) === true;
    return changedRows(removed ? 'removed' : 'added', value, isPair ? other?.value : undefined);
  });
  return { form, rows };
}

/**
 * Splits two values into lines for diffing. JSON is often a single line, so it is pretty-printed
 * first, unless that would hide the difference.
 */
function comparable(before: Version, after: Version): readonly [Diff['form'], Lines, Lines] {
  const [old, next] = [plainTextOf(before.bytes), plainTextOf(after.bytes)];
  if (old === undefined || next === undefined) return ['hex', dump(before), dump(after)];
  const isJson = isMeantAsJson(old, before.contentType) && isMeantAsJson(next, after.contentType);
  const [a, b] = isJson ? [formatJson(old), formatJson(next)] : [];
  if (a !== undefined && b !== undefined && a !== b) return ['json', a.split('\n'), b.split('\n')];
  const lineEnd = /(?<!\r)\n/.test(old) || /(?<!\r)\n/.test(next) ? '\n' : '\r\n';
  return ['text', visibleLines(old, lineEnd), visibleLines(next, lineEnd)];
}

function dump({ bytes }: Version): Lines {
  return hexLines(bytes).map((line) => line.join('  '));
}

function visibleLines(text: string, lineEnd: string): Lines {
  if (text === '') return [];
  return text
    .split(lineEnd)
    .map((line) => line.replaceAll('\r', '‹CR›').replaceAll('\ufeff', '‹BOM›'));
}

function replaced(
  old: Lines,
  next: Lines,
): readonly { added: boolean; removed: boolean; value: Lines }[] {
  const [start, end] = commonEnds(old, next);
  return [
    { added: false, removed: false, value: old.slice(0, start) },
    { added: false, removed: true, value: old.slice(start, old.length - end) },
    { added: true, removed: false, value: next.slice(start, next.length - end) },
    { added: false, removed: false, value: old.slice(old.length - end) },
  ];
}

function sameRows(lines: Lines, isFirst: boolean, isLast: boolean): readonly DiffRow[] {
  const [head, tail] = [isFirst ? 0 : CONTEXT_LINES, isLast ? 0 : CONTEXT_LINES];
  const hidden = lines.length - head - tail;
  if (hidden <= 1) return lines.map(sameRow);
  const gap: DiffRow = { type: 'gap', of: 'same', lines: hidden };
  return [...lines.slice(0, head).map(sameRow), gap, ...lines.slice(head + hidden).map(sameRow)];
}

function sameRow(line: string): DiffRow {
  return { type: 'same', parts: [cut(line, CONTEXT_CHARACTERS), '', ''] };
}

function changedRows(type: LineType, lines: Lines, others: Lines | undefined): readonly DiffRow[] {
  const rows = lines.slice(0, RUN_LINES).map((line, at): DiffRow => {
    const other = others?.[at];
    if (other === undefined) return { type, parts: [cut(line, CHANGED_CHARACTERS), '', ''] };
    // Compare by code point, so that no character is split.
    const all = Array.from(line);
    const [start, end] = commonEnds(all, Array.from(other));
    const from = Math.max(0, start - CONTEXT_CHARACTERS);
    const parts = [
      `${from > 0 ? '… ' : ''}${all.slice(from, start).join('')}`,
      cut(all.slice(start, all.length - end).join(''), CHANGED_CHARACTERS),
      cut(all.slice(all.length - end).join(''), CONTEXT_CHARACTERS),
    ] as const;
    return { type, parts };
  });
  const hidden = lines.length - rows.length;
  return hidden > 0 ? [...rows, { type: 'gap', of: type, lines: hidden }] : rows;
}

/** Returns the lengths of the common prefix and the common suffix, which never overlap. */
export function commonEnds<Unit>(
  a: ArrayLike<Unit>,
  b: ArrayLike<Unit>,
): readonly [start: number, end: number] {
  const most = Math.min(a.length, b.length);
  let [start, end] = [0, 0];
  while (start < most && a[start] === b[start]) start += 1;
  while (start + end < most && a[a.length - 1 - end] === b[b.length - 1 - end]) end += 1;
  return [start, end];
}

function cut(text: string, characters: number): string {
  return text.length > characters ? `${text.slice(0, characters)} …` : text;
}
