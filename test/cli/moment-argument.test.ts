import { expect, onTestFinished, test, vi } from 'vitest';
import { parseMoment } from '../../src/cli/moment-argument.ts';

const timeMs = Date.UTC(2026, 2, 1, 14, 5);

test.each([
  ['42', { revision: 42 }],
  ['10m', { agoMs: 600_000 }],
  ['2026-03-01T14:05Z', { timeMs }],
  ['20260301T140500Z', { timeMs }],
  ['20260301T140500.250Z', { timeMs: timeMs + 250 }],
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
  '20260230T100000Z',
  '99999d',
  '1.5h',
])('--to %s is refused', (text) => {
  expect(() => parseMoment(text)).toThrow(/neither a revision nor a time|add the time of day/);
});

function inZone(zone: string): void {
  const { timeZone } = Intl.DateTimeFormat().resolvedOptions();
  vi.stubEnv('TZ', zone);
  onTestFinished(() => void vi.stubEnv('TZ', timeZone).unstubAllEnvs());
}

test.each([
  ['Europe/Berlin', '2026-03-29T02:30', /is skipped.*add a zone.*\+01:00 or .*\+02:00/],
  ['Europe/Berlin', '20261025T020000', /occurs twice.*\+02:00 or .*\+01:00/],
  ['America/New_York', '2026-11-01 01:59:59', /occurs twice.*-04:00 or .*-05:00/],
  ['Australia/Lord_Howe', '2026-04-05T01:45', /occurs twice.*\+11:00 or .*\+10:30/],
])('in %s, --to %s asks for a zone', (zone, text, message) => {
  inZone(zone);
  expect(() => parseMoment(text)).toThrow(message);
  expect(parseMoment(`${text}Z`)).toHaveProperty('timeMs');
});

test('the local times next to a change of the clocks need no zone', () => {
  inZone('Europe/Berlin');
  expect(parseMoment('2026-10-25T01:59')).toEqual(parseMoment('2026-10-25T01:59+02'));
  expect(parseMoment('2026-10-25T03:00')).toEqual(parseMoment('2026-10-25T03:00+01'));
});
