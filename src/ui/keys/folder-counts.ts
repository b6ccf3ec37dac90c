/** Counts the keys in folders, one folder at a time because each count is a full scan of it. */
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

/** Time budget for counting the folders on a page. Any that remain are skipped. */
const COUNTING_MS = 10_000;

/** Returns a folder's key count: `undefined` while pending, `null` if it failed or was skipped. */
export type CountOf = (folder: Key) => number | null | undefined;

export function keysText(count: number): string {
  return TEXT.value.keys(count);
}

/** Counts the keys in each folder, and starts over whenever `folders` is a new array. */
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
