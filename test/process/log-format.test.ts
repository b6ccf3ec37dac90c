import { stripVTControlCharacters } from 'node:util';
import { expect, test } from 'vitest';
import { logFormat } from '../../src/process/log.ts';

const NAME = 'a\u001B[2J\u009B\u202E\nb';
const SHOWN = String.raw`a\u001b[2J\u009b\u202e\nb`;
const ENTRY = { level: 30, replica: 1, msg: `put ${NAME}`, keys: [NAME] };
const LINE = `${JSON.stringify(ENTRY)}\n`;

test.each(['auto', 'pretty'] as const)('%s: a name stays text, on its line', async (format) => {
  const shown = stripVTControlCharacters((await logFormat(format, true))(LINE));
  expect(shown).toBe(`INFO: replica 1 put ${SHOWN} {"keys":["${SHOWN}"]}\n`);
});

test('the stack of an error keeps its lines, and nothing else', async () => {
  const line = JSON.stringify({ ...ENTRY, err: { message: NAME, stack: `${NAME}\n    at f` } });
  const shown = (await logFormat('pretty', true))(line);
  expect(shown).not.toContain('\u001B[2J');
  expect(stripVTControlCharacters(shown)).toMatch(/^[ -~\n]+\n +at f\n[ -~\n]*$/);
});

test('JSON is escaped without changing its meaning, on a terminal and in a file', async () => {
  const shown = (await logFormat('json', true))(LINE);
  expect(shown).toMatch(/^[ -~]+\n$/);
  expect(JSON.parse(shown)).toEqual(ENTRY);
  expect((await logFormat('auto', false))(LINE)).toBe(shown);
});
