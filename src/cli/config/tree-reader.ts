/**
 * Reads JSON and YAML as keys. Nested names are joined with `/`. A value keeps the text that it has in
 * the file, and a list is one value, in JSON without spaces.
 */
import { type Entry, refusedAt } from './entry.ts';
import { checkDepth, type FolderTotals, Tally } from './file-limits.ts';
import { jsonTree } from './json-tree.ts';
import { type Fields, type List, listAtTop, type Value } from './tree.ts';
import { EMPTY_OBJECT, escapedName } from './tree-names.ts';
import { literalJson } from './yaml-literal.ts';
import { yamlTree } from './yaml-tree.ts';

export function jsonEntries(text: string, totals?: FolderTotals): readonly Entry[] {
  return entriesOf(jsonTree(text), new Tally(false, totals?.entries));
}

export function yamlEntries(text: string, totals?: FolderTotals): readonly Entry[] {
  const { hasAliases, root } = yamlTree(text, totals);
  return entriesOf(root, new Tally(hasAliases, totals?.entries));
}

function entriesOf(root: Value | undefined, tally: Tally): readonly Entry[] {
  if (root === undefined) return [];
  if (root.type === 'list') throw listAtTop(root.line);
  if (root.type !== 'object')
    throw refusedAt(root.line, 'expected an object with names and values');
  const entries: Entry[] = [];
  const addAll = ({ fields }: Fields, path: string, pathBytes: number, depth: number): void => {
    for (const [written, { line, value }] of fields) {
      const own = keyPartOf(written, fields);
      const [name, nameBytes] = [path + own, pathBytes + Buffer.byteLength(own)];
      checkDepth(depth, line);
      if (value.type === 'object' && value.fields.size > 0) {
        tally.add(line, nameBytes - pathBytes);
        addAll(value, `${name}/`, nameBytes + 1, depth + 1);
        continue;
      }
      let text = 'text' in value ? value.text : EMPTY_OBJECT;
      tally.add(line, nameBytes + Buffer.byteLength(text));
      if (value.type === 'list') text = listJson(value, tally, line, depth);
      entries.push({ name, text, isLiteral: value.type !== 'string', line });
    }
  };
  addAll(root, '', 0, 1);
  return entries;
}

/** Beside a value `a`, the name `a/b` needs no escape: that is how `render` writes the key `a/b`. */
function keyPartOf(name: string, siblings: Fields['fields']): string {
  for (let end = name.indexOf('/'); end >= 0; end = name.indexOf('/', end + 1))
    if ((siblings.get(name.slice(0, end))?.value.type ?? 'object') === 'object')
      return escapedName(name);
  return name.split('/').map(escapedName).join('/');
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
