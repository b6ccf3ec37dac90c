import { expect, test } from 'vitest';
import { isPeerUrl } from '../../src/config/member-url.ts';

test('a host name with Latin-1 letters stays valid once the check is optimized', () => {
  const results = new Set(Array.from({ length: 200_000 }, () => isPeerUrl('http://bücher:1')));
  expect([...results]).toEqual([true]);
});
