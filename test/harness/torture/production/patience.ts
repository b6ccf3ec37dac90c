/** Under faults, an operator repeats a step until it works. */
import { waitFor } from '../../../../src/dev/processes/wait.ts';
import { messageOf } from '../../../../src/runtime/errors.ts';

const LIMIT_MS = 180_000;
const EVERY_MS = 500;

/** Repeats a step that throws or returns false. Its last error is part of the timeout's message. */
export async function eventually(what: string, step: () => unknown): Promise<void> {
  const ask = async () => (await step()) !== false || undefined;
  try {
    await waitFor(ask, { what, limitMs: LIMIT_MS, everyMs: EVERY_MS });
  } catch (error) {
    if (!(error instanceof Error) || error.cause === undefined) throw error;
    throw new Error(`${error.message}: ${messageOf(error.cause)}`, { cause: error });
  }
}
