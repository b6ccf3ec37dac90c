/** For tests of short time limits, which a pause of the process would use up on the real clock. */
import { onTestFinished, vi } from 'vitest';

const FAKED = ['Date', 'performance', 'setTimeout', 'clearTimeout'] as const;
const STEP_MS = 5;

/** Stops the clocks and `setTimeout` until the test ends. Sockets keep working. */
export function useFakeClock(): void {
  vi.useFakeTimers({ toFake: [...FAKED] });
  onTestFinished(() => void vi.useRealTimers());
}

/**
 * Until the test ends, time passes by at most one step in each turn of the event loop, however long
 * that takes. So a client and a server in this process cannot miss a deadline by being slow.
 */
export function useSteppedClock(): void {
  useFakeClock();
  const stepping = setInterval(() => vi.advanceTimersByTime(STEP_MS), STEP_MS);
  onTestFinished(() => clearInterval(stepping));
}

/** A timer that counts steps like `useSteppedClock`, for code that is given its timers. */
export function afterSteps(delayMs: number, action: () => void): () => void {
  let timer: NodeJS.Timeout;
  const wait = (leftMs: number): void => {
    timer =
      leftMs > STEP_MS ? setTimeout(wait, STEP_MS, leftMs - STEP_MS) : setTimeout(action, leftMs);
  };
  wait(delayMs);
  return () => clearTimeout(timer);
}
