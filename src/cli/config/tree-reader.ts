/**
 * Reads JSON and YAML as keys. Nested names are joined with `/`. A value keeps the text that it has in
 * the file, and a list is one value, in JSON without spaces.
 */
import { type Entry, type OnLoss, refusedAt } from './entry.ts';
import { checkDepth, type FolderTotals, Tally } from './file-limits.ts';
import { jsonTree } from './json-tree.ts';
import { type Fields, type List, listAtTop, type Value } from './tree.ts';
import { literalJson } from './yaml-literal.ts';
import { yamlTree } from './yaml-tree.ts';

export function jsonEntries(
  text: string,
  totals?: FolderTotals,
  onLoss?: OnLoss,
): readonly Entry[] {
  return entriesOf(jsonTree(text), new Tally(false, totals?.entries), onLoss);
}

export function yamlEntries(
  text: string,
  totals?: FolderTotals,
  onLoss?: OnLoss,
): readonly Entry[] {
  const { hasAliases, root } = yamlTree(text, totals);
  return entriesOf(root, new Tally(hasAliases, totals?.entries), onLoss);
}

function entriesOf(root: Value | undefined, tally: Tally, onLoss?: OnLoss): readonly Entry[] {
  if (root === undefined) return [];
  if (root.type === 'list') throw listAtTop(root.line);
  if (root.type !== 'object')
    throw refusedAt(root.line, 'expected an object with names and values');
  const entries: Entry[] = [];
  const addAll = ({ fields }: Fields, path: string, pathBytes: number, depth: number): void => {
    for (const [own, { line, value }] of fields) {
      const [name, nameBytes] = [path + own, pathBytes + Buffer.byteLength(own)];
      checkDepth(depth, line);
      if (isSplit(own, fields)) onLoss?.(line, 'a name with "/" is rendered as nested names');
      if (value.type === 'object') {
        if (value.fields.size === 0) onLoss?.(line, '{} gives no key, so it is not rendered');
        tally.add(line, nameBytes - pathBytes);
        addAll(value, `${name}/`, nameBytes + 1, depth + 1);
        continue;
      }
      tally.add(line, nameBytes + (value.type === 'list' ? 0 : Buffer.byteLength(value.text)));
      const text = value.type === 'list' ? listJson(value, tally, line, depth) : value.text;
      entries.push({ name, text, isLiteral: value.type !== 'string', line });
    }
  };
  addAll(root, '', 0, 1);
  return entries;
}

/** Beside a value `a`, the name `a/b` stays whole. Only then does `render` write such a name. */
function isSplit(name: string, siblings: Fields['fields']): boolean {
  const end = name.lastIndexOf('/');
  return end >= 0 && (siblings.get(name.slice(0, end))?.value.type ?? 'object') === 'object';
}

function listJson(list: List, tally: Tally, line: number, outerDepth: number): string {
  const parts: string[] = [];
  const write = (before: string, value: Value, depth: number): void => {
    const part = before + beginningOf(value);
    if (value !== list) tally.add(line, Buffer.byteLength(part));
    parts.push(part);
    if ('text' in value) return;
    checkDepth(depth, line);
    let comma = '';
    if (value.type === 'list')
      for (const item of value.items) {
        write(comma, item, depth + 1);
        comma = ',';
      }
    else
      for (const [name, field] of value.fields) {
        write(`${comma}${JSON.stringify(name)}:`, field.value, depth + 1);
        comma = ',';
      }
    parts.push(value.type === 'list' ? ']' : '}');
  };
  write('', list, outerDepth + 1);
  return parts.join('');
}

/** All of a scalar, and the bracket that opens anything else. */
function beginningOf(value: Value): string {
  if (value.type === 'list') return '[';
  if (value.type === 'object') return '{';
  const json = value.type === 'string' ? JSON.stringify(value.text) : literalJson(value.text);
  if (json !== undefined) return json;
  throw refusedAt(
    value.line,
    `a list is stored as JSON, which has no ${value.text}`,
    'put it into quotes, or use a number',
  );
}
