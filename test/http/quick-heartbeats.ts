import { onTestFinished, vi } from 'vitest';
import { DEFAULT_HTTP_LIMITS } from '../../src/http/limits.ts';

/**
 * Makes the streams that this test opens send a heartbeat every 20 ms. A short `watchHeartbeatMs`
 * would also shorten the timeout of their sockets, so that a pause of the process ends them.
 */
export function hastenHeartbeats(): void {
  const beats = setInterval(() => vi.advanceTimersByTime(DEFAULT_HTTP_LIMITS.watchHeartbeatMs), 20);
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => {
    vi.useRealTimers();
    clearInterval(beats);
  });
}
