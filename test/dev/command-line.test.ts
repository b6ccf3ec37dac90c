/** How the scripts read their command lines. */
import { expect, test } from 'vitest';
import { oneOf, readCommandLine, UsageError, wholeNumber } from '../../src/dev/command-line.ts';
import { parseOptions as bench } from '../../scripts/bench/options.ts';
import { readOrder as explore } from '../harness/explorer/command/options.ts';
import { parseFaultCommand as fault } from '../../src/dev/faults/fault-command.ts';
import { readOptions as learn } from '../../src/course/terminal/options.ts';
import { readOptions as mutants } from '../harness/mutants/options.ts';
import { parseOptions as simulate } from '../harness/simulator/command/options.ts';
import { readOptions as torture } from '../harness/torture/options.ts';

test.each([
  ['--seed 1 --seed 2', simulate, '--seed is given twice, as "1" and as "2"'],
  ['--slots 1 --slots=2', explore, '--slots is given twice'],
  ['heal --data a --data b', fault, '--data is given twice'],
  ['--save a --save b', learn, '--save is given twice'],
  ['--fault N1 --fault N5', torture, '--fault is given twice'],
  ['--jobs 2', torture, '--jobs has no effect without --profile matrix'],
  ['--profile controls --fault N1', torture, '--fault has no effect with --profile controls'],
  ['--list --minutes 1', torture, '--minutes has no effect with --list'],
  ['--patch a --patch b --only M01', mutants, '--only has no effect with --patch'],
  ['--many-keys 5', bench, '--many-keys has no effect without --only many'],
  ['--against . --only idle', bench, '--only has no effect with --against'],
] as const)('no word is ignored: %s', (line, read, refusal) => {
  expect(() => read(line.split(' '))).toThrow(refusal);
});

test('an option that does not exist is refused with the nearest one', () => {
  const options = { seeds: { type: 'string' }, 'no-shrink': { type: 'boolean' } } as const;
  const read = (...args: string[]) => readCommandLine({ args, options });
  expect(read('--seeds', '7').values).toMatchObject({ seeds: '7' });
  expect(() => read('--sedes', '7')).toThrow("Unknown option '--sedes'; did you mean --seeds?");
  expect(() => read('--noshrink')).toThrow('did you mean --no-shrink?');
  expect(() => read('--zzzzzz')).toThrow(/^Unknown option '--zzzzzz'$/);
  expect(() => read('stray')).toThrow("Unexpected argument 'stray'");
  expect(() => read('stray')).toThrow(UsageError);
});

test('a whole number is digits only, and within its range', () => {
  expect(wholeNumber('--jobs', '12')).toBe(12);
  expect(wholeNumber('--losses', '0', { min: 0 })).toBe(0);
  for (const text of ['0', '-1', '1.5', '1e3', '0x10', ' 7', '', '9'.repeat(20)]) {
    expect(() => wholeNumber('--jobs', text)).toThrow(
      `--jobs: must be a whole number, 1 or more, not "${text}"`,
    );
  }
  expect(() => wholeNumber('--jobs', '17', { max: 16 })).toThrow('from 1 to 16, not "17"');
});

test('a word that is not allowed is refused with those that are', () => {
  expect(oneOf('--only', 'b', ['a', 'b'])).toBe('b');
  expect(() => oneOf('--only', 'c', ['a', 'b'])).toThrow('--only: must be one of a, b, not "c"');
});
