import { expect, test } from 'vitest';
import { MissingLeases } from '../../../src/monitoring/reports/missing-leases.ts';
import { textsOf } from '../../../src/notices/notice.ts';

const HOLDER = { id: 2, readLeaseMs: 1000, holdsReadLease: true, reachable: true };

test('warns about a member that stays without its read lease while there is a leader', () => {
  const missing = new MissingLeases();
  const at = (seconds: number, member: Partial<typeof HOLDER>, led: object = { leader: 1 }) => {
    missing.review({ ...led, members: [{ ...HOLDER, ...member }] }, seconds * 1000);
    return textsOf(missing.warnings).join();
  };
  const without = { holdsReadLease: false };
  expect([at(0, without), at(9, {}), at(10, without), at(19, without)].join('')).toBe('');
  expect(at(20, without)).toMatch(/^replica 2 stays without its read lease: its reads ask/);
  expect(at(21, { ...without, reachable: false })).toMatch(
    /does not answer.*1000 ms.*read-lease 2 off/,
  );
  expect(at(22, { ...without, readLeaseMs: 0 })).toBe('');
  expect(at(23, without, {}) + at(60, without, {})).toBe('');
});

test('warns about a member that holds its lease only now and then, until it keeps it', () => {
  const missing = new MissingLeases();
  const warnings = Array.from({ length: 60 }, (_, review) => {
    const holdsReadLease = review % 10 === 0 || review > 40;
    missing.review({ leader: 1, members: [{ ...HOLDER, holdsReadLease }] }, review * 500);
    return missing.warnings.length;
  });
  expect([warnings[40], warnings[59]]).toEqual([1, 0]);
});
