/** The formats of `synod apply` and `synod render`, without a cluster. */
import fs from 'node:fs';
import path from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import type { Entry } from '../../src/cli/config/entry.ts';
import { asOneTree, byName, variablesOf } from '../../src/cli/config/names.ts';
import { readSource } from '../../src/cli/config/source.ts';
import { jsonEntries, yamlEntries } from '../../src/cli/config/tree-reader.ts';
import { jsonText, yamlText } from '../../src/cli/config/tree-writer.ts';
import { Output } from '../../src/cli/output.ts';
import { Item } from '../../src/client/item.ts';
import { LITERAL_TYPE } from '../../src/kv/literal-types.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const SINK = { write: () => true, once: () => undefined };
const tricky = fc.constantFrom(...`'"\\$\`#;: \t\r\n\u0085\u2028\uFEFF关{}[]-*&!a0/`.split(''));
const anyText = fc.oneof(fc.string({ unit: tricky }), fc.string({ unit: 'binary' }));

const mapOf = (entries: Iterable<Entry>) =>
  new Map(Array.from(entries, ({ name, text }) => [name, text]));

function folderWith(files: Readonly<Record<string, string | Buffer>>): string {
  const folder = temporaryFolder();
  for (const [name, content] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    fs.writeFileSync(path.join(folder, name), content);
  }
  return folder;
}

async function keysIn(place: string) {
  const { keys } = await readSource(place, { prefix: 'p/' }, new Output(SINK, SINK, {}));
  return Object.fromEntries(
    keys.map(({ key, value }) => [key.toString().slice(2), value.toString()]),
  );
}

const keysOf = (name: string, content: string | Buffer) =>
  keysIn(path.join(folderWith({ [name]: content }), name));

function readOf(values: Readonly<Record<string, string>>) {
  const rest = { revision: 1, createRevision: 1, version: 1 };
  const items = Object.entries(values).map(([name, value]) => {
    const contentType = value === '{}' ? LITERAL_TYPE : 'text/plain';
    return new Item({ key: `p/${name}`, value, contentType, ...rest });
  });
  return { revision: 1, prefixes: [{ prefix: 'p/', items }] };
}

const overlaid = (...layers: Readonly<Record<string, string>>[]): unknown => {
  const prefixes = layers.flatMap((values) => readOf(values).prefixes);
  return JSON.parse(jsonText(asOneTree({ revision: 1, prefixes })));
};

test('any names and values survive JSON and YAML', () => {
  const name = fc.oneof(
    anyText,
    fc.constantFrom('a', 'a/b', 'a/b/c', 'a/', '<<', '__proto__', 'x'.repeat(1_100)),
  );
  fc.assert(
    fc.property(fc.array(fc.tuple(name, anyText)), (pairs) => {
      const values = new Map(pairs);
      const items = byName(readOf(Object.fromEntries(values)));
      expect(mapOf(jsonEntries(jsonText(items)))).toEqual(values);
      expect(mapOf(yamlEntries(yamlText(items)))).toEqual(values);
      expect(parse(yamlText(items))).toEqual(JSON.parse(jsonText(items)));
    }),
    { numRuns: 300 },
  );
});

test('any tree comes back as it was', () => {
  const name = fc.string({ unit: fc.constantFrom('a', '/', '~', '0', '1'), maxLength: 3 });
  const objectOf = (value: fc.Arbitrary<unknown>) =>
    fc.dictionary(name, fc.oneof(name, value), { maxKeys: 6, noNullPrototype: true });
  fc.assert(
    fc.property(objectOf(objectOf(objectOf(name))), (tree) => {
      const entries = jsonEntries(JSON.stringify(tree));
      const items = asOneTree(readOf(Object.fromEntries(mapOf(entries))));
      expect(items.size).toBe(entries.length);
      expect(JSON.parse(jsonText(items))).toEqual(tree);
      expect(parse(yamlText(items))).toEqual(tree);
    }),
    { numRuns: 300 },
  );
});

test('an empty object adds to an object, and replaces a value', () => {
  expect(overlaid({ 'a/b': '1', c: '2' }, { a: '{}', c: '{}' })).toEqual({ a: { b: '1' }, c: {} });
  expect(overlaid({ a: '{}', 'a/b': '{}', 'a/b/c': '1' })).toEqual({ a: { b: { c: '1' } } });
});

test('two keys that would be written as one name are refused', () => {
  expect(() => overlaid({ a: '1', 'a/b': '2', 'a~1b': '3' })).toThrow('the same name');
});

test('a slash in a name becomes _ in a variable, and an empty object is none', () => {
  const variables = variablesOf(readOf({ 'types/text~1html': 'gzip', env: '{}' }), {});
  expect(Object.fromEntries(variables)).toEqual({ types_text_html: 'gzip' });
});

test("a later prefix's value replaces a whole object, and its object a value", () => {
  const defaults = { 'db/host': 'a', 'db/pool/size': '1', dbs: 'b' };
  expect(overlaid(defaults, { db: 'x' })).toEqual({ db: 'x', dbs: 'b' });
  expect(overlaid(defaults, { db: 'x' }, { 'db/h/i': 'c' })).toEqual({
    db: { h: { i: 'c' } },
    dbs: 'b',
  });
  expect(overlaid(defaults, { 'db/pool': 'x' })).toEqual({
    db: { host: 'a', pool: 'x' },
    dbs: 'b',
  });
  expect(overlaid({}, { db: 'x', 'db/h': 'y' })).toEqual({ db: 'x', 'db/h': 'y' });
});

