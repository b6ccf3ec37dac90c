import { randomBytes } from 'node:crypto';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ArrivedBytes } from '../../../src/etcd/listener/arrived-bytes.ts';

const CHUNK_BYTES = 65_536;

/** Adds the bytes in chunks. Returns what is taken then, and the size of each buffer that was made. */
function receive(bytes: Buffer, announced: number) {
  const allocate = vi.spyOn(Buffer, 'allocUnsafe');
  onTestFinished(() => allocate.mockRestore());
  const arrived = new ArrivedBytes();
  arrived.expect(announced);
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES)
    arrived.add(bytes.subarray(at, at + CHUNK_BYTES));
  return { taken: arrived.take(arrived.length), sizes: allocate.mock.calls.map(([size]) => size) };
}

test('no more than a quarter of an announced request is copied at once', () => {
  const bytes = randomBytes(3_000_000);
  const { sizes, taken } = receive(bytes, bytes.length);
  expect(taken.equals(bytes)).toBe(true);
  expect(sizes).toEqual([187_500, 750_000, 3_000_000]);
});

test.each([0, 1000, Number.MAX_SAFE_INTEGER])(
  'the room follows what has arrived, if %d bytes are announced',
  (announced) => {
    const bytes = randomBytes(300_000);
    const { sizes, taken } = receive(bytes, announced);
    expect(taken.equals(bytes)).toBe(true);
    expect(Math.max(...sizes)).toBeLessThan(4 * bytes.length);
  },
);
