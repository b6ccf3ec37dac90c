import { describe, expect, test } from 'vitest';
import { readRequest } from '../../command/options.ts';
import { describe as summarize, statusOf } from '../../command/summary.ts';
import { CoreSystem } from '../../core/core-system.ts';
import { PREPARED_STATES } from '../../core/prepared-states.ts';
import { DEFAULT_CORE_SCOPE } from '../../core/scope.ts';
import { explore } from '../../explorer.ts';

const SMALL = { ...DEFAULT_CORE_SCOPE, crashes: 0, slots: 1, proposers: 1 };

describe('npm run explore accepts', () => {
  test('no options: three replicas, two proposers, two slots and one crash', () => {
    expect(readRequest([])).toMatchObject({ model: 'core', scope: DEFAULT_CORE_SCOPE, limits: {} });
    expect(DEFAULT_CORE_SCOPE).toMatchObject({ replicas: 3, proposers: 2, slots: 2, crashes: 1 });
  });

  test('a scope and limits', () => {
    const text =
      '--slots 3 --crashes 0 --duplicates 2 --heartbeats --max-states 7 --max-memory-mb 2';
    expect(readRequest([...text.split(' '), '--no-reductions'])).toMatchObject({
      scope: { slots: 3, crashes: 0, duplicates: 2, heartbeats: true },
      limits: { maxStates: 7, maxMemoryBytes: 2 * 1024 ** 2 },
    });
  });

  test('a scope with read leases', () => {
    const text = '--settled --no-commands --holders 2,3 --beats 3 --expiry --returns';
    expect(readRequest(text.split(' ')).scope).toEqual({
      ...DEFAULT_CORE_SCOPE,
      settled: true,
      commands: false,
      holders: [2, 3],
      beats: 3,
      expiry: true,
      returns: true,
    });
  });

  test('a prepared state, whose scope other options widen', () => {
    const { scope } = readRequest(['--from', 'lease-request', '--duplicates', '1']);
    expect(scope).toEqual({ ...PREPARED_STATES['lease-request'], duplicates: 1 });
  });

  test('reductions to turn off', () => {
    const args = ['--without', 'selfAtOnce', '--without', 'deadMessages'];
    expect(readRequest(args)).toMatchObject({
      scope: { reductions: { chosenVictim: true, selfAtOnce: false, deadMessages: false } },
    });
  });

  test('help, and the example', () => {
    expect(readRequest(['--model', 'paxos-example'])).toMatchObject({ model: 'paxos-example' });
  });

  test.each([
    [['--slots', '0']],
    [['--slots', 'two']],
    [['--crashes', '-1']],
    [['--model', 'raft']],
    [['--proposers', '4']],
    [['--phase2', '4']],
    [['--without', 'haste']],
    [['--holders', '4']],
    [['--learners', '2,4']],
    [['--collects']],
    [['--expiry']],
    [['--settled', '--non-voting', '1']],
    [['--from', 'nowhere']],
    [['--from', 'shared-vote', '--replicas', '2']],
    [['--speed']],
    [['more']],
  ])('but rejects %s', (args) => expect(() => readRequest(args)).toThrow(/./));
});

describe('npm run explore exits', () => {
  test('with 0 if all is well', () => {
    const report = explore(new CoreSystem(SMALL));
    expect(statusOf(report)).toBe(0);
    const text = summarize(report, 2, true);
    expect(text).toContain('reached after 4: something is chosen in slot 1');
    expect(text).toContain(
      '   1. replica 1 campaigns; replica 1 promises 1.1, is candidate in 1.1',
    );
    expect(text).toMatch(/verdict: complete\n$/);
  });

  test('with 1 if something that must be reached is not', () => {
    const report = explore(new CoreSystem({ ...SMALL, campaigns: 0 }));
    expect(statusOf(report)).toBe(1);
    expect(summarize(report, 1, false)).toContain('NOT REACHED: something is chosen in slot 1');
  });

  test('with 1 and the path on a violation', () => {
    const report = explore(new CoreSystem(SMALL));
    const violation = { property: 'I1', message: 'I1: agreement', path: ['this', 'then that'] };
    const violated = { ...report, verdict: 'violated', violation } as const;
    expect(statusOf(violated)).toBe(1);
    expect(summarize(violated, 1, false)).toContain(
      'VIOLATED: I1: agreement\n   1. this\n   2. then that\n',
    );
  });

  test('with 3 at a limit', () => {
    const report = explore(new CoreSystem(SMALL), { limits: { maxStates: 5 } });
    expect(statusOf(report)).toBe(3);
    expect(summarize(report, 1, false)).toContain('verdict: limitReached (maxStates)');
  });
});
