/** JavaScript can throw any value. These turn a caught one into a message or an `Error`. */

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

export function toError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}

/**
 * Whether JavaScript itself has thrown it, as it does over data that the code did not expect: a
 * stack overflow, for one. Broken invariants, damage and failed disks have other classes.
 */
export function isDataError(error: unknown): error is Error {
  return [RangeError, SyntaxError, TypeError, URIError].some((type) => error instanceof type);
}

/** Runs a callback that nothing else guards, and treats any exception as fatal. */
export function runOrFail(
  { onFatal }: { readonly onFatal: (error: Error) => void },
  run: () => void,
): void {
  try {
    run();
  } catch (error) {
    onFatal(toError(error));
  }
}
