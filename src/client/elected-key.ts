/** Makes the key of an election name the winner again after somebody has deleted or overwritten it. */
import { asError } from './callbacks.ts';
import { pause } from './cutoff.ts';
import { mayPass } from './debts.ts';
import { ConditionFailed, HistoryGone } from './errors.ts';
import type { Item } from './item.ts';
import { readKey } from './key-read.ts';
import { KeySpace } from './key-space.ts';
import { Lock } from './lease.ts';
import type { CallOptions, Requests } from './requests.ts';
import { KV } from './routes/kv.ts';
import { Watch } from './watch.ts';
import type { Fence } from './write.ts';

export interface Election {
  /** Its name is the whole key, including the namespace. */
  readonly fence: Fence;
  readonly lease: string;
  readonly value: string | Uint8Array;
  /** The revision that has created the key. */
  readonly revision: number;
  readonly note: string | undefined;
}

export type KeyNews =
  | { readonly type: 'restored'; readonly over: Item | undefined }
  | { readonly type: 'taken' }
  | { readonly type: 'failed'; readonly error: Error };

const AGAIN_MS = 100;
const FAILED_MS = 1_000;

const keyOfLock = new WeakMap<Lock, ElectedKey>();

export class ElectedKey {
  readonly #requests: Requests;
  readonly #election: Election;
  /** The key as it was last seen under the lease. A value that is put there is kept from then on. */
  #own: Item | undefined;
  #createRevision: number;
  #onNews: ((news: KeyNews) => void) | undefined;

  /** Keeps the key for as long as the lock is held. */
  static keep(requests: Requests, lock: Lock, election: Election): void {
    const key = new ElectedKey(requests, election);
    keyOfLock.set(lock, key);
    requests.elections.set(election.fence.name, election.lease);
    Lock.holdingOf(lock).beforeRelease = (call) => key.#removeIfOverwritten(call);
    void key.#keep(lock.signal);
  }

  /** Sets the one listener that hears what happens to the key, for the CLI. */
  static onNews(lock: Lock, listener: (news: KeyNews) => void): void {
    const key = keyOfLock.get(lock);
    if (key !== undefined) key.#onNews = listener;
  }

  private constructor(requests: Requests, election: Election) {
    this.#requests = requests;
    this.#election = election;
    this.#createRevision = election.revision;
  }

  /** Deletes the key if it was overwritten too lately to be restored. It would block the next leader. */
  async #removeIfOverwritten(call: CallOptions): Promise<void> {
    const { fence, lease, note } = this.#election;
    const key = fence.name;
    const guards = [
      { key, createRevision: this.#createRevision },
      { key, op: '!=', lease },
    ] as const;
    // oxlint-disable-next-line no-thenable -- `then` is a field of the transaction API
    const removal = { if: guards, then: [{ op: 'delete', key }], else: [] } as const;
    await this.#requests.ask(KV.txn(removal, { note, ...call })).catch((error: unknown) => {
      // A refusal must not keep the lock from being released.
      if (mayPass(error)) throw error;
    });
  }

  async #keep(signal: AbortSignal): Promise<void> {
    let since: number | undefined = this.#election.revision;
    while (!signal.aborted) {
      try {
        await this.#untilDisturbed(since ?? (await this.#restore(signal)), signal);
        await pause(AGAIN_MS, signal);
      } catch (error) {
        const hasChanged = error instanceof ConditionFailed || error instanceof HistoryGone;
        if (!hasChanged && !signal.aborted)
          this.#onNews?.({ type: 'failed', error: asError(error) });
        await pause(hasChanged ? AGAIN_MS : FAILED_MS, signal);
      }
      since = undefined;
    }
  }

  async #untilDisturbed(since: number, signal: AbortSignal): Promise<void> {
    const options = { key: this.#election.fence.name, since, signal };
    for await (const { item } of new Watch(this.#requests, options, new KeySpace()))
      if (!this.#adopts(item)) return;
  }

  #adopts(item: Item | undefined): boolean {
    if (item?.lease !== this.#election.lease) return false;
    [this.#own, this.#createRevision] = [item, item.createRevision];
    return true;
  }

  /** Resolves to the revision up to which the key needs nothing more. */
  async #restore(signal: AbortSignal): Promise<number> {
    const { fence, lease, note, value } = this.#election;
    const { item, revision } = await readKey(this.#requests, fence.name, { signal });
    if (this.#adopts(item)) return revision;
    // A key that somebody has created anew is theirs, as is one that exists before the election.
    if (item !== undefined && item.createRevision !== this.#createRevision) {
      this.#onNews?.({ type: 'taken' });
      return revision;
    }
    const { bytes = value, contentType } = this.#own ?? {};
    const options = { fence, lease, contentType, note, signal, ifRevision: item?.revision ?? 0 };
    const written = await this.#requests.ask(KV.put(fence.name, bytes, options));
    this.#createRevision = item?.createRevision ?? written.revision;
    this.#onNews?.({ type: 'restored', over: item });
    return written.revision;
  }
}
