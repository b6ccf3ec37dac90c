/**
 * Reads of single keys, and the final reads of workloads, which are repeated until they are
 * answered.
 */
import { waitFor } from '../../../../src/dev/processes/wait.ts';
import type { Outcome } from '../client.ts';
import type { WorkloadContext } from '../workload.ts';
import { endingOfRead, kvPath } from './responses.ts';
import { Worker } from './worker.ts';

const READERS = 4;
const RESPONSE_LIMIT_MS = 30_000;
const AGAIN_MS = 100;

/** Reads a key whose value is JSON. */
export function readKey(worker: Worker, key: string, query = ''): Promise<Outcome> {
  const request = { method: 'GET', path: kvPath(key, query) } as const;
  return worker.call({ f: 'read', key, value: null }, request, (outcome) => endingOfRead(outcome));
}

/** Reads every key in the history once more. */
export async function readEveryKey(context: WorkloadContext): Promise<void> {
  const keys = new Set(context.recorder.events.map(({ key }) => key));
  await askAll(context, [...keys], (worker, key) => readKey(worker, key));
}

/** Asks for all items, several at a time, and repeats each request until it is answered. */
export async function askAll<T>(
  context: WorkloadContext,
  items: readonly T[],
  ask: (worker: Worker, item: T) => Promise<Outcome>,
): Promise<void> {
  const left = [...items];
  const one = async (index: number): Promise<void> => {
    const worker = new Worker(context, index);
    for (let item = left.pop(); item !== undefined; item = left.pop()) {
      const wanted = item;
      await untilAnswered(() => ask(worker, wanted));
    }
  };
  await Promise.all(Array.from({ length: READERS }, (_, index) => one(index)));
}

/**
 * Repeats a request until it succeeds or is refused. An exception is passed on. `attempt` counts
 * from 1, so that each attempt can write another value: an earlier attempt may still take effect,
 * and a history may not contain a value twice.
 */
export async function untilAnswered(ask: (attempt: number) => Promise<Outcome>): Promise<Outcome> {
  let attempt = 0;
  const asked = await waitFor(
    async () => {
      attempt += 1;
      const outcome = await orThrown(() => ask(attempt));
      const isResponse = 'thrown' in outcome || outcome.type === 'ok' || outcome.type === 'refused';
      return isResponse ? outcome : undefined;
    },
    {
      what: 'response, although all faults are healed',
      limitMs: RESPONSE_LIMIT_MS,
      everyMs: AGAIN_MS,
    },
  );
  if ('thrown' in asked) throw asked.thrown;
  return asked;
}

/** Returns an exception as a value, because `waitFor` would try again. */
async function orThrown(
  ask: () => Promise<Outcome>,
): Promise<Outcome | { readonly thrown: unknown }> {
  try {
    return await ask();
  } catch (thrown) {
    return { thrown };
  }
}