test.for([
  [
    'a.yaml',
    'a: "no"\nb: 010\nc:\n  d: 1.10\n  e: 18446744073709551615\nf: [1, "x"]\ng: |\n  one\n  two\n',
  ],
  [
    'a.json',
    '{\n"a":"no","b":"010", // why\n"c":{"d":1.10,"e":18446744073709551615},"f":[1,"x"],"g":"one\\ntwo\\n"}',
  ],
])('%s keeps its text, also as Windows saves it', async ([name = '', text = '']) => {
  const expected = {
    a: 'no',
    b: '010',
    'c/d': '1.10',
    'c/e': '18446744073709551615',
    f: '[1,"x"]',
    g: 'one\ntwo\n',
  };
  const windows = `\uFEFF${text.replaceAll('\n', '\r\n')}`;
  const oldMac = text.replaceAll('\n', '\r');
  for (const content of [text, windows, oldMac, Buffer.from(windows, 'utf16le')])
    expect(await keysOf(name, content)).toEqual(expected);
});

test('.env files and merge keys are read as people write them', async () => {
  const env =
    '\uFEFF# why\r\nexport A = 010 # note\r\nB=C:\\new#1\r\n\r\nC="one\r\ntwo\\n$A"\r\nD=\r\nE= # none\r\n';
  expect(await keysOf('.env', env)).toEqual({
    A: '010',
    B: 'C:\\new#1',
    C: 'one\ntwo\n$A',
    D: '',
    E: '',
  });
  expect(await keysOf('.env', '# why\rA=1\rB=2\r')).toEqual({ A: '1', B: '2' });
  await expect(keysOf('.env', Buffer.from('A=é', 'latin1'))).rejects.toThrow('.env is not UTF-8');
  const merged = await keysOf('a.yml', '---\nbase: &b {x: 1, y: 2}\nown:\n  y: 3\n  <<: *b\n');
  expect(merged).toEqual({ 'base/x': '1', 'base/y': '2', 'own/x': '1', 'own/y': '3' });
});

test.for([
  ['.env', 'A=1\n\nA=2', 'line 3: "A" is already in line 1'],
  ['.env', 'A=1\nB="open\nC=3', 'line 2: the quote is never closed'],
  ['.env', 'A=1\njust words', 'line 2: expected NAME=VALUE'],
  ['.env', 'A="a" b', 'line 1: there is more'],
  ['a.json', '{"a":{"b":1},\n"a":{"c":2}}', 'line 2: "a" is already in line 1'],
  ['a.json', '{\n"a":', 'line 2: this is not JSON: value expected'],
  ['.env', 'A=1\nB=2\rC=3\n', 'line 2: there is a carriage return'],
  ['a.yaml', 'a: 1\n<<<<<<< HEAD\nb: 2\n', 'line 2: this is a conflict marker'],
  ['a.json', '{"key":"q/a","value":"","encoding":"utf8"}', 'looks like an export'],
  ['a.json', '{"a":"\\ud800"}', 'line 1: this is half'],
  ['a.yaml', 'a: 1\nb: 2\na: 3', 'line 3: "a" is already in line 1'],
  ['a.yaml', 'a: 1\n---\nb: 2', 'line 3: a second document'],
  ['a.yaml', 'a: 1\nb: !Ref c', 'line 2: the tag !Ref is not supported'],
  ['a.yaml', 'a: &a\n  b: *a', 'line 2: this alias is inside its own anchor'],
  ['a.yaml', '- a', 'line 1: the top level is a list'],
  ['a.json', '[1]', 'line 1: the top level is a list'],
  ['a.yaml', 'a', 'line 1: expected an object'],
  [
    'a.ndjson',
    '{"key":"p/a","value":""}\n{"key":"p/a","value":""}',
    'line 2: "p/a" is already in line 1',
  ],
  ['a.ndjson', '{"key":"q/a","value":""}', 'outside of --prefix'],
])('%s with %j is refused', async ([name = '', text = '', problem]) => {
  await expect(keysOf(name, text)).rejects.toThrow(problem);
});

test('a folder is read without leftovers, and its links stay inside', async () => {
  const folder = folderWith({
    'a/b': '1\r\n',
    '.env': '2',
    '.git/config': '',
    'a/.b.swp': '',
    'a/b~': '',
  });
  fs.symlinkSync('a', path.join(folder, 'same'));
  expect(await keysIn(folder)).toEqual({ 'a/b': '1\r\n', '.env': '2', 'same/b': '1\r\n' });
  for (const [target, problem] of [
    ['..', 'leads out'],
    ['.git/config', 'into .git'],
    ['.', 'contains it'],
    ['none', 'to nothing'],
  ]) {
    fs.symlinkSync(target ?? '', path.join(folder, 'link'));
    await expect(keysIn(folder)).rejects.toThrow(problem);
    fs.unlinkSync(path.join(folder, 'link'));
  }
});

test('keys set no variable that takes over a program, unless it is allowed', () => {
  for (const name of [
    'PATH',
    'LD/PRELOAD',
    'node.options',
    'https_proxy',
    'BASH_ENV',
    'SYNOD_ENDPOINTS',
  ])
    expect(() => variablesOf(readOf({ [name]: 'x' }), {})).toThrow('can take over a program');
  expect(() => variablesOf(readOf({ 'a/b': '', a_b: '' }), {})).toThrow(
    'are both the variable a_b',
  );
  expect(() => variablesOf(readOf({ 'A=B': '' }), {})).toThrow('no name for a variable');
  const allowed = variablesOf(readOf({ path: '/x', 'db/host': 'h', NODE_ENV: 'test' }), {
    allow: ['PATH'],
    upper: true,
  });
  expect(Object.fromEntries(allowed)).toEqual({ PATH: '/x', DB_HOST: 'h', NODE_ENV: 'test' });
});
