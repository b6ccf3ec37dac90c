/** A hook that fetches data from the replica, with optional polling. */
import { useSignal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { pause } from '../../client/cutoff.ts';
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

/** Refetches when `subject` or the token changes, and every `everyMs` if the page is visible. */
export function useReading<Value>(
  subject: string,
  read: (signal: AbortSignal) => Promise<Value>,
  everyMs?: number,
): Reading<Value> {
  const shown = useSignal<Read<Value>>({ value: undefined, failure: undefined });
  const again = useRef<() => void>(undefined);
  useLayoutEffect(() => {
    const ending = new AbortController();
    const ask = oneAtATime(ending.signal, async () => {
      const next = await read(ending.signal).then(
        (value) => ({ value, failure: undefined }),
        (failure: unknown) => ({ value: undefined, failure }),
      );
      if (!ending.signal.aborted) shown.value = next;
    });
    again.current = ask;
    ask();
    const askIfVisible = (): void => {
      if (!document.hidden) ask();
    };
    const timer = everyMs === undefined ? undefined : setInterval(askIfVisible, everyMs);
    if (timer !== undefined) {
      document.addEventListener('visibilitychange', askIfVisible, { signal: ending.signal });
    }
    return () => {
      clearInterval(timer);
      ending.abort();
    };
  }, [subject, everyMs, tokenChanges.value]);
  return { ...shown.value, again: () => again.current?.() };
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
