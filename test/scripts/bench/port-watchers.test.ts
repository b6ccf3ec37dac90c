import { expect, test } from 'vitest';
import { Occurrences } from '../../../scripts/bench/port-watchers.ts';

test('counts each event once, wherever the chunks end', () => {
  const bytes = Buffer.from('key/1 and key/2, key/3');
  for (let size = 1; size <= bytes.length; size += 1) {
    const events = new Occurrences('key/');
    for (let at = 0; at < bytes.length; at += size) events.take(bytes.subarray(at, at + size));
    expect([size, events.count]).toEqual([size, 3]);
  }
});
