import { expect, onTestFinished, test, vi } from 'vitest';
import { REPEAT_MS, tlsFailureLog } from '../../src/certificates/failure-log.ts';

test('each cause gets a line at once, and then one a minute that counts the others', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const lines: string[] = [];
  const note = tlsFailureLog('etcd', (text) => lines.push(text));
  for (let i = 0; i < 1000; i += 1)
    note({ type: 'plainText', beginning: `GET /${i}` }, `10.0.0.${i % 250}`);
  note({ type: 'noTls' }, '10.0.1.1');
  expect(lines.splice(0)).toEqual([
    expect.stringMatching(/^etcd port: a client at 10\.0\.0\.0 connects without TLS/),
    expect.stringMatching(/^etcd port: a client at 10\.0\.1\.1 starts a TLS handshake/),
  ]);
  vi.advanceTimersByTime(REPEAT_MS);
  expect(lines.splice(0)).toEqual([
    expect.stringMatching(/10\.0\.0\.249 .*\(999 more in the last/),
  ]);
  vi.advanceTimersByTime(REPEAT_MS);
  expect([lines, vi.getTimerCount()]).toEqual([[], 0]);
  note({ type: 'plainText', beginning: 'GET /' }, '10.0.0.1');
  expect(lines).toHaveLength(1);
});
