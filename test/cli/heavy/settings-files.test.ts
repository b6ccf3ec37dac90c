/** Reading JSON, YAML and `.env` files, and writing `.env` files, without a cluster. */
import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { shellText } from '../../../src/cli/config/env-writer.ts';
import { formatOfName } from '../../../src/cli/config/formats.ts';
import { fileEntries } from '../../../src/cli/config/settings-file.ts';
import { withStoredNames } from '../../../src/cli/config/stored-names.ts';
import { Item } from '../../../src/client/item.ts';
import { anyValue, envFileOf, isWritten, ORDINARY_VALUES } from '../../support/env-values.ts';

/** Strings are in quotes, and literals are not. */
async function read(name: string, text: string, isStated = false) {
  const format = formatOfName(name);
  if (format === undefined || format === 'export') throw new Error(`${name} has no settings`);
  const entries = await fileEntries(name, format, Buffer.from(text), isStated);
  return Object.fromEntries(
    entries.map((one) => [one.name, one.isLiteral ? one.text : `"${one.text}"`]),
  );
}

const times = (count: number, textOf: (at: number) => string): string =>
  Array.from({ length: count }, (_, at) => textOf(at)).join('');

test.for([
  ['false', 'false', 'false'],
  ['True', 'True', 'true'],
  ['~', '~', 'null'],
  ['', '', 'null'],
  ['1.10', '1.10', '1.10'],
  ['18446744073709551615', '18446744073709551615', '18446744073709551615'],
  ['0x1F', '0x1F', '31'],
  ['+1', '+1', '1'],
  ['.5', '.5', '0.5'],
  ['1.', '1.', '1.0'],
  ['!!int "8080"', '8080', '8080'],
  ['!!float 1', '1.0', '1.0'],
  ['!!float 1e3', '1e3', '1e3'],
  ['1.5e+3', '1.5e+3', '1.5e+3'],
  ['!!bool FALSE', 'FALSE', 'false'],
  ['!!null ""', '', 'null'],
  ['!!seq [!!map {a: 1}]', '[{"a":1}]', '[{"a":1}]'],
])('YAML %j is a literal', async ([written, alone, inList]) => {
  const entries = await read('a.yaml', `a: ${written}\nb:\n- ${written}\n`);
  expect(entries).toEqual({ a: alone, b: `[${inList}]` });
});

test.for([
  ['"8080"', '8080'],
  ['!!str 1', '1'],
  ['! true', 'true'],
  ['"no"', 'no'],
  ['!!str off', 'off'],
  ['!!timestamp 2001-12-14', '2001-12-14'],
  ...['-.5', '+.5'].map((text) => [text, text]),
  ...['none', '010', '1_000', '0o17', '12e4567', '12:30', '2001-12-14'].map((text) => [text, text]),
])('YAML %j is a string', async ([written, text]) => {
  const entries = await read('a.yaml', `a: ${written}\nb:\n- ${written}\n`);
  expect(entries).toEqual({ a: `"${text}"`, b: `["${text}"]` });
});

test('each word that only some YAML readers take for a boolean is named, unless it is a name', async () => {
  const text = 'a: no\non: "no"\nb: {c: Off}\nd:\n- YES\n- n\nno: nO\n';
  await expect(read('a.yaml', text)).rejects.toMatchObject({
    message: expect.stringContaining('a.yaml, lines 1, 3, 5, 6: '),
    hints: [expect.stringMatching(/true or false.*quotes/)],
  });
});

test('the advice for two merge keys keeps the settings of both', async () => {
  const start = 'a: &a {p: 1}\nb: &b {q: 2}\nc:\n';
  await expect(read('a.yaml', `${start}  <<: *a\n  <<: *b\n`)).rejects.toMatchObject({
    message: expect.stringContaining('line 5: "<<" is already in line 4'),
    hints: [expect.stringContaining('<<: [*a, *b]')],
  });
  expect(await read('a.yaml', `${start}  <<: [*a, *b]`)).toMatchObject({ 'c/p': '1', 'c/q': '2' });
});

test('a list loses its comments, spaces and last comma, and its numbers keep their text', async () => {
  const text = '{"a": [ 1.10, // why\n 1E3, /* so */ {"2": "\\u00e9 ", "1": [ ], }, null,\n]}';
  expect(await read('a.json', text)).toEqual({ a: '[1.10,1E3,{"2":"é ","1":[]},null]' });
});

test('merge keys may have their tag, and an alias means the last anchor before it', async () => {
  const text = `%YAML 1.1\n---\na: &x {p: 1}\nb: {!!merge <<: *x}\nc: &x {p: 2, q: 2}
d: [{<<: [{p: 3}, *x]}]\ne: {"<<": 4}\n`;
  expect(await read('a.yaml', text)).toEqual({
    'a/p': '1',
    'b/p': '1',
    'c/p': '2',
    'c/q': '2',
    d: '[{"p":3,"q":2}]',
    'e/<<': '4',
  });
});

