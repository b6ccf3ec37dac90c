import { expect, test } from 'vitest';
import { parseMoment } from '../../src/cli/moment-argument.ts';

const timeMs = Date.UTC(2026, 2, 1, 14, 5);

test.each([
  ['42', { revision: 42 }],
  ['10m', { agoMs: 600_000 }],
  ['2026-03-01T14:05Z', { timeMs }],
  ['2026-03-01 22:05:00+08', { timeMs }],
  ['2026-03-01T09:05:00,250000000-0500', { timeMs: timeMs + 250 }],
  ['2026-03-01T14:05', { timeMs: new Date(2026, 2, 1, 14, 5).getTime() }],
])('--to %s', (text, moment) => expect(parseMoment(text)).toEqual(moment));

test.each([
  'yesterday',
  '-10m',
  '14:05',
  '2026-03-01',
  '2026-02-30T10:00Z',
  '2026-13-01T10:00Z',
  '99999d',
  '1.5h',
])('--to %s is refused', (text) => {
  expect(() => parseMoment(text)).toThrow(/neither a revision nor a time|add the time of day/);
});
