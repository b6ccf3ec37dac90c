import { describe, expect, it } from 'vitest';
import { checkProcessEnds, type EndedReplica } from '../process-ends.ts';
import type { Ended } from '../replica.ts';

const DISK = [{ id: 'N14' }];
const FULL = '{"level":60,"msg":"fatal error: the disk is full: No space left on device"}';
const CRASH = {
  status: 'SIGABRT',
  isRequested: true,
  wasDamaged: false,
  said: '',
  atMs: 1,
  ranMs: 1,
} as const;
const ASSERTION =
  'node: ../deps/leveldb/leveldb-1.20/db/dbformat.h:99: leveldb::Slice leveldb::ExtractUserKey' +
  "(const leveldb::Slice&): Assertion `internal_key.size() >= 8' failed.";
const KILLS = [{ id: 'N1' }];

function lived(ends: readonly Ended[], log = ''): EndedReplica {
  return { id: 2, ends: [...ends], wholeLog: () => log };
}

/** A process that ends every `everyMs`, and runs for half of that time. */
function loop(times: number, everyMs: number, from = 0): readonly Ended[] {
  return Array.from({ length: times }, (_, at) => ({
    status: 70,
    isRequested: false,
    wasDamaged: false,
    said: FULL,
    atMs: from + at * everyMs,
    ranMs: everyMs / 2,
  }));
}

describe('how the replicas of a run ended', () => {
  it('a replica may end by itself only if a fault causes it', () => {
    const replica = lived(loop(3, 1_500));
    expect(checkProcessEnds([replica], DISK)).toMatchObject({ result: 'passed' });
    const { result, findings, text } = checkProcessEnds([replica], KILLS);
    expect([result, findings.length, text]).toEqual([
      'failed',
      3,
      '3 processes ended, 3 of them by themselves',
    ]);
  });

  it('the log must give a reason that fits one of the faults', () => {
    const [end] = loop(1, 1_500);
    if (end === undefined) throw new Error('no end');
    const findings = (changes: Partial<Ended>, id: string) =>
      checkProcessEnds([lived([{ ...end, ...changes }])], [{ id: 'N1' }, { id }]).findings;
    const broken = '{"level":60,"msg":"fatal error: a range was not read"}';
    expect(findings({ said: broken }, 'N14')).toEqual([
      { text: `replica 2 ended by itself (70), 750 ms after its start: ${broken}` },
    ]);
    expect(findings({ said: '' }, 'N14')).toHaveLength(1);
    const occupied = 'cannot start: data/log is in use by another process';
    expect(findings({ said: occupied }, 'N23')).toEqual([]);
    expect(findings({ said: occupied }, 'N14')).toHaveLength(1);
    expect(findings({ status: 'SIGKILL', said: '' }, 'N31')).toEqual([]);
    expect(findings({ status: 'SIGKILL', said: '' }, 'N14')).toHaveLength(1);
    expect(findings({ status: 'SIGUSR2', said: '' }, 'N4')).toEqual([]);
    expect(findings({ status: 'SIGUSR2', said: '' }, 'N31')).toHaveLength(1);
  });

  it('a long crash loop is never allowed', () => {
    const looping = lived(loop(100, 1_500));
    const { result, findings } = checkProcessEnds([looping], DISK);
    expect([result, findings]).toEqual([
      'failed',
      [{ text: 'replica 2 crashed 100 times in a row within 148500 ms' }],
    ]);
  });

  it('a process that ran for long, or was stopped on request, interrupts a crash loop', () => {
    const end = { wasDamaged: false, said: FULL, atMs: 75_000 };
    const lasted = { ...end, status: 70, isRequested: false, ranMs: 30_000 } as const;
    const killed = { ...end, status: 'SIGKILL', isRequested: true, ranMs: 100 } as const;
    for (const between of [lasted, killed]) {
      const ends = [...loop(30, 1_500), between, ...loop(30, 1_500, 76_000)];
      expect(checkProcessEnds([lived(ends)], DISK).findings).toEqual([]);
    }
  });

  it('finds crashes and logged bugs, even if the process was to end', () => {
    const crash = { ...CRASH, status: 'SIGSEGV' } as const;
    const log =
      '{"level":60,"msg":"TypeError: x is undefined"}\n{"level":60,"msg":"the disk is full"}';
    expect(checkProcessEnds([lived([crash], log)], DISK).findings).toEqual([
      { text: 'replica 2 ended with SIGSEGV' },
      { text: 'replica 2 logged: {"level":60,"msg":"TypeError: x is undefined"}' },
    ]);
  });

  it('a state may differ from that of the others only if a fault damages disks', () => {
    const line = '{"level":50,"msg":"its state differs from that of replicas 1 and 3"}';
    const findings = (faults: Parameters<typeof checkProcessEnds>[1]) =>
      checkProcessEnds([lived([], line)], faults).findings;
    expect(findings(DISK)).toEqual([]);
    expect(findings([...KILLS, ...DISK])).toEqual([]);
    expect(findings(KILLS)).toEqual([{ text: `replica 2 logged: ${line}` }]);
  });

  it('a failed assertion of LevelDB explains one crash after files were damaged', () => {
    const findings = (end: Ended, log: string) =>
      checkProcessEnds([lived([end], log)], DISK).findings;
    const damaged = { ...CRASH, wasDamaged: true };
    expect(findings(damaged, `{"msg":"starting"}\n${ASSERTION}\n{"msg":"starting"}`)).toEqual([]);
    const crashed = [{ text: 'replica 2 ended with SIGABRT' }];
    expect(findings(CRASH, ASSERTION)).toEqual(crashed);
    expect(findings(damaged, 'node: Assertion of something else failed.')).toEqual(crashed);
    expect(findings({ ...damaged, status: 'SIGSEGV' }, ASSERTION)).toHaveLength(1);
    const twice = lived([damaged, { ...damaged }], ASSERTION);
    expect(checkProcessEnds([twice], DISK).findings).toEqual(crashed);
  });
});
