/**
 * The state of the cluster, as signals. This replica is asked twice a second, which costs it little:
 * it tells what it knows anyway. It is asked only while a component reads `live` and the page can
 * be seen.
 */
import { signal } from '@preact/signals';
import { client } from './connection.ts';
import { NOTHING_SEEN, type Observations, observe } from './observations.ts';

export interface Live extends Observations {
  /** Why the latest question was not answered. `connection.ts` knows whether the replica is lost. */
  readonly failure: unknown;
}

/** A replica notices a silent peer after a second. The operator should know within two. */
const EVERY_MS = 500;
const TIMEOUT_MS = 5_000;

export const live = signal<Live>(
  { ...NOTHING_SEEN, failure: undefined },
  { watched: begin, unwatched: end },
);

let timer: ReturnType<typeof setTimeout> | undefined;
let isWatched = false;
let isAsking = false;

/** Asks now, because something has happened. */
export function refresh(): void {
  clearTimeout(timer);
  if (isAsking) return;
  isAsking = true;
  void ask().finally(() => {
    isAsking = false;
    if (isWatched && !document.hidden) timer = setTimeout(refresh, EVERY_MS);
  });
}

function begin(): void {
  isWatched = true;
  document.addEventListener('visibilitychange', wake);
  wake();
}

function end(): void {
  isWatched = false;
  document.removeEventListener('visibilitychange', wake);
  clearTimeout(timer);
}

function wake(): void {
  if (!document.hidden) refresh();
}

async function ask(): Promise<void> {
  try {
    const status = await client.cluster.status({ timeoutMs: TIMEOUT_MS });
    live.value = { ...observe(live.value, status, Date.now()), failure: undefined };
  } catch (failure) {
    live.value = { ...live.value, failure };
  }
}
