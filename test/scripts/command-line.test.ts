/** How the scripts read their command lines. */
import { expect, test } from 'vitest';
import { oneOf, wholeNumber } from '../../src/process/command-line/option-values.ts';
import { UsageError } from '../../src/process/exit-status.ts';
import { parseOptions as bench } from '../../scripts/bench/options.ts';
import { readRequest as explore } from '../harness/explorer/command/options.ts';
import { readOptions as mutants } from '../harness/mutants/options.ts';
import { parseOptions as simulate } from '../harness/simulator/command/options.ts';
import { readOptions as torture } from '../harness/torture/options.ts';

test.each([
  ['--seed 1 --seed 2', simulate, '--seed is given twice, as "1" and as "2"'],
  ['--slots 1 --slots=2', explore, '--slots is given twice'],
  ['--fault N1 --fault N5', torture, '--fault is given twice'],
  ['--jobs 2', torture, '--jobs has no effect without --profile matrix'],
  ['--profile controls --fault N1', torture, '--fault has no effect with --profile controls'],
  ['--list --minutes 1', torture, '--minutes has no effect with --list'],
  ['--patch a --patch b --only M01', mutants, '--only has no effect with --patch'],
  ['--many-keys 5', bench, '--many-keys has no effect without --only many'],
  ['--against . --only idle', bench, '--against works only with --only load or daily'],
] as const)('no word is ignored: %s', (line, read, refusal) => {
  expect(() => read(line.split(' '))).toThrow(refusal);
});

test('an option that does not exist is refused with the nearest one', () => {
  expect(() => simulate(['--sedes', '7'])).toThrow(
    "unknown option '--sedes'; did you mean --seeds?",
  );
  expect(() => simulate(['--noshrink'])).toThrow('did you mean --no-shrink?');
  expect(() => simulate(['--zzzzzz'])).toThrow(/^unknown option '--zzzzzz'$/);
  expect(() => simulate(['stray'])).toThrow('"stray" would be ignored');
  expect(() => simulate(['stray'])).toThrow(UsageError);
});

test('a whole number is digits only, and within its range', () => {
  expect(wholeNumber()('12')).toBe(12);
  expect(wholeNumber({ min: 0 })('0')).toBe(0);
  for (const text of ['0', '-1', '1.5', '1e3', '0x10', ' 7', '', '9'.repeat(20)]) {
    expect(() => wholeNumber()(text)).toThrow('It must be a whole number, 1 or more.');
  }
  expect(() => torture(['--jobs', '17'])).toThrow(/'--jobs <N>' argument '17' .* from 1 to 16/);
});

test('a word that is not allowed is refused with those that are', () => {
  expect(oneOf(['a', 'b'])('b')).toBe('b');
  expect(() => oneOf(['a', 'b'])('c')).toThrow('It must be one of a, b.');
});