test('a bracket may close under the name that opened it', async () => {
  expect(await read('a.yaml', 'a: [\n  1,\n]\n')).toEqual({ a: '[1]' });
});

test('errors have their stack again after YAML was refused', async () => {
  await expect(read('a.yaml', `a: ${'['.repeat(999)}`)).rejects.toThrow('nested');
  expect(new Error('later').stack).toContain('settings-files.test.ts');
});

test('a .env file keeps a backslash that escapes nothing', async () => {
  const entries = await read('.env', 'A="\\\\n\\q\\t\\"\\$\\`\\\n."');
  expect(entries).toEqual({ A: '"\\n\\q\t"$`."' });
});

test('backticks in a .env file are quotes', async () => {
  const entries = await read('.env', 'A=`it\'s "a"\n\\n #1` # why\nB=a`b`');
  expect(entries).toEqual({ A: '"it\'s "a"\n\\n #1"', B: '"a`b`"' });
});

const bomb = (first: string, rest: (alias: string) => string): string =>
  `a0: &a0 ${first}\n${times(9, (at) => `a${at + 1}: &a${at + 1} ${rest(`*a${at}`)}\n`)}`;
const nine = (alias: string): string => `{${times(9, (at) => `k${at}: ${alias}, `)}}`;

test.for([
  ['a.yaml', 'line 2: the tag !!binary', 'a: 1\nb: !!binary aGk='],
  ['a.yaml', 'line 1: the tag !!set', 'a: !!set {x, y}'],
  ['a.yaml', 'line 1: the tag !!omap', 'a: !!omap [x: 1]'],
  ['a.yaml', 'line 1: the tag !!pairs', 'a: [!!pairs [x: 1]]'],
  ['a.yaml', 'line 1: the tag !!merge', '!!merge a: {}'],
  ['a.yaml', 'line 1: the tag !!str', 'a: !!str {b: 1}'],
  ['a.yaml', 'line 1: the tag !!map', 'a: !!map b'],
  ['a.yaml', 'line 1: not every YAML reader', 'a: !!int 010'],
  ['a.yaml', 'line 1: not every YAML reader', 'a: !!null x'],
  ['a.yaml', 'line 2: a list is stored as JSON, which has no .inf', 'a:\n- .inf'],
  ['a.yaml', 'line 4: a second document', 'a: 1\n---\n---\nb: 2'],
  ['a.json', 'line 2: "b" is already in line 1', '{"a":[{"b":1,\n"b":2}]}'],
  ['.env', 'line 1: the quote is never closed', 'A=`a\nB="b"'],
  ['a.yaml', 'aliases written out, the file has more than 32 MiB', bomb('x'.repeat(20_000), nine)],
  ['a.yaml', 'aliases written out, the file has more than 200,000 values', bomb('{}', nine)],
  ['a.yaml', 'more than 200,000 values', bomb('[]', (alias) => `[${`${alias},`.repeat(9)}]`)],
  ['a.json', 'more than 32 MiB', `{"${'x'.repeat(99_999)}":{${times(400, (at) => `"${at}":1,`)}}}`],
  ['a.json', 'line 1: this is nested more than 500', `{"a":${'['.repeat(99_999)}`],
  ['a.yaml', 'line 1: this is nested more than 500', `a: ${'['.repeat(9_999)}`],
  ['a.yaml', 'line 2: this is nested more than 500', `a:\n${'- '.repeat(9_999)}`],
  [
    'a.yaml',
    'nested more than 500',
    `a0: &a0 1\n${times(600, (at) => `a${at + 1}: &a${at + 1} [*a${at}]\n`)}`,
  ],
  ['a.yaml', 'more than 400,000 YAML tokens', `a: |\n x${'\n'.repeat(400_000)} y`],
  ['a.yaml', 'more than 400,000 YAML tokens', `a: "${'x'.repeat(5_000_000)}"`],
  ['a.yaml', 'more than 400,000 YAML tokens', `a: "${'\\q'.repeat(400_000)}"`],
  ['a.yaml', 'more than 400,000 YAML tokens', `a: '${"''".repeat(400_000)}'`],
  ['a.yaml', 'more than 400,000 YAML tokens', '---\n'.repeat(40_000)],
  ['a.yaml', 'more than 400,000 YAML tokens', `a: [${'{},'.repeat(80_000)}]`],
  ...['a.yaml', '.env'].map((name) => [name, 'than 5 MiB', ' '.repeat(5 * 2 ** 20 + 1)]),
  ['a.json', 'than 16 MiB', ' '.repeat(16 * 2 ** 20 + 1)],
])('%s is refused: %s', async ([name = '', problem, text = '']) => {
  const reading = read(name, text);
  await expect(reading).rejects.toThrow(problem);
  await expect(reading).rejects.toThrow(name);
});

