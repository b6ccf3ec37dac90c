/**
 * Reads JSON and YAML as keys. Nested names are joined with `/`. A value keeps the text that it has in
 * the file, and a list is one value, in JSON.
 */
import {
  type Node as JsonNode,
  type ParseError,
  parseTree,
  printParseErrorCode,
} from 'jsonc-parser';
import {
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  LineCounter,
  parseAllDocuments,
  type YAMLMap,
} from 'yaml';
import { type Entry, refusedAt, refuseRepeated } from './entry.ts';
import { literalType } from './yaml-literal.ts';

const TOP = 'expected an object with names and values';
const JSON_LITERAL = /^(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)$/;
/** A few aliases of aliases can stand for billions of values, and one can contain itself. */
const MAX_NODES = 5_000_000;
const MAX_DEPTH = 800;

export function jsonEntries(text: string): Iterable<Entry> {
  const lines = new LineCounter();
  for (const { index } of text.matchAll(/^|(?<=\n)/g)) lines.addNewLine(index);
  const lineOf = ({ offset }: { readonly offset: number }): number => lines.linePos(offset).line;
  const errors: ParseError[] = [];
  const root = parseTree(text, errors, { allowTrailingComma: true, allowEmptyContent: true });
  const [error] = errors;
  if (error !== undefined) {
    const words = printParseErrorCode(error.error).replaceAll(/\B(?=[A-Z])/g, ' ');
    throw malformed(text, lineOf(error), `this is not JSON: ${words.toLowerCase()}`);
  }
  if (root === undefined) return [];
  if (root.type !== 'object') throw refusedAt(lineOf(root), TOP);
  function* entriesOf(object: JsonNode, path: string): Iterable<Entry> {
    const seen = new Map<string, number>();
    for (const { children: [key, value] = [] } of object.children ?? []) {
      if (key === undefined || value === undefined) continue;
      const [name, line] = [path + String(key.value), lineOf(key)];
      refuseRepeated(seen, name, line);
      const written = text
        .slice(value.offset, value.offset + value.length)
        .replaceAll('\r\n', '\n');
      if (value.type === 'object') yield* entriesOf(value, `${name}/`);
      else
        yield {
          name,
          line,
          text: value.type === 'string' ? String(value.value) : written,
          isLiteral: value.type !== 'string',
        };
    }
  }
  return entriesOf(root, '');
}

export function yamlEntries(text: string): Iterable<Entry> {
  const lineCounter = new LineCounter();
  const lineOf = (node: unknown): number =>
    lineCounter.linePos((isNode(node) && node.range?.[0]) || 0).line;
  // The failsafe schema has only strings, so `no` and `010` stay as they are.
  const options = { lineCounter, schema: 'failsafe', uniqueKeys: false, prettyErrors: false };
  const [document, second] = parseAllDocuments(text, options);
  if (document === undefined) return [];
  const [error] = [...document.errors, ...document.warnings];
  if (error !== undefined)
    throw malformed(text, lineCounter.linePos(error.pos[0]).line, error.message);
  if (second?.contents && second.contents.toString() !== '')
    throw refusedAt(
      lineOf(second.contents),
      'a second document begins',
      'give each document a file of its own',
    );
  let nodes = 0;
  const resolved = (node: unknown, depth: number): unknown => {
    if ((nodes += 1) > MAX_NODES || depth > MAX_DEPTH)
      throw refusedAt(lineOf(node), 'the aliases or the nesting have no end');
    const target = isAlias(node) ? node.resolve(document) : node;
    if (target === undefined)
      throw refusedAt(
        lineOf(node),
        'this alias has no anchor',
        'put a value that begins with * into quotes',
      );
    return target;
  };
  /** With those of merge keys (`<<`), over which the map's own win. */
  const fieldsOf = (
    map: YAMLMap,
    depth: number,
  ): ReadonlyMap<string, readonly [unknown, number]> => {
    const fields = new Map<string, readonly [unknown, number]>();
    const seen = new Map<string, number>();
    for (const { key, value: written } of map.items) {
      if (!isScalar(key)) throw refusedAt(lineOf(key), 'a name must be text');
      const [name, value] = [String(key.value), resolved(written, depth)];
      refuseRepeated(seen, name, lineOf(key));
      if (name !== '<<' || key.type !== 'PLAIN') {
        fields.set(name, [value, lineOf(key)]);
        continue;
      }
      for (const other of isSeq(value) ? value.items.map((one) => resolved(one, depth)) : [value]) {
        if (!isMap(other)) throw refusedAt(lineOf(key), 'only objects can be merged');
        for (const field of fieldsOf(other, depth + 1))
          if (!fields.has(field[0])) fields.set(...field);
      }
    }
    return fields;
  };
  const jsonOf = (node: unknown, depth: number): string => {
    if (isSeq(node))
      return `[${node.items.map((one) => jsonOf(resolved(one, depth), depth + 1)).join()}]`;
    if (isMap(node)) {
      const fields = Array.from(
        fieldsOf(node, depth),
        ([name, [value]]) => `${JSON.stringify(name)}:${jsonOf(value, depth + 1)}`,
      );
      return `{${fields.join()}}`;
    }
    const isLiteral =
      isScalar(node) && node.type === 'PLAIN' && !node.tag && JSON_LITERAL.test(scalarText(node));
    return isLiteral ? scalarText(node) : JSON.stringify(scalarText(node));
  };
  function* entriesOf(map: YAMLMap, path: string, depth: number): Iterable<Entry> {
    for (const [name, [value, line]] of fieldsOf(map, depth)) {
      if (isMap(value)) yield* entriesOf(value, `${path}${name}/`, depth + 1);
      else
        yield {
          name: path + name,
          line,
          text: isSeq(value) ? jsonOf(value, depth) : scalarText(value),
          isLiteral:
            !isScalar(value) ||
            (value.type === 'PLAIN' && !value.tag && literalType(scalarText(value)) !== undefined),
        };
    }
  }
  const { contents } = document;
  if (isMap(contents)) return entriesOf(contents, '', 0);
  if (!isSeq(contents) && scalarText(contents) === '') return [];
  throw refusedAt(lineOf(contents), TOP);
}

function malformed(text: string, line: number, problem: string): Error {
  const marker = text.split('\n').findIndex((one) => one.startsWith('<<<<<<< '));
  return marker < 0
    ? refusedAt(line, problem)
    : refusedAt(marker + 1, 'this is a conflict marker of git', 'finish the merge');
}

function scalarText(node: unknown): string {
  return isScalar(node) && typeof node.value === 'string' ? node.value : '';
}
