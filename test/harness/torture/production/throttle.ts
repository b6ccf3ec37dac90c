/**
 * Slows the clients down while this process is busy. A call that times out costs a new handshake,
 * so on a slow machine the clients would keep each other, and the relays, from ever recovering.
 */
import { setTimeout as delay } from 'node:timers/promises';

/** The share of its time in which the event loop may be busy. */
const MAX_UTILIZATION = 0.7;
const MAX_BACKOFF_MS = 5_000;

export async function throttledPause(isOver: () => boolean, ms: number): Promise<void> {
  for (let nextMs = ms; !isOver(); nextMs = Math.random() * MAX_BACKOFF_MS) {
    const before = performance.eventLoopUtilization();
    await delay(nextMs);
    if (performance.eventLoopUtilization(before).utilization < MAX_UTILIZATION) return;
  }
}
