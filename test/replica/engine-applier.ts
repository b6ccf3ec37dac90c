/** An applier on the real engine, without a log or a network. */
import { NO_ACCESS_CONTROL } from '../../src/kv/access/access-records.ts';
import type { CommandAnswer } from '../../src/kv/answer.ts';
import { encodeBatch } from '../../src/kv/batch-codec.ts';
import { encodeCommand } from '../../src/kv/command-codec.ts';
import type { RequestedLifetime } from '../../src/kv/lifetime.ts';
import type { Operation, Put } from '../../src/kv/operation.ts';
import type { Action, Transaction } from '../../src/kv/transactions/transaction.ts';
import { Applier } from '../../src/applier/applier.ts';
import { DEFAULT_REPLICA_LIMITS } from '../../src/replica/limits.ts';
import { MemoryDatabase } from '../harness/memory-storage/memory-database.ts';
import { called, open } from '../storage/engine/engines.ts';

export async function replicaAt(firstLevel: number, changedKeys = 100_000) {
  const database = new MemoryDatabase();
  const store = await open(database);
  const clock = { timeMs: 1 };
  const answers: CommandAnswer[] = [];
  let finish: ((error: Error | undefined) => void) | undefined;
  const applier = new Applier({
    store,
    firstLevel,
    access: NO_ACCESS_CONTROL,
    quotas: new Map(),
    limits: { ...DEFAULT_REPLICA_LIMITS, changedKeys, unflushedBytes: Infinity },
    defer: queueMicrotask,
    onAnswer: (_id, _slot, answer) => answers.push(answer),
    onApplied: () => finish?.(undefined),
    onFailed: (error) => finish?.(error),
    watchDisk: () => () => {},
  });
  /** Applies the operations as one slot. */
  async function apply(...operations: readonly Operation[]): Promise<CommandAnswer[]> {
    const id = (store.appliedUpTo + 1).toString(16).padStart(32, '0');
    const bytes = encodeBatch(operations.map((operation) => encodeCommand({ id, operation })));
    await called((done) => {
      finish = done;
      applier.push(store.appliedUpTo + 1, { type: 'batch', timeMs: clock.timeMs, bytes });
      applier.run();
    });
    return answers.splice(0);
  }
  return { applier, store, apply, clock, database };
}

export function put(key: string, lifetime?: RequestedLifetime, value = Uint8Array.of(1)): Put {
  return { type: 'put', key, value, contentType: '', prev: false, lifetime };
}

export function puts(
  count: number,
  lifetimeOf?: (at: number) => RequestedLifetime | undefined,
): Put[] {
  return Array.from({ length: count }, (_, at) => put(`k/${at}`, lifetimeOf?.(at)));
}

export function txn(...whenMet: readonly Action[]): Transaction {
  return { type: 'transaction', guards: [], whenMet };
}
