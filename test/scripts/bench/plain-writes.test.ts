import { expect, onTestFinished, test } from 'vitest';
import {
  grpcWriter,
  longestPauseMs,
  PlainWrites,
  type Writer,
  type Written,
} from '../../../scripts/bench/plain-writes.ts';
import { servePort } from '../../etcd/served-port.ts';

test('the store shows which writes were lost, and which were done twice', async () => {
  const { url } = await servePort();
  const honest = grpcWriter(1, url);
  onTestFinished(() => honest.close());
  const writerThat = (times: number, isAcknowledged: boolean): Writer => ({
    ...honest,
    put: async (...write) => {
      for (let time = 0; time < times; time += 1) await honest.put(...write);
      if (!isAcknowledged) throw new Error('unknown');
    },
  });
  const writes = new PlainWrites(Infinity);
  for (const writer of [honest, writerThat(0, false), writerThat(1, false)])
    await writes.send(writer);
  expect(writes.written.map(({ error }) => error)).toEqual([
    undefined,
    'gRPC: unknown',
    'gRPC: unknown',
  ]);
  expect(await writes.fates(url)).toEqual({ lost: 0, doubled: 0 });
  for (const writer of [writerThat(0, true), writerThat(2, true), writerThat(2, false)])
    await writes.send(writer);
  expect(await writes.fates(url)).toEqual({ lost: 1, doubled: 2 });
});

function answered(answeredAtMs: number, error?: string): Written {
  return { key: '', replica: 1, isLarge: false, sentAtMs: 0, answeredAtMs, error };
}

test('a pause begins with the last write before the fault, and an error does not end it', () => {
  const writes = [answered(0), answered(90), answered(120, 'failed'), answered(150), answered(155)];
  expect(longestPauseMs(writes, 100, 160)).toBe(60);
  expect(longestPauseMs(writes, 100, 255)).toBe(100);
  expect(longestPauseMs([], 100, 130)).toBe(30);
});
