/** A hook that fetches data from the replica, with optional polling. */
import { useSignal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { pause } from '../../client/cutoff.ts';
import { SynodError } from '../../client/errors.ts';
import { tokenChanges } from './access.ts';

interface Read<Value> {
  /** The latest response. It is kept during a refetch, to avoid flicker. */
  readonly value: Value | undefined;
  readonly failure: unknown;
}

export interface Reading<Value> extends Read<Value> {
  /** Refetches. Calls made during a fetch are coalesced into one more fetch after it. */
  readonly again: () => void;
}

/** Minimum delay between fetches, so that a frequently changing key does not flood the replica. */
const GAP_MS = 200;
const RETRY_MS = 2_000;

/**
 * Refetches when `subject` or the token changes. While the page is visible, it also refetches every
 * `everyMs`, and after a failure that may pass.
 */
export function useReading<Value>(
  subject: string,
  read: (signal: AbortSignal) => Promise<Value>,
  everyMs?: number,
): Reading<Value> {
  const shown = useSignal<Read<Value>>({ value: undefined, failure: undefined });
  const again = useRef<() => void>(undefined);
  useLayoutEffect(() => {
    const ending = new AbortController();
    let isFailing = false;
    const ask = oneAtATime(ending.signal, async () => {
      isFailing = false;
      const next = await read(ending.signal).then(
        (value) => ({ value, failure: undefined }),
        (failure: unknown) => ({ value: undefined, failure }),
      );
      isFailing = mayPass(next.failure);
      if (!ending.signal.aborted) shown.value = next;
    });
    again.current = ask;
    ask();
    const askIfDue = (): void => {
      if (!document.hidden && (everyMs !== undefined || isFailing)) ask();
    };
    const timer = setInterval(askIfDue, everyMs ?? RETRY_MS);
    document.addEventListener('visibilitychange', askIfDue, { signal: ending.signal });
    return () => {
      clearInterval(timer);
      ending.abort();
    };
  }, [subject, everyMs, tokenChanges.value]);
  return { ...shown.value, again: () => again.current?.() };
}

/** A proxy in front of a replica that is down responds with a 5xx, but without `retryable`. */
function mayPass(failure: unknown): boolean {
  return failure instanceof SynodError && (failure.retryable || (failure.status ?? 0) >= 500);
}

function oneAtATime(signal: AbortSignal, work: () => Promise<void>): () => void {
  let isRunning = false;
  let isWanted = false;
  async function run(): Promise<void> {
    isRunning = true;
    while (isWanted && !signal.aborted) {
      isWanted = false;
      await work();
      await pause(GAP_MS, signal);
    }
    isRunning = false;
  }
  return () => {
    isWanted = true;
    if (!isRunning) void run();
  };
}
