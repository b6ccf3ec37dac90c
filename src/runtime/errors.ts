/** JavaScript can throw any value. These turn a caught one into a message or an `Error`. */

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

export function toError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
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
