import { setTimeout as pause } from 'node:timers/promises';

const POLL_MS = 50;

/** Sleeps for `ms`, or until `isOver` returns true. */
export async function pauseUnless(isOver: () => boolean, ms: number): Promise<void> {
  const endsAtMs = performance.now() + ms;
  while (!isOver() && performance.now() < endsAtMs) {
    const leftMs = Math.max(0, endsAtMs - performance.now());
    await pause(Math.min(POLL_MS, leftMs));
  }
}
