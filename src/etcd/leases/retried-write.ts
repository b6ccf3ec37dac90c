/** Retries writes that are safe to apply twice, so that a leader change need not fail them. */
import type { CommandAnswer } from '../../kv/answer.ts';
import type { Operation } from '../../kv/operation.ts';
import type { Call } from '../call.ts';
import { Failure, FAILURES } from '../failures.ts';

interface Retries {
  /** How long to keep retrying. No attempt starts after this time. */
  readonly forMs: number;
  readonly isWanted: () => boolean;
}

export const RETRY_PAUSE_MS = 50;

const TRANSIENT: ReadonlySet<Failure> = new Set([
  FAILURES.noLeader,
  FAILURES.timedOut,
  FAILURES.unknownOutcome,
  FAILURES.tooManyRequests,
]);

/** Whether the same request may succeed on this replica in a moment. */
export function isTransient(failure: Failure): boolean {
  return TRANSIENT.has(failure);
}

/** Calls `done` once, with the result of the last attempt, even after the client's deadline. */
export function writeUntilKnown(
  call: Call<unknown>,
  operation: Operation,
  { forMs, isWanted }: Retries,
  done: (result: CommandAnswer | Failure) => void,
): void {
  const { port } = call;
  const untilMs = port.clock.nowMs() + forMs - RETRY_PAUSE_MS;
  const attempt = (): void => call.tryWrite(operation, settle, port.limits.requestMs);
  const settle = (result: CommandAnswer | Failure): void => {
    const mayRetry = port.clock.nowMs() < untilMs && !port.isClosing && isWanted();
    const hasFailed = result instanceof Failure && isTransient(result);
    if (hasFailed && mayRetry) setTimeout(attempt, RETRY_PAUSE_MS);
    else done(result);
  };
  attempt();
}
