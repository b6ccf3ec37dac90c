/** Parses one YAML document, and resolves its tags, aliases and merge keys. Scalars keep their text. */
import {
  Composer,
  CST,
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  Lexer,
  LineCounter,
  type ParsedNode,
  Parser,
  type Scalar,
  type YAMLMap,
} from 'yaml';
import { CommandError, EXIT } from '../../process/exit-status.ts';
import { printable } from '../../process/terminal-text.ts';
import { countOf, newlinesIn, refusedAt, refuseRepeated } from './entry.ts';
import { checkDepth, type FolderTotals, IN_PARTS, SPLIT, Tally } from './file-limits.ts';
import { type Field, malformed, type Text, type Value } from './tree.ts';
import { BARE_EXPONENT, literalType, UNCLEAR_BOOLEAN } from './yaml-literal.ts';

const STANDARD = 'tag:yaml.org,2002:';
/** The failsafe schema has only strings, so every scalar arrives as it is written. */
const OPTIONS = { schema: 'failsafe', resolveKnownTags: false, uniqueKeys: false };
/** The parser takes about 200 bytes of memory for each. */
const MAX_TOKENS = 400_000;
/** Text in double quotes is built character by character, so this many cost as much as a token. */
const QUOTED_PER_TOKEN = 12;
const SHOWN_LINES = 50;
/** What opens a document or a collection costs more than one token. */
const OPENING_TOKENS = new Map([
  [CST.DOCUMENT, 10],
  ['---', 10],
  ['[', 3],
  ['{', 3],
]);

export function yamlTree(
  text: string,
  totals?: FolderTotals,
): { readonly root?: Value; readonly hasAliases: boolean } {
  const lines = new LineCounter();
  const lineAt = (offset: number): number => lines.linePos(offset).line;
  const resolver = new Resolver(lineAt, new Tally(true, totals?.merged));
  let root: Value | undefined;
  for (const document of documentsOf(parse(text, lines, totals))) {
    // Tags are judged below.
    const warnings = document.warnings.filter(({ code }) => code !== 'TAG_RESOLVE_FAILED');
    const error = document.errors[0] ?? warnings[0];
    if (error !== undefined) throw malformed(text, lineAt(error.pos[0]), error.message);
    const value = resolver.resolve(document.contents, 1);
    if (root !== undefined && !isEmpty(value))
      throw refusedAt(
        value.line,
        'a second document begins',
        'give each document a file of its own',
      );
    root ??= value;
  }
  const { hasAliases, unclearLines } = resolver;
  if (unclearLines.size > 0) throw unclearBooleans([...unclearLines]);
  return root === undefined || isEmpty(root) ? { hasAliases } : { root, hasAliases };
}

function unclearBooleans(lines: readonly number[]): Error {
  const more = lines.length > SHOWN_LINES ? ` and ${lines.length - SHOWN_LINES} more` : '';
  return new CommandError(
    EXIT.failed,
    `${lines.length > 1 ? 'lines' : 'line'} ${lines.slice(0, SHOWN_LINES).join(', ')}${more}: ` +
      'yes, no, on, off, y and n are booleans for some YAML readers, and text for others',
    ['write true or false, or put the word into quotes if it is text'],
  );
}

function isEmpty(value: Value): boolean {
  return 'text' in value && value.text === '';
}

