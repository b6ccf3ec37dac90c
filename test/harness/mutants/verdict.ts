/** How a seed failed, and whether that is the expected way to find the planted bug. */

/** The label of an invariant at the beginning of a message, for example `I14` or `L3`. */
const LABEL = /^[A-Z]\d+[a-z]?\b/;

/** A failure that the simulator reported, or the watchdog of its process. */
export interface Failure {
  /** The label of the invariant, for example `I14`. For an error without one, its name. */
  readonly label: string;
  readonly message: string;
}

/** Undefined `failure`: the seed passed. */
export interface SeedReport {
  readonly seed: number;
  readonly failure: Failure | undefined;
}

/** Shorter entries are labels, and are not searched for in messages. */
const MIN_WORDS_LENGTH = 5;

/** Converts what the simulator threw: a violation, or any other error under its name. */
export function failureOf(error: unknown): Failure {
  if (!(error instanceof Error)) return { label: 'thrown', message: String(error) };
  const { cause, message } = error;
  if (cause instanceof Error && !LABEL.test(cause.message)) return { label: cause.name, message };
  return { label: LABEL.exec(message)?.[0] ?? error.name, message };
}

/** The process hung or died, which violates I25 (resources are bounded). */
export function processFailure(reason: string): Failure {
  return { label: 'I25', message: `I25: ${reason}` };
}

/** If no invariant is named, any failure counts. */
export function isExpected(expected: readonly string[], { label, message }: Failure): boolean {
  if (expected.length === 0) return true;
  return expected.some(
    (words) => words === label || (words.length >= MIN_WORDS_LENGTH && message.includes(words)),
  );
}
