/** Cleans up when this process exits: normally, by an error, or by a signal other than SIGKILL. */
type CleanUp = () => void;

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const pending = new Set<CleanUp>();
let isGuarded = false;

/**
 * Registers a synchronous cleanup function to run at exit, in reverse order of registration.
 * Returns a function that unregisters it.
 */
export function atExit(cleanUp: CleanUp): () => void {
  if (!isGuarded) guard();
  pending.add(cleanUp);
  return () => void pending.delete(cleanUp);
}

function guard(): void {
  isGuarded = true;
  process.once('exit', () => {
    for (const cleanUp of [...pending].toReversed()) cleanUp();
  });
  for (const signal of SIGNALS) process.once(signal, () => process.exit(1));
}
