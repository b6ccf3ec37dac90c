import { expect, test } from 'vitest';
import { KV } from '../../../src/client/routes/kv.ts';
import { readableTarget } from '../../../src/ui/kit/curl.ts';
import { keyIn, keyParameter, keyText } from '../../../src/ui/keys/key-name.ts';

test.each(['a/b', 'a//b', '/a', 'a/', 'a/../b', './a', 'a?b#c%2F d+', '键'])(
  'the key “%s” survives a URL and a link',
  (key) => {
    const { pathname } = new URL(readableTarget(KV.value(key)), 'http://localhost');
    expect(decodeURIComponent(pathname)).toBe(`/v1/kv/${key}`);
    expect(keyIn(new URLSearchParams(keyParameter('key', key)), 'key')).toBe(key);
  },
);

test('shows the bytes that nobody could see', () => {
  expect(keyText('a b\n键 ')).toBe(String.raw`a b\x0a键\x20`);
  expect(keyText(Uint8Array.of(0x61, 0xff))).toBe(String.raw`a\xff`);
});

test('a damaged link names no key', () => {
  expect(keyIn(new URLSearchParams('key64=*'), 'key')).toBe('');
});
