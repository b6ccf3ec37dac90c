/**
 * The first process of a container. Linux drops each signal that it has no listener for, even one
 * that it sends to itself.
 */
import { constants } from 'node:os';
import { exitInTime } from './forced-exit.ts';

const ENDING = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const;

/** Makes a signal that nothing else listens for end process 1, as it ends any other process. */
export function endOnSignalsIfFirst(): void {
  if (process.pid !== 1) return;
  // Goes before the other listeners, because a `once` listener no longer counts after it has run.
  for (const signal of ENDING)
    if (!process.listeners(signal).includes(endIfAlone))
      process.prependListener(signal, endIfAlone);
}

function endIfAlone(signal: NodeJS.Signals): void {
  if (process.listenerCount(signal) === 1) endBy(signal);
}

/** Ends the process as this signal does by default, before any other callback can run. */
export function endBy(signal: NodeJS.Signals): never {
  process.removeAllListeners(signal).kill(process.pid, signal);
  exitInTime(statusOf(signal));
}

/** The exit status that shells report for a process killed by this signal. */
export function statusOf(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal];
}
