/** The reports of all members as a signal, polled while it has subscribers and the page is visible. */
import { signal } from '@preact/signals';
import { pause } from '../../client/cutoff.ts';
import { client } from './connection.ts';
import { whileVisible } from './visibility.ts';
import type { MemberReport } from '../../client/routes/cluster.ts';

export interface Reports {
  readonly replicas: readonly MemberReport[];
  /** The `Date.now()` at which the replicas' statistics were received. */
  readonly readAtMs: number;
}

const EVERY_MS = 2_000;

let asking: AbortController | undefined;

export const reports = signal<{ readonly value: Reports | undefined; readonly failure: unknown }>(
  { value: undefined, failure: undefined },
  { watched: refreshReports, unwatched: () => asking?.abort() },
);

export function refreshReports(): void {
  asking?.abort();
  asking = new AbortController();
  void whileVisible(asking.signal, keepAsking);
}

async function keepAsking(ending: AbortSignal): Promise<void> {
  for (; !ending.aborted; await pause(EVERY_MS, ending)) {
    const next = await client.cluster.reports({ signal: ending }).then(
      (told) => ({ value: { ...told, readAtMs: Date.now() }, failure: undefined }),
      (failure: unknown) => ({ value: undefined, failure }),
    );
    if (!ending.aborted) reports.value = next;
  }
}
