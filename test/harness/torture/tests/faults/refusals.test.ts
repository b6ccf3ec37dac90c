import { expect, test } from 'vitest';
import { refusalsIn } from '../../faults/refusals.ts';

test('adds up the refusals for all reasons', () => {
  const text =
    '# TYPE synod_peer_refusals_total counter\n' +
    'synod_peer_refusals_total{reason="badMac"} 3\n' +
    'synod_peer_refusals_total{reason="badFrame"} 4\nsynod_ready 1\n';
  expect(refusalsIn(text)).toBe(7);
  expect(refusalsIn('synod_ready 1\n')).toBe(0);
});
