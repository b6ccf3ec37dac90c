/**
 * Keeps a view of a folder up to date. It polls whether the folder has changed, and only then reads
 * again. A watch would deliver every write with its whole value, and hold one of six connections.
 */
import { useEffect } from 'preact/hooks';
import { pause } from '../../client/cutoff.ts';
import type { Key } from '../../client/names.ts';
import { client } from '../kit/connection.ts';
import { type Reading, useReading } from '../kit/reading.ts';
import { whileVisible } from '../kit/visibility.ts';

export interface FolderState {
  readonly revision: number;
  /** After this time, the state is read again even if no key has changed. */
  readonly freshMs: number;
  /** How many requests the read made, if that can be many. */
  readonly requests?: number;
}

export interface Timing {
  /** The `Date.now()` at which the read ended. */
  readonly readAtMs: number;
  readonly tookMs: number;
}

const MIN_REST_MS = 1_000;
const MAX_REST_MS = 5_000;
/** A view rests this many times as long as its last read took, to spare a busy replica. */
const REST_FACTOR = 10;
/** A fast request counts as if it took this long, to spare the token's rate limit. */
const REQUEST_MS = 25;

export function restMs(tookMs: number): number {
  return Math.min(MAX_REST_MS, Math.max(MIN_REST_MS, REST_FACTOR * tookMs));
}

/** Like `useReading`, but also follows the keys under `followed`, which `subject` must identify. */
export function useLiveReading<State extends FolderState>(
  subject: string,
  followed: Key | undefined,
  read: (signal: AbortSignal) => Promise<State>,
): Reading<State & Timing> {
  const reading = useReading(subject, async (signal) => {
    const startMs = performance.now();
    return { ...(await read(signal)), readAtMs: Date.now(), tookMs: performance.now() - startMs };
  });
  const { again, value } = reading;
  useEffect(() => {
    if (followed === undefined || value === undefined) return undefined;
    const ending = new AbortController();
    void whileVisible(ending.signal, async (signal) => {
      await outdated(followed, value, signal);
      if (!signal.aborted) again();
    });
    return () => ending.abort();
  }, [subject, followed === undefined, value]);
  return reading;
}

/** Resolves once the state may be outdated, also if a poll fails: the next read then shows why. */
async function outdated(
  prefix: Key,
  state: FolderState & Timing,
  signal: AbortSignal,
): Promise<void> {
  let since = state.revision;
  let tookMs = Math.max(state.tookMs, REQUEST_MS * (state.requests ?? 0));
  for (;;) {
    await pause(restMs(tookMs), signal);
    if (signal.aborted || Date.now() >= state.readAtMs + state.freshMs) return;
    const startMs = performance.now();
    const page = await client.kv
      .changes({ prefix }, { since, limit: 1, signal })
      .catch(() => undefined);
    if (page?.next !== null || page.items.length > 0 || page.oldestRevision > since) return;
    [since, tookMs] = [page.revision, performance.now() - startMs];
  }
}
