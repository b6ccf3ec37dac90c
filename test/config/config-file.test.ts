/** Configuration files as editors save them, and the errors for invalid ones. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { array, assert, constantFrom, jsonValue, property } from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { settingsIn } from '../../src/config/flags.ts';
import { loadConfig } from '../../src/config/config.ts';
import { readJson } from '../../src/config/handwritten-json.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'synod-config-file-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const SAMPLE = readFileSync('config/replica-1.json', 'utf8');

function load(content: string | Uint8Array) {
  const file = path.join(folder, 'replica.json');
  writeFileSync(file, content);
  const loaded = loadConfig({ flags: settingsIn(['--config', file]), env: {} });
  if (loaded.type !== 'refused') return loaded;
  return loaded.problems.map((problem) => problem.replace(`${file}: `, '')).join('\n');
}

const swapped = (text: string) => Buffer.from(text, 'utf16le').swap16();

describe('a file is read in the encoding in which it was saved', () => {
  const named = SAMPLE.replace('{', '{ "log": { "level": "debug" },').replace('data/', 'dätä/');

  test.each<[string, Uint8Array]>([
    ['UTF-8 with a byte order mark', Buffer.from(`\ufeff${named}`)],
    ['UTF-16, little-endian', Buffer.from(`\ufeff${named}`, 'utf16le')],
    ['UTF-16, big-endian', swapped(`\ufeff${named}`)],
    ['line ends of Windows', Buffer.from(named.replaceAll('\n', '\r\n'))],
    ['line ends of old Macs', Buffer.from(named.replaceAll('\n', '\r'))],
  ])('%s', (_name, bytes) => {
    expect(load(bytes)).toMatchObject({ type: 'config', config: { log: { level: 'debug' } } });
    expect(load(bytes)).toEqual(load(named));
  });

  test('a file in any other encoding is refused, because names would be garbled', () => {
    expect(load(Buffer.from(named, 'latin1'))).toBe('it is not UTF-8: save it as UTF-8');
    expect(load(Buffer.from([0xff, 0xfe, 0x7b]))).toMatch(/^it is not UTF-16LE: save it/);
    for (const bytes of [Buffer.from(SAMPLE, 'utf16le'), swapped(SAMPLE)])
      expect(load(bytes)).toMatch(/like UTF-16 without a byte order mark: save it as UTF-8$/);
  });
});

describe('an error has a line and a column, and says what to do', () => {
  test.each<[string, string, string]>([
    ['a comment', '{\n  // mine\n  "a": 1 }', 'line 2, column 3: JSON has no comments'],
    [
      'a comment behind a value',
      '{ "a": 1, /* x */ "b": 2 }',
      'line 1, column 11: JSON has no comments',
    ],
    ['a comment behind all', '{ "a": 1 }\n# x', 'line 2, column 1: JSON has no comments'],
    ['a comma too many', '{\n  "a": 1,\n}', 'line 2, column 9: a comma before the closing }'],
    ['one in a list', '{ "a": [1, 2,] }', 'line 1, column 13: a comma before the closing ]'],
    ['a missing comma', '{\r\n"a": 1\r\n"b": 2 }', 'line 3, column 1: a comma is missing before'],
    [
      'a missing brace at the end',
      '{ "a": {\n "b": 1\n}\n',
      'line 4, column 1: the text ends here, but a } is missing for the { in line 1, column 1',
    ],
    [
      'a missing brace further up',
      '{ "a": {\n "b": [1\n } }',
      'line 3, column 2: a comma is missing before this, or the ] that closes line 2',
    ],
    ['a list that does not end', '{ "a": [', 'a ] is missing for the [ in line 1, column 8'],
    ['a fence', '```json\n{}\n```', 'line 1, column 1: a Markdown code fence'],
    ['single quotes', "{ 'a': 1 }", 'line 1, column 3: strings need double quotes'],
    ['quotes of a word processor', '{ “a”: 1 }', 'line 1, column 3: strings need double quotes'],
    ['a name without quotes', '{ a: 1 }', 'line 1, column 3: a name in double quotes is missing'],
    ['a value without quotes', '{ "a": yes }', 'line 1, column 8: a string needs double quotes'],
    [
      'a path of Windows',
      '{ "a": "C:\\data" }',
      'line 1, column 8: a string with a tab or a single \\',
    ],
    [
      'an open quote',
      '{ "a": "b\n}',
      'line 1, column 8: a string without its closing double quote',
    ],
    ['an equals sign', '{ "a" = 1 }', 'line 1, column 7: a colon is missing'],
    ['a number of another kind', '{ "a": 0x1F }', 'line 1, column 8: not a JSON number'],
    ['a space of a web page', '{\u00a0"a": 1 }', 'line 1, column 2: an unusual space'],
    ['no value', '{ "a": }', 'line 1, column 8: a value is missing'],
    ['an empty file', ' \n', 'line 2, column 1: there is no value'],
    ['two values', '{} {}', 'line 1, column 4: there is more text after the end of the value'],
    ['depth without end', '['.repeat(100_000), 'column 34: more than 32 levels deep'],
  ])('%s', (_name, text, problem) => {
    const said = load(text);
    expect(said).toMatch(/^is not JSON: line /);
    expect(said).toContain(problem);
  });

  test('a repeated setting is refused by its name', () => {
    expect(load('{ "timing": {\n"tickMs": 10,\n"heartbeatMs": 50,\n"tick\\u004ds": 20 } }')).toBe(
      'timing.tickMs is given twice, in line 2 and line 4: keep one',
    );
    expect(load('{ "members": [{ "id": 1 }, { "id": 1,\n"id": 2 }] }')).toBe(
      'members.1.id is given twice, in line 1 and line 2: keep one',
    );
  });

  test('errors in variables and flags are reported in the same way', () => {
    const env = { SYNOD_MEMBERS: '[{"id":1,"id":2}]' };
    const argv = ['--members', '[{"id":1},]'];
    expect(loadConfig({ flags: settingsIn(argv), env })).toEqual({
      type: 'refused',
      problems: [
        'members (from --members): is not JSON: line 1, column 10: a comma before the closing ]: remove it',
        'members (from SYNOD_MEMBERS): 0.id is given twice, in line 1 and line 1: keep one',
      ],
    });
  });
});

function reference(text: string): unknown {
  try {
    return { type: 'json', value: JSON.parse(text) };
  } catch {
    return undefined;
  }
}

describe('compared with JSON.parse, the parser', () => {
  test('reads the same values', () => {
    assert(
      property(jsonValue({ maxDepth: 4 }), constantFrom(undefined, 2, '\t\r\n'), (value, space) => {
        const text = JSON.stringify(value, undefined, space);
        expect(readJson(text)).toStrictEqual(reference(text));
      }),
    );
  });

  test('refuses everything that is not JSON', () => {
    const pieces = constantFrom(
      '{',
      '}',
      '[',
      ']',
      ':',
      ',',
      '"a"',
      '"b"',
      '"',
      '1',
      '-',
      'null',
      ' ',
    );
    assert(
      property(array(pieces, { maxLength: 8 }), (tokens) => {
        const text = tokens.join('');
        const read = readJson(text);
        const isRepeated = read.type === 'wrong' && read.why.includes('is given twice');
        const value = read.type === 'json' ? read : undefined;
        return isRepeated || isDeepStrictEqual(value, reference(text));
      }),
      { numRuns: 5000 },
    );
  });
});