test.for(['a.json', 'a.yaml'])('%s may be nested 500 levels deep', async (name) => {
  const text = `${'{"a":'.repeat(500)}1${'}'.repeat(500)}`;
  expect(await read(name, text)).toEqual({ [`${'a/'.repeat(499)}a`]: '1' });
});

test('JSON may be larger than YAML', async () => {
  expect(await read('a.json', `{"a":1${' '.repeat(6_000_000)}}`)).toEqual({ a: '1' });
});

test('a .json file that looks like an export is settings only if --format says so', async () => {
  const one = '{"key":"a","value":"b","encoding":"utf8"}';
  for (const text of [one, `${one}\r\n${one}`, '{"header":{"cluster_id":1}}'])
    await expect(read('a.json', text)).rejects.toThrow('a.json is named as JSON, but looks like');
  expect(await read('a.json', one, true)).toEqual({ key: '"a"', value: '"b"', encoding: '"utf8"' });
});

test('what is written to a .env file is read back', async () => {
  const values = [...ORDINARY_VALUES, ...fc.sample(anyValue, 1_000).filter(isWritten)];
  const variables = Object.fromEntries(values.map((value, at) => [`V${at}`, value]));
  const entries = await read('.env', envFileOf(variables));
  expect(Object.values(entries)).toEqual(values.map((value) => `"${value}"`));
});

test.for([
  ['{"note":"it\'s late"}', 'an apostrophe and a double quote'],
  ["it's `id`", 'an apostrophe and a backtick'],
  ["it's $HOME", 'an apostrophe and a $'],
  ["it's C:\\new", 'an apostrophe and a backslash'],
  ['a\r\nb', 'a carriage return'],
  ['\\\\server', 'two backslashes'],
  ['C:\\', 'two backslashes in a row, or one at its end'],
  ['${HOME:-/}', 'a ${...}'],
])('%j is not written to a .env file', ([value = '', problem]) => {
  expect(() => envFileOf({ A: value })).toThrow(`the key "p/A" has ${problem}`);
});

test('a shell gets every value, also those that no .env file can hold', () => {
  const values = ['C:\\tmp\\', `it's "\${HOME}"\r\n`, ...fc.sample(anyValue, 300)];
  const variables = Object.fromEntries(values.map((value, at) => [`V${at}`, value]));
  expect(() => envFileOf(variables)).toThrow(
    expect.objectContaining({
      hints: expect.arrayContaining([expect.stringMatching(/--format shell/)]),
    }),
  );
  const input = `${envFileOf(variables, shellText)}exec "$0" -p 'JSON.stringify(process.env)'`;
  const printed = execFileSync('sh', ['-c', input, process.execPath], { encoding: 'utf8' });
  expect(JSON.parse(printed)).toMatchObject(variables);
});

/** The keys that these variables go to, if the stored keys have the value `old`. */
function keysFor(variables: Readonly<Record<string, string>>, stored: string, upper = false) {
  const rest = {
    value: 'old',
    contentType: 'text/plain',
    revision: 1,
    createRevision: 1,
    version: 1,
  };
  const items = stored.split(' ').map((name) => new Item({ key: `p/${name}`, ...rest }));
  const wanted = Object.entries(variables).map(([name, value]) => ({
    key: Buffer.from(`p/${name}`),
    value: Buffer.from(value),
    envPrefix: 'p/',
  }));
  return withStoredNames(wanted, items, { upper }).map(({ key }) => key.toString());
}

test('a variable changes a key of another case only with --upper', () => {
  expect(() => keysFor({ PORT: 'new' }, 'port')).toThrow('PORT only with --upper');
  expect(keysFor({ PORT: 'new', DB_HOST: 'new' }, 'port db/host', true)).toEqual([
    'p/port',
    'p/db/host',
  ]);
  expect(() => keysFor({ PORT: 'old' }, 'port')).toThrow('PORT only with --upper');
  expect(keysFor({ db_host: 'new', DB_HOST: 'new' }, 'db/host')).toEqual([
    'p/db/host',
    'p/DB_HOST',
  ]);
  expect(keysFor({ PORT: 'new' }, 'port PORT')).toEqual(['p/PORT']);
  expect(() => keysFor({ a_b: 'new' }, 'a/b a.b')).toThrow('can mean "p/a/b" or "p/a.b"');
});
