import { describe, expect, it } from 'vitest';

import { parseOptions } from '../../../scripts/bench/options.ts';

describe('the options of the benchmark', () => {
  it('default to what the targets need', () => {
    expect(parseOptions([])).toMatchObject({
      rounds: 5,
      seconds: 8,
      keys: 100_000,
      valueBytes: 256,
      connections: [1, 64, 256],
      operations: ['put', 'get'],
      failovers: 10,
      systems: ['synod', 'etcd', 'etcd-grpc'],
    });
  });

  it('can override --quick', () => {
    expect(parseOptions(['--quick', '--rounds', '7'])).toMatchObject({ rounds: 7, seconds: 2 });
  });

  it.each([
    [['--rounds', '0'], 'whole number'],
    [['--rounds', '1.5'], 'whole number'],
    [['--only', 'everything'], 'must be one of'],
    [['--systems', 'synod,consul'], 'must be one of synod, etcd, etcd-grpc'],
    [['--operations', 'delete'], 'must be one of'],
    [['--connections', '1,,2'], 'whole number'],
    [['--unheard-of'], 'unknown option'],
    [['stray'], 'too many arguments'],
  ])('are refused if wrong: %j', (args, why) => {
    expect(() => parseOptions(args)).toThrow(why);
  });
});
