import { expect, it } from 'vitest';
import { UsageError } from '../../../../src/process/exit-status.ts';
import { readOptions } from '../options.ts';

it('reads workloads, faults and other options', () => {
  const options = readOptions('--workload W1,W4 --fault N5 --minutes 0.5 --seed 7'.split(' '));
  expect(options).toMatchObject({
    workloads: ['W1', 'W4'],
    faults: ['N5'],
    minutes: 0.5,
    seed: 7,
    replicas: 3,
    network: 'auto',
    jobs: 1,
    etcd: 'some',
  });
});

it('draws a random seed if none is given', () => {
  const seeds = Array.from({ length: 20 }, () => readOptions([]).seed);
  expect(new Set(seeds).size).toBeGreaterThan(1);
});

it.each([
  ['--minutes 0'],
  ['--minutes -1'],
  ['--minutes 1e9'],
  ['--minutes soon'],
  ['--seed 0x10'],
  ['--replicas 2'],
  ['--replicas 4'],
  ['--profile everything'],
  ['--network moon'],
  ['--etcd most'],
  ['--jobs 0'],
  ['--round-trip-ms 2'],
  ['--profile matrix --round-trip-ms 20'],
  ['--read-lease-ms 1000 --etcd all'],
  ['--profile production --replicas 5'],
  ['--profile production --fault kill'],
  ['--name ../elsewhere'],
  ['--unknown'],
  ['W1'],
])('refuses %s', (text) => {
  expect(() => readOptions(text.split(' '))).toThrow(UsageError);
});
