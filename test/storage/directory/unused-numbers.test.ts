import { expect, test } from 'vitest';
import { firstRevision, REVISION_GAP } from '../../../src/storage/directory/unused-numbers.ts';

const NOW_MS = Date.UTC(2030, 0, 1);
const NOW = 315_619_200_000_000;

test('the first revision grows by a million for each second of the clock', () => {
  expect(firstRevision(7, NOW_MS)).toEqual({ revision: NOW, isClockBehind: false });
  // The same backup, an older one, and one of the cluster that was restored first.
  for (const known of [7, 0, NOW + 5_000]) {
    expect(firstRevision(known, NOW_MS + 1_000).revision).toBe(NOW + 1_000_000);
  }
});

test.each([
  ['was never set', 7, 0],
  ['is behind that of the last restore', NOW + 5_000, NOW_MS],
])('with a clock that %s, there is still a gap, and another one each time', (_, known, nowMs) => {
  const [first, second] = [nowMs, nowMs + 1].map((ms) => firstRevision(known, ms));
  expect(first?.isClockBehind).toBe(true);
  expect(first?.revision).toBeGreaterThanOrEqual(known + REVISION_GAP);
  expect(second?.revision).toBe((first?.revision ?? 0) + 1_000);
});
