/** How many keys folders have. A count reads the whole folder, so they come one by one. */
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import type { Key } from '../../client/names.ts';
import { texts } from '../app/language.ts';
import { client } from '../cluster/connection.ts';
import { byteString } from './key-name.ts';
import { readOptions } from './quorum.tsx';

const TEXT = texts(
  { keys: (count: number) => `${count.toLocaleString('en')} ${count === 1 ? 'key' : 'keys'}` },
  { keys: (count: number) => `${count.toLocaleString('en')} 个键` },
);

/** After this time, no further folder of the page is counted. */
const COUNTING_MS = 10_000;

/** `undefined` until the folder is counted, `null` if it could not be. */
export type CountOf = (folder: Key) => number | null | undefined;

export function keysText(count: number): string {
  return TEXT.value.keys(count);
}

/** Counts anew for each new array. */
export function useCounts(folders: readonly Key[]): CountOf {
  const counts = useSignal<ReadonlyMap<string, number | null>>(new Map());
  async function countAll(signal: AbortSignal): Promise<void> {
    const endMs = performance.now() + COUNTING_MS;
    for (const prefix of folders) {
      const isLate = performance.now() > endMs;
      const found = isLate
        ? undefined
        : await client.kv.count({ prefix }, readOptions(signal)).catch(() => undefined);
      if (signal.aborted) return;
      counts.value = new Map(counts.peek()).set(byteString(prefix), found?.count ?? null);
    }
  }
  useEffect(() => {
    const ending = new AbortController();
    counts.value = new Map();
    void countAll(ending.signal);
    return () => ending.abort();
  }, [folders]);
  const known = counts.value;
  return (folder) => known.get(byteString(folder));
}
