/** Writes that do no harm if they are applied twice, so that a change of leader need not fail them. */
import type { CommandAnswer } from '../../kv/answer.ts';
import type { Operation } from '../../kv/operation.ts';
import type { Call } from '../call.ts';
import { Failure, FAILURES } from '../failures.ts';

interface Repeats {
  /** No attempt starts later than this. */
  readonly forMs: number;
  readonly isWanted: () => boolean;
}

export const REPEAT_PAUSE_MS = 50;

const PASSING: ReadonlySet<Failure> = new Set([
  FAILURES.noLeader,
  FAILURES.timedOut,
  FAILURES.unknownOutcome,
  FAILURES.tooManyRequests,
]);

/** Whether the same request may succeed on this replica in a moment. */
export function isPassing(failure: Failure): boolean {
  return PASSING.has(failure);
}

/** Calls `done` once, with the result of the last attempt, even after the client's deadline. */
export function writeUntilKnown(
  call: Call<unknown>,
  operation: Operation,
  { forMs, isWanted }: Repeats,
  done: (result: CommandAnswer | Failure) => void,
): void {
  const { port } = call;
  const untilMs = port.clock.nowMs() + forMs - REPEAT_PAUSE_MS;
  const attempt = (): void => call.tryWrite(operation, settle, port.limits.requestMs);
  const settle = (result: CommandAnswer | Failure): void => {
    const mayRepeat = port.clock.nowMs() < untilMs && !port.isClosing && isWanted();
    const hasFailed = result instanceof Failure && isPassing(result);
    if (hasFailed && mayRepeat) setTimeout(attempt, REPEAT_PAUSE_MS);
    else done(result);
  };
  attempt();
}
