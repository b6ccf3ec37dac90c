/** Counts the keys in folders, one folder at a time because a count may be a full scan. */
import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { pause } from '../../client/cutoff.ts';
import type { Key } from '../../client/names.ts';
import { texts } from '../app/language.ts';
import { client } from '../kit/connection.ts';
import { whileVisible } from '../kit/visibility.ts';
import { byteString } from './key-name.ts';
import type { Search } from './key-search.ts';
import { restMs } from './live-reading.ts';
import { readOptions } from './quorum.tsx';

const TEXT = texts(
  { keys: (count: number) => `${count.toLocaleString('en')} ${count === 1 ? 'key' : 'keys'}` },
  { keys: (count: number) => `${count.toLocaleString('en')} 个键` },
);

/** Time budget for counting the folders on a page. Any that remain are skipped. */
const COUNTING_MS = 10_000;
/** The pause before a recount, for each folder of the page. */
const FOLDER_MS = 500;

/** Returns a folder's key count: `undefined` while pending, `null` if it failed or was skipped. */
export type CountOf = (folder: Key) => number | null | undefined;

export function keysText(count: number): string {
  return TEXT.value.keys(count);
}

/** Counts at once for a new `search`, and recounts at a slow pace if `folders` is a new array. */
export function useCounts(search: Search | undefined, folders: readonly Key[]): CountOf {
  const latest = useRef(folders);
  latest.current = folders;
  const counts = useSignal<ReadonlyMap<string, number | null>>(new Map());
  async function countAll(signal: AbortSignal): Promise<void> {
    const endMs = performance.now() + COUNTING_MS;
    const names = new Set(latest.current.map(byteString));
    counts.value = new Map([...counts.peek()].filter(([name]) => names.has(name)));
    for (const prefix of latest.current) {
      const isLate = performance.now() > endMs;
      const found = isLate
        ? undefined
        : await client.kv.count({ prefix }, readOptions(signal)).catch(() => undefined);
      if (signal.aborted) return;
      counts.value = new Map(counts.peek()).set(byteString(prefix), found?.count ?? null);
    }
  }
  async function keepCounting(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const [counted, startMs] = [latest.current, performance.now()];
      await countAll(signal);
      const endMs = performance.now();
      const isDue = (): boolean =>
        latest.current !== counted &&
        performance.now() - endMs >=
          Math.max(FOLDER_MS * latest.current.length, restMs(endMs - startMs));
      while (!signal.aborted && !isDue()) await pause(FOLDER_MS, signal);
    }
  }
  useEffect(() => {
    const ending = new AbortController();
    counts.value = new Map();
    void whileVisible(ending.signal, keepCounting);
    return () => ending.abort();
  }, [search]);
  const known = counts.value;
  return (folder) => known.get(byteString(folder));
}
