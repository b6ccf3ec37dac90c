/** Chooses which of its failed attempts a call reports. */
import type { Failed } from './attempt.ts';

export interface Ended {
  readonly endpoint: string;
  readonly failed: Failed;
  readonly tookMs: number;
  /** Whether the call's deadline left the attempt less time than it would have had. */
  readonly wasShortened: boolean;
  readonly isWrite: boolean;
}

/** A replica that is silent for less than this may only have been slow. */
const SILENCE_MS = 2_000;
/** A shorter silence says even less than the failure of another replica. */
const MOMENT_MS = 50;

export class Causes {
  /** The last attempt at each replica that says something about it, the newest last. */
  readonly #attempts = new Map<string, Ended>();

  /** Returns what best explains this attempt: an earlier failure, if the deadline has cut it off. */
  add(attempt: Ended): Failed {
    const { endpoint, failed, tookMs } = attempt;
    const earlier =
      this.#attempts.get(endpoint) ??
      (tookMs < MOMENT_MS ? [...this.#attempts.values()].at(-1) : undefined);
    if (earlier !== undefined && explains(earlier, attempt)) return earlier.failed;
    this.#attempts.delete(endpoint);
    this.#attempts.set(endpoint, attempt);
    return failed;
  }

  /** What a replica has said last. It explains more than that other replicas are down. */
  get response(): Failed | undefined {
    return [...this.#attempts.values()].findLast(({ failed }) => !failed.isSilent)?.failed;
  }
}

function explains(earlier: Ended, { failed, isWrite, tookMs, wasShortened }: Ended): boolean {
  if (failed.code !== 'no_answer' || !wasShortened) return false;
  // "Cannot be reached" would deny that this attempt may have written.
  if (isWrite && failed.outcome === 'unknown' && earlier.failed.code === 'no_connection')
    return false;
  // A replica without a quorum holds each request for a while before it says so.
  return tookMs < Math.max(SILENCE_MS, 2 * earlier.tookMs);
}
