/** Parses JSON, which may have comments and trailing commas. Numbers keep their text. */
import { printParseErrorCode, visit } from 'jsonc-parser';
import { repeated } from './entry.ts';
import { checkDepth, Tally } from './file-limits.ts';
import { type Fields, type List, listAtTop, malformed, type Value } from './tree.ts';

export function jsonTree(text: string): Value | undefined {
  const top: List = { type: 'list', items: [], line: 1 };
  const open: (List | Fields)[] = [];
  const tally = new Tally();
  let [name, nameLine] = ['', 0];
  const add = (value: Value): void => {
    tally.add(value.line);
    const parent = open.at(-1) ?? top;
    if (parent === top && value.type === 'list')
      throw listAtTop(
        value.line,
        'if it is an export of Consul, give it by itself:  --format export',
      );
    if (parent.type === 'list') parent.items.push(value);
    else {
      const first = parent.fields.get(name);
      if (first !== undefined) throw repeated(name, nameLine, first.line);
      parent.fields.set(name, { value, line: nameLine });
    }
    if (value.type === 'list' || value.type === 'object') checkDepth(open.push(value), value.line);
  };
  // The parser counts lines from 0.
  visit(
    text,
    {
      onObjectBegin: (_at, _length, row) =>
        add({ type: 'object', fields: new Map(), line: row + 1 }),
      onArrayBegin: (_at, _length, row) => add({ type: 'list', items: [], line: row + 1 }),
      onObjectEnd: () => void open.pop(),
      onArrayEnd: () => void open.pop(),
      onObjectProperty: (property, _at, _length, row) => {
        [name, nameLine] = [property, row + 1];
      },
      onLiteralValue: (value: unknown, at, length, row) =>
        add(
          typeof value === 'string'
            ? { type: 'string', text: value, line: row + 1 }
            : { type: 'literal', text: text.slice(at, at + length), line: row + 1 },
        ),
      onError: (error, _at, _length, row) => {
        const words = printParseErrorCode(error).replaceAll(/\B(?=[A-Z])/g, ' ');
        throw malformed(text, row + 1, `this is not JSON: ${words.toLowerCase()}`);
      },
    },
    { allowTrailingComma: true, allowEmptyContent: true },
  );
  return top.items[0];
}
