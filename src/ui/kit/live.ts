/**
 * The cluster's status as a signal. The replica is polled twice a second, which is cheap because it
 * responds from memory. Polling runs only while a component subscribes to `live` and the page is
 * visible.
 */
import { computed, signal } from '@preact/signals';
import { type Unready, unreadyMembers } from '../../client/member-readiness.ts';
import { hasCode } from '../../notices/notice.ts';
import { client } from './connection.ts';
import { NOTHING_SEEN, type Observations, observe } from './observations.ts';
import { reports } from './reports.ts';

export interface Live extends Observations {
  /** The error from the latest poll. `connection.ts` tracks whether the replica is reachable. */
  readonly failure: unknown;
}

/** Poll interval. A replica detects a silent peer in 1 s, and the UI should show it within 2 s. */
const EVERY_MS = 500;
const TIMEOUT_MS = 5_000;

export const live = signal<Live>(
  { ...NOTHING_SEEN, failure: undefined },
  { watched: begin, unwatched: end },
);

/** The members that answer, but cannot serve. */
export const unready = computed((): Unready => {
  const { status } = live.value;
  const told = reports.value.value?.replicas ?? [];
  return status === undefined ? new Map() : unreadyMembers(status, told);
});

/** Whether this replica was removed. It then hears no member, and knows nothing of their health. */
export const isRemoved = computed((): boolean =>
  hasCode(live.value.status?.reasonCodes, 'removed'),
);

let timer: ReturnType<typeof setTimeout> | undefined;
let isWatched = false;
let isAsking = false;

/** Polls the status immediately, unless a poll is already in flight. */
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
