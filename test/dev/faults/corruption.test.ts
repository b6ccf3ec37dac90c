import { expect, test } from 'vitest';
import type { Member } from '../../../src/dev/faults/members.ts';
import { checkRepairable } from '../../../src/dev/faults/corruption.ts';
import { statusWith } from '../../support/replica-status.ts';

const status = (...reasons: string[]) => {
  return statusWith({ ready: reasons.length === 0, reasons });
};

function check(change: Partial<Member>, ids: readonly number[] = [1, 2, 3]): () => void {
  const members = ids.map((id) => {
    const well = { id, state: 'running', clientUrl: '', role: 'voter', status: status() };
    return id === 2 ? { ...well, ...change } : well;
  });
  return () => checkRepairable(1, members);
}

test('a replica may be damaged while enough others are healthy', () => {
  expect(check({})).not.toThrow();
  expect(check({}, [1, 2])).toThrow(/too few other replicas could repair it/);
  expect(check({}, [1])).toThrow(/too few other replicas could repair it/);
});

test.each<[string, Partial<Member>]>([
  ['suspect', { status: status('suspect: its log ends early') }],
  ['joining', { role: 'joining' }],
  ['no leader is known', { status: status('no leader is known') }],
  ['killed', { state: 'killed', status: status('down') }],
])('a replica is not damaged while another one is %s', (state, change) => {
  expect(check(change)).toThrow(`replica 2 is not healthy (${state}`);
});
