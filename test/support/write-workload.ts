/**
 * Clients that write new keys and remember each acknowledged write with its revision, to check
 * later that it still exists.
 */
import type { KvClient } from './client.ts';
import { think } from './think-time.ts';

export interface Acknowledged {
  readonly key: string;
  readonly value: string;
  readonly revision: number;
  /** By `performance.now()`. */
  readonly invokedAtMs: number;
}

const READERS = 32;
/** Above the server's own deadline, because a slow read is not a lost write. */
const READ_LIMIT_MS = 20_000;
/** The search stops at this number, because each lost write may take as long as a timeout. */
const MAX_LOSSES = 50;

export class WriteWorkload {
  readonly acknowledged: Acknowledged[] = [];
  readonly #clients: readonly KvClient[];
  readonly #prefix: string;
  #writes = 0;

  constructor(clients: readonly KvClient[], prefix: string) {
    this.#clients = clients;
    this.#prefix = prefix;
  }

  /** Runs one client until `isOver`. It uses one replica after another. */
  async run(isOver: () => boolean): Promise<void> {
    for (; !isOver(); await think()) {
      const number = this.#writes++;
      const client = this.#clients[number % this.#clients.length];
      if (client === undefined) throw new Error('no clients');
      const key = `${this.#prefix}${number}`;
      const value = `value of ${key}`;
      const invokedAtMs = performance.now();
      const outcome = await client.put(key, value);
      if (outcome.type !== 'ok') continue;
      const { revision } = outcome;
      this.acknowledged.push({ key, value, revision, invokedAtMs });
    }
  }

  /** The first acknowledged write that began after this time. */
  firstAfter(momentMs: number): Acknowledged | undefined {
    return this.acknowledged.find((write) => write.invokedAtMs > momentMs);
  }
}

/** Describes the acknowledged writes that `client` does not find unchanged. */
export async function findLosses(
  client: KvClient,
  acknowledged: readonly Acknowledged[],
  query = '',
): Promise<readonly string[]> {
  const losses: string[] = [];
  const left = [...acknowledged];
  const reader = async (): Promise<void> => {
    while (losses.length < MAX_LOSSES) {
      const write = left.pop();
      if (write === undefined) return;
      const seen = await client.get(write.key, query, { limitMs: READ_LIMIT_MS });
      const kept =
        seen.type === 'ok' && seen.body === write.value && seen.revision === write.revision;
      if (!kept) losses.push(`${write.key} in revision ${write.revision}: ${JSON.stringify(seen)}`);
    }
  };
  await Promise.all(Array.from({ length: READERS }, reader));
  return losses;
}

/** The revisions that more than one write got. */
export function repeatedRevisions(acknowledged: readonly Acknowledged[]): readonly number[] {
  const seen = new Set<number>();
  const repeated: number[] = [];
  for (const { revision } of acknowledged) {
    if (seen.has(revision)) repeated.push(revision);
    seen.add(revision);
  }
  return repeated;
}
