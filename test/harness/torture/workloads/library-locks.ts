/**
 * A client that takes locks with the client library, which renews them. It writes with the fence,
 * and if a write is refused, the library must say that the lock is lost.
 */
import { type Lock, SynodError } from '../../../../src/client/client.ts';
import { waitFor } from '../../../../src/dev/processes/wait.ts';
import { WrongResponse } from '../client.ts';
import { type LibraryClient, outcomeOf } from '../library-client.ts';
import type { Ending } from '../recorder.ts';
import { endingOfWrite } from './responses.ts';
import type { Worker } from './worker.ts';

const MIN_TTL_MS = 1_000;
const MAX_TTL_MS = 3_000;
const MAX_WAIT_MS = 2_000;
const MAX_WRITES = 8;
/** A loss is told at the latest when the `ttl` is over. */
const TOLD_MS = 1_000;

export async function useLibraryLock(
  worker: Worker,
  library: LibraryClient,
  name: string,
): Promise<void> {
  const { random } = worker.context;
  const ttlMs = random.between(MIN_TTL_MS, MAX_TTL_MS);
  const waitMs = random.between(0, MAX_WAIT_MS);
  const { store } = library;
  let lock: Lock | undefined;
  await record(worker, library, { f: 'acquire', key: name, value: { ttlMs, waitMs } }, async () => {
    lock = await store.lock(name, { ttlMs, waitMs });
    return { fence: lock.fence.number };
  });
  if (lock === undefined) return;
  const { fence, signal } = lock;
  const value = { fence: fence.number };
  for (let writes = random.between(0, MAX_WRITES); writes > 0; writes -= 1) {
    await worker.pause();
    if (worker.isOver || signal.aborted) break;
    const call = { f: 'write', key: name, value };
    const put = () => store.put(`${name}/value`, String(fence.number), { fence });
    const ending = await record(worker, library, call, put);
    if (ending.type === 'fail' && ending.error === undefined) {
      await mustTell(signal, ttlMs, name);
      break;
    }
  }
  if (!signal.aborted)
    await record(worker, library, { f: 'release', key: name, value }, release(lock));
}

/** Without a request there is no response that the history could be checked with. */
function release(lock: Lock) {
  return async (): Promise<undefined> => {
    try {
      await lock.release();
    } catch (error) {
      if (error !== lock.signal.reason) throw error;
      throw new LostBefore('the lock was lost before it was released', { cause: error });
    }
    return undefined;
  };
}

class LostBefore extends Error {}

async function mustTell(signal: AbortSignal, ttlMs: number, name: string): Promise<void> {
  const limitMs = ttlMs + TOLD_MS;
  try {
    await waitFor(() => signal.aborted || undefined, { what: 'loss of a lock', limitMs });
  } catch (cause) {
    throw new WrongResponse(`the client library did not say that ${name} was lost`, { cause });
  }
}

async function record(
  worker: Worker,
  library: LibraryClient,
  call: { readonly f: string; readonly key: string; readonly value: unknown },
  work: () => Promise<unknown>,
): Promise<Ending> {
  const end = worker.begin(call, library);
  const ending = await endingOf(work);
  end(ending);
  return ending;
}

async function endingOf(work: () => Promise<unknown>): Promise<Ending> {
  try {
    const value = await work();
    return value === undefined ? { type: 'ok' } : { type: 'ok', value };
  } catch (error) {
    if (error instanceof LostBefore) return { type: 'fail', error: error.message };
    if (error instanceof SynodError) return endingOfWrite(outcomeOf(error));
    throw error;
  }
}