/** The composer makes an `Error` for every mistake, and their stack traces would take seconds. */
function documentsOf(tokens: Iterable<CST.Token>): Document.Parsed[] {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    return Array.from(new Composer(OPTIONS).compose(tokens, true));
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** How many tokens this one counts as. Its lines, escapes and quotes each cost memory. */
function weightOf(source: string): number {
  if (source.length === 1 || source === '---') return OPENING_TOKENS.get(source) ?? 1;
  const lines = newlinesIn(source) || 1;
  // The lexer gives two tokens for a plain scalar, but one for a quoted one.
  if (source.startsWith("'")) return 1 + lines + countOf("''", source);
  if (!source.startsWith('"')) return lines;
  return 1 + lines + countOf('\\', source) + Math.floor(source.length / QUOTED_PER_TOKEN);
}

/** Stops at too many tokens, and at too deep a nesting, which would overflow the composer's stack. */
function* parse(text: string, lines: LineCounter, totals?: FolderTotals): Generator<CST.Token> {
  const parser = new Parser(lines.addNewLine);
  const counts = totals ?? { tokens: 0 };
  lines.addNewLine(0);
  for (const source of new Lexer().lex(text)) {
    if ((counts.tokens += weightOf(source)) > MAX_TOKENS)
      throw refusedAt(
        lines.lineStarts.length,
        `the ${totals ? 'folder' : 'file'} has more than ${MAX_TOKENS.toLocaleString('en')} YAML tokens`,
        `${totals ? IN_PARTS : SPLIT}, or use JSON`,
      );
    for (const token of parser.next(source)) {
      if (token.type === 'error')
        throw malformed(text, lines.linePos(token.offset).line, token.message);
      yield token;
    }
    // The stack also holds the document and a scalar.
    checkDepth(parser.stack.length - 2, lines.lineStarts.length);
  }
  yield* parser.end();
}

/** Visits each node once, in the order of the file, so an alias finds the last anchor before it. */
class Resolver {
  hasAliases = false;
  readonly unclearLines = new Set<number>();
  readonly #lineAt: (offset: number) => number;
  /** `open` until the end of its value. */
  readonly #anchors = new Map<string, Value | 'open'>();
  readonly #merged: Tally;

  constructor(lineAt: (offset: number) => number, merged: Tally) {
    this.#merged = merged;
    this.#lineAt = lineAt;
  }

  resolve(node: ParsedNode | null, near: number, isName = false): Value {
    if (node === null) return { type: 'literal', text: '', line: near };
    const line = this.#lineAt(node.range[0]);
    if (isAlias(node)) return this.#aliased(node.source, line);
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, 'open');
    const tag = node.tag?.replace(STANDARD, '!!');
    if (!isScalar(node) && ![undefined, '!', isMap(node) ? '!!map' : '!!seq'].includes(tag))
      throw unsupported(tag ?? '', line);
    if (!isName && isPlain(node) && UNCLEAR_BOOLEAN.test(node.source)) this.unclearLines.add(line);
    let value: Value;
    if (isScalar(node)) value = textOf(node, tag, line);
    else if (isSeq(node))
      value = { type: 'list', items: node.items.map((one) => this.resolve(one, line)), line };
    else value = { type: 'object', fields: this.#fieldsOf(node), line };
    if (node.anchor !== undefined && this.#anchors.get(node.anchor) === 'open')
      this.#anchors.set(node.anchor, value);
    return value;
  }

  #aliased(name: string, line: number): Value {
    this.hasAliases = true;
    const value = this.#anchors.get(name);
    if (value === 'open')
      throw refusedAt(line, 'this alias is inside its own anchor, so the value has no end');
    if (value !== undefined) return value;
    throw refusedAt(line, 'this alias has no anchor', 'put a value that begins with * into quotes');
  }

  /** With those of a merge key (`<<`), over which the map's own win. */
  #fieldsOf(map: YAMLMap.Parsed): Map<string, Field> {
    const fields = new Map<string, Field>();
    const seen = new Map<string, number>();
    for (const { key, value: written } of map.items) {
      const line = this.#lineAt(key.range[0]);
      const name = isMergeKey(key) ? undefined : this.resolve(key, line, true);
      const value = this.resolve(written, line);
      if (name !== undefined && !('text' in name)) throw refusedAt(line, 'a name must be text');
      const firstMerge = name === undefined ? seen.get('<<') : undefined;
      if (firstMerge !== undefined)
        throw refusedAt(
          line,
          `"<<" is already in line ${firstMerge}`,
          'merge them in one line, in which the earlier anchor wins:  <<: [*a, *b]',
        );
      refuseRepeated(seen, name?.text ?? '<<', line);
      if (name === undefined) this.#merge(fields, value, line);
      else fields.set(name.text, { value, line });
    }
    return fields;
  }

  #merge(fields: Map<string, Field>, value: Value, line: number): void {
    for (const other of value.type === 'list' ? value.items : [value]) {
      if (other.type !== 'object') throw refusedAt(line, 'only objects can be merged');
      this.#merged.add(line);
      for (const [name, field] of other.fields) {
        this.#merged.add(line);
        if (!fields.has(name)) fields.set(name, field);
      }
    }
  }
}

function isPlain(node: ParsedNode): node is Scalar.Parsed {
  return isScalar(node) && node.type === 'PLAIN' && node.tag === undefined;
}

function isMergeKey(key: ParsedNode): boolean {
  if (!isScalar(key) || key.value !== '<<') return false;
  return key.tag === `${STANDARD}merge` || isPlain(key);
}

function textOf(node: Scalar.Parsed, tag: string | undefined, line: number): Text {
  const text = node.source;
  if (tag === undefined) {
    const isLiteral =
      node.type === 'PLAIN' && literalType(text) !== undefined && !BARE_EXPONENT.test(text);
    return { type: isLiteral ? 'literal' : 'string', text, line };
  }
  // A date without a tag is a string too.
  if (['!', '!!str', '!!timestamp'].includes(tag)) return { type: 'string', text, line };
  if (!['!!null', '!!bool', '!!int', '!!float'].includes(tag)) throw unsupported(tag, line);
  const written = tag === '!!float' && /^[+-]?\d+$/.test(text) ? `${text}.0` : text;
  if (tag === `!!${literalType(written)}`) return { type: 'literal', text: written, line };
  throw refusedAt(
    line,
    `not every YAML reader takes this value for the same ${tag}`,
    'write it as JSON would, or remove the tag',
  );
}

function unsupported(tag: string, line: number): Error {
  return refusedAt(
    line,
    `the tag ${printable(tag)} is not supported here`,
    tag === '!!binary'
      ? 'remove the tag to store the base64 text, or apply the bytes as a file in a folder'
      : 'remove the tag, or put it into quotes if it is part of the text',
  );
}
