import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { apiDuration, parseCount, parseSize } from '../../../src/ui/app/amounts.ts';
import { sizeText } from '../../../src/runtime/size-text.ts';

const REFUSED = [
  '',
  '-1',
  '1,5',
  '1,50',
  '0,500',
  '1,0000',
  '1.500',
  '1 000',
  '1e3',
  '0x10',
  ',100',
];

test('every printed count and size is read back', () => {
  fc.assert(
    fc.property(fc.maxSafeNat(), fc.integer({ min: 0, max: 50 }), (large, shift) => {
      const number = Math.floor(large / 2 ** (shift + 1));
      expect(parseCount(number.toLocaleString('en'))).toBe(number);
      const error = Math.abs((parseSize(sizeText(number)) ?? NaN) - number);
      expect(error).toBeLessThanOrEqual(number / 20);
    }),
  );
});

test.each([...REFUSED, '1.5', '5k', '9007199254740992'])('the count “%s” is refused', (text) => {
  expect(parseCount(text)).toBeUndefined();
});

test.each([...REFUSED, '5M', '1.5 B', '1,5 MiB', '8192'])('“%s” is no size in TiB', (text) => {
  expect(parseSize(text, 2 ** 40)).toBeUndefined();
});

test.each([
  ['1.5', 1536],
  ['100MB', 100_000_000],
  ['100 kB', 100_000],
  [' １０，０００　Ｂ ', 10_000],
  ['1,023.9 kib', 1_048_474],
])('“%s” in a field for KiB is %i bytes', (text, bytes) => {
  expect(parseSize(text, 1024)).toBe(bytes);
});

test.each([
  ['1,500ms', '1500ms'],
  ['0.5 s', '500ms'],
  ['4 min 30 s', '270s'],
  ['2 小时 5 分钟', '125m'],
  ['12 days', '12d'],
  ['12天', '12d'],
])('“%s” is sent as %s', (text, sent) => {
  expect(apiDuration(text)).toBe(sent);
});

test.each([
  ...REFUSED.map((text) => `${text}s`),
  '30',
  '0s',
  '1.5ms',
  '1h 30',
  '5s 1h',
  '1s 1s',
  '1M',
  '1h!',
])('the duration “%s” is refused', (text) => {
  expect(apiDuration(text)).toBeUndefined();
});
