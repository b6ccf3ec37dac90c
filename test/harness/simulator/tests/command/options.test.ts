import { describe, expect, test } from 'vitest';
import { UsageError } from '../../../../../src/process/exit-status.ts';
import { parseOptions, simulateCommand } from '../../command/options.ts';

const DRAWN = { replicas: undefined, minEvents: undefined };

describe('the options of npm run simulate', () => {
  test('run 1000 seeds from the first by default', () => {
    expect(parseOptions([])).toMatchObject({
      type: 'many',
      from: 1,
      seeds: 1_000,
      minutes: undefined,
      change: DRAWN,
      shrinks: true,
    });
  });

  test('run as many seeds as the time allows, unless there is a number', () => {
    const timed = parseOptions(['--minutes', '1.5', '--from', '70', '--jobs', '2']);
    expect(timed).toMatchObject({ seeds: undefined, minutes: 1.5, from: 70, jobs: 2 });
    const both = parseOptions(['--minutes', '60', '--seeds', '5000']);
    expect(both).toMatchObject({ seeds: 5_000, minutes: 60 });
  });

  test('run one world', () => {
    const args = ['--seed', '0', '--replicas', '5', '--events', '9', '--trace-all', '--no-shrink'];
    expect(parseOptions([...args, '--save', 'a.jsonl'])).toEqual({
      type: 'one',
      seed: 0,
      change: { replicas: 5, minEvents: 9 },
      view: { isShown: true, isComplete: true },
      save: 'a.jsonl',
      shrinks: false,
    });
    expect(parseOptions(['--seed', '7'])).toMatchObject({ view: { isShown: false } });
  });

  test('replay a saved world', () => {
    const view = { isShown: false, isComplete: false };
    expect(parseOptions(['--replay', 'a.jsonl'])).toEqual({
      type: 'replay',
      file: 'a.jsonl',
      view,
    });
  });

  test.each([
    [['--sedes', '1'], "unknown option '--sedes'"],
    [['7'], 'too many arguments'],
    [['--seeds'], '--seeds needs a value'],
    [['--seeds', '0'], "'0' is invalid. It must be a whole number, from 1 to 2147483647"],
    [['--seeds', '1e3'], "'--seeds <N>' argument '1e3' is invalid"],
    [['--from', '-1'], '--from'],
    [['--seed', '2147483648'], 'from 0 to 2147483647'],
    [['--minutes', '0'], 'It must be a number above 0'],
    [['--replicas', '10'], 'It must be a whole number, from 1 to 9'],
    [['--trace'], '--trace has no effect without --seed or --replay'],
    [['--seed', '7', '--minutes', '1'], '--minutes has no effect with --seed'],
    [['--replay', 'f', '--replicas', '3'], '--replicas has no effect with --replay'],
  ])('%j is refused', (args, message) => {
    expect(() => parseOptions(args)).toThrow(UsageError);
    expect(() => parseOptions(args)).toThrow(message);
  });

  test('are all in the help', () => {
    for (const name of ['minutes', 'jobs', 'trace-all', 'save', 'no-shrink', 'events']) {
      expect(simulateCommand().helpInformation()).toContain(`--${name} `);
    }
  });
});
