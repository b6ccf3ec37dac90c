/** Polls for a condition, so that callers need not guess how long to sleep. */
import { setTimeout as pause } from 'node:timers/promises';

const POLL_MS = 50;

export interface WaitOptions {
  /** Describes the awaited condition, for the timeout error message. */
  readonly what: string;
  readonly limitMs: number;
  readonly everyMs?: number;
}

/** Polls `ask` until it returns a result, retrying if it throws. Rejects on timeout. */
export async function waitFor<T>(
  ask: () => Promise<T | undefined> | T | undefined,
  { what, limitMs, everyMs = 10 }: WaitOptions,
): Promise<T> {
  let last: unknown;
  const askSafely = async (): Promise<T | undefined> => {
    try {
      return await ask();
    } catch (error) {
      last = error;
      return undefined;
    }
  };
  const result = await poll(limitMs, askSafely, everyMs);
  if (result !== undefined) return result;
  throw new Error(`no ${what} within ${limitMs} ms`, { cause: last });
}

/**
 * Polls `ask` until it returns something other than `undefined` or `false`. Resolves to that
 * result, or to `undefined` on timeout. Rejects if `ask` throws.
 */
export async function poll<T>(
  limitMs: number,
  ask: () => Promise<T | undefined | false>,
  everyMs = POLL_MS,
): Promise<T | undefined> {
  const endsAtMs = performance.now() + limitMs;
  for (;;) {
    const result = await ask();
    if (result !== undefined && result !== false) return result;
    if (performance.now() > endsAtMs) return undefined;
    await pause(everyMs);
  }
}

/**
 * Aborts a request that takes too long. Unlike the timer of `AbortSignal.timeout`, this one keeps
 * the process alive: without it, Node would exit in the middle of a script if the connection closed
 * before the request was sent.
 */
export async function withinMs<T>(
  limitMs: number,
  ask: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const controller = new AbortController();
  const abort = () => controller.abort(new Error(`no response within ${limitMs} ms`));
  const timer = setTimeout(abort, limitMs);
  try {
    return await ask(controller.signal);
  } finally {
    clearTimeout(timer);
  }
}
