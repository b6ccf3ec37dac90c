import { describe, expect, it } from 'vitest';

import { parseOptions } from '../../../scripts/bench/options.ts';
import { linesNamed } from '../../../scripts/bench/rows.ts';

describe('the options of the benchmark', () => {
  it('default to what the targets need', () => {
    expect(parseOptions([])).toMatchObject({
      rounds: 5,
      seconds: 8,
      keys: 100_000,
      valueBytes: 256,
      failovers: 10,
      systems: ['synod', 'etcd'],
    });
  });

  it('select whole rows, or one API of a row', () => {
    const lines = linesNamed(parseOptions(['--load', 'txn/grpc,put-64']).load);
    const names = lines.map(({ api, row }) => `${row.name}/${api}`);
    expect(names).toEqual(['put-64/grpc', 'put-64/v1', 'txn/grpc']);
  });

  it('compare peak load with another build, or daily work if it is asked for', () => {
    expect(parseOptions(['--against', '.']).measures).toEqual(['load']);
    const daily = parseOptions('--against . --only daily --replicas 5'.split(' '));
    expect(daily).toMatchObject({ measures: ['daily'], replicas: 5 });
  });

  it('can override --quick', () => {
    expect(parseOptions(['--quick', '--rounds', '7'])).toMatchObject({ rounds: 7, seconds: 2 });
  });

  it.each([
    [['--rounds', '0'], 'whole number'],
    [['--rounds', '1.5'], 'whole number'],
    [['--only', 'everything'], 'must be one of'],
    [['--systems', 'synod,consul'], 'must be one of synod, etcd'],
    [['--load', 'put-64,put-65'], 'must name rows'],
    [['--load', 'put-json/v1'], 'must name rows'],
    [['--only', 'distance', '--rows', '4 replicas'], 'matches no row'],
    [['--only', 'load', '--replicas', '5'], 'has no effect'],
    [['--publish', 'a.json', '--quick'], 'has no effect'],
    [['--unheard-of'], 'unknown option'],
    [['stray'], 'too many arguments'],
  ])('are refused if wrong: %j', (args, why) => {
    expect(() => parseOptions(args)).toThrow(why);
  });
});
