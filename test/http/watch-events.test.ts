import { expect, it, vi } from 'vitest';
import {
  type Change,
  SHARED_CHANGES,
  WatchEventTexts,
} from '../../src/http/watches/watch-events.ts';

function put(revision: number): Change {
  const item = {
    value: Buffer.from('v'),
    contentType: 'text/plain',
    revision,
    createRevision: revision,
    version: 1,
    lifetime: { type: 'until', untilMs: 1000 },
  } as const;
  return { revision, key: `k${revision}`, item, before: undefined, isExpired: false };
}

it('shares the JSON of recent changes, but keeps few of a huge revision that comes in parts', () => {
  // It is asked once each time that a change is serialized.
  const ttl = vi.fn<() => number>(() => 1000);
  const texts = new WatchEventTexts(ttl);
  const send = (change: Change): Buffer =>
    texts.bytes([change], { format: 'events', withPrev: false, from: 0, to: 1 });
  const first = put(1);
  const bytes = send(first);
  expect(send(first)).toEqual(bytes);
  expect(ttl).toHaveBeenCalledTimes(1);

  for (let at = 0; at < SHARED_CHANGES; at += 1) send(put(2 + at));
  ttl.mockClear();
  expect(send(first)).toEqual(bytes);
  expect(send(first)).toEqual(bytes);
  expect(ttl).toHaveBeenCalledTimes(1);
});
