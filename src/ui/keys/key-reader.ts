/** Reads one key from this replica, and optionally watches it. */
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { SynodError } from '../../client/errors.ts';
import { Item } from '../../client/item.ts';
import type { Key } from '../../client/names.ts';
import { KV } from '../../client/routes/kv.ts';
import { linkTo, route } from '../app/route.ts';
import { hasUnsavedWork } from '../app/unsaved-work.ts';
import { client } from '../kit/connection.ts';
import { seekOtherReplica } from '../kit/other-replica.ts';
import { whileVisible } from '../kit/visibility.ts';
import { readOptions } from './quorum.tsx';

export interface KeyState {
  /** The stored item, or `undefined` if the key does not exist. */
  readonly item: Item | undefined;
  /** The revision of the whole store at the time of the read. */
  readonly revision: number | undefined;
  /** The `Date.now()` at which the key was read. */
  readonly readAtMs: number;
}

export async function readKey(key: Key, signal?: AbortSignal): Promise<KeyState> {
  try {
    const call = KV.get(key, readOptions(signal));
    const response = await client.send({ ...call, parse: (whole) => whole });
    const item = new Item({ ...call.parse(response) });
    return { item, revision: response.revision, readAtMs: Date.now() };
  } catch (error) {
    if (!(error instanceof SynodError) || error.code !== 'key_not_found') throw error;
    return { item: undefined, revision: error.revision, readAtMs: Date.now() };
  }
}

export interface KeyWatch {
  readonly isOn: boolean;
  /** The error that ended the watch, if any. */
  readonly failure: unknown;
  readonly toggle: () => void;
}

export function useWatch(key: Key, onChange: () => void): KeyWatch {
  const state = useSignal<Omit<KeyWatch, 'toggle'>>({
    isOn: route.peek().query.has('watch'),
    failure: undefined,
  });
  const { isOn } = state.value;
  useEffect(() => {
    if (!isOn) return undefined;
    const ending = new AbortController();
    whileVisible(ending.signal, (signal) => follow(key, onChange, signal)).catch(
      (failure: unknown) => {
        if (!ending.signal.aborted) state.value = { isOn: false, failure };
      },
    );
    void seekOtherReplica(ending.signal, continueAt);
    return () => ending.abort();
  }, [isOn]);
  return { ...state.value, toggle: () => (state.value = { isOn: !isOn, failure: undefined }) };
}

/** Opens this page at another replica, with the watch on, unless the user would lose any input. */
function continueAt(webUi: string): void {
  if (hasUnsavedWork() || document.querySelector('dialog[open]') !== null) return;
  const { path, query } = route.peek();
  location.replace(webUi + linkTo(path, { ...Object.fromEntries(query), watch: 'on' }));
}

async function follow(key: Key, onChange: () => void, signal: AbortSignal): Promise<void> {
  // Watch from a fresh revision, because the one on screen may have been compacted.
  const { revision: since } = await readKey(key, signal);
  onChange();
  for await (const _ of client.watch({ key, since, signal })) onChange();
}
