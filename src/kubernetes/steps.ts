/** Repeats a step until it is done. A step reads the state anew, so it can be cut off anywhere. */
import { messageOf } from '../runtime/errors.ts';
import { CommandError, UsageError } from '../process/exit-status.ts';

export const DONE = Symbol('done');

/** A step that is not done says what it has just done, or what it waits for. */
export type Progress = string | typeof DONE;

export interface Pace {
  readonly say: (line: string) => void;
  readonly sleep: (ms: number) => Promise<void>;
  readonly isOverdue: () => boolean;
}

export const PAUSE_MS = 1_000;

/** A `UsageError` needs an operator, and ends the work. After any other, the step is retried. */
export async function repeat(pace: Pace, step: () => Promise<Progress>): Promise<void> {
  let said = '';
  for (;;) {
    const progress = await step().catch((error: unknown) => {
      if (error instanceof UsageError) throw error;
      return `will try again: ${messageOf(error)}`;
    });
    if (progress === DONE) return;
    if (pace.isOverdue()) throw new UsageError(`hooks.timeoutSeconds have passed: ${progress}`);
    if (progress !== said) pace.say(progress);
    said = progress;
    await pace.sleep(PAUSE_MS);
  }
}

/** An error with its hints, in one line. */
export function failureText(error: unknown): string {
  return [messageOf(error), ...(error instanceof CommandError ? error.hints : [])].join('; ');
}
