/** The events of this replica, as it streams them. It keeps no past ones. */
import { signal } from '@preact/signals';
import { pause } from '../../client/cutoff.ts';
import { Unavailable } from '../../client/errors.ts';
import { client } from './connection.ts';
import type { ReplicaEvent } from './happenings.ts';
import { refresh } from './live.ts';

const KINDS = [
  'campaignFailed',
  'leader',
  'leaderLost',
  'steppedDown',
  'snapshotSent',
  'snapshot',
  'epoch',
  'letIn',
  'notLetIn',
  'alarm',
  'refused',
  'diverged',
  'suspect',
  'damagedState',
  'rebuilds',
  'disk',
  'memory',
  'cutDamaged',
  'logHeld',
  'logLetGo',
] as const;
const MAX_EVENTS = 100;
const AGAIN_MS = 1_000;

/** The newest first. Followed while a component reads it and the page can be seen. */
export const replicaEvents = signal<readonly ReplicaEvent[]>([], {
  watched: () => {
    document.addEventListener('visibilitychange', follow);
    follow();
  },
  unwatched: () => {
    document.removeEventListener('visibilitychange', follow);
    ending?.abort();
    ending = undefined;
  },
});

let ending: AbortController | undefined;

/** A hidden page gives its connection back: browsers open only six to one server. */
function follow(): void {
  if (document.hidden) {
    ending?.abort();
    ending = undefined;
  } else if (ending === undefined) {
    ending = new AbortController();
    void read(ending.signal);
  }
}

/** Connects again whenever the stream ends or breaks. */
async function read(signal: AbortSignal): Promise<void> {
  const options = { kinds: KINDS, signal, timeoutMs: Number.POSITIVE_INFINITY };
  while (!signal.aborted) {
    try {
      for await (const facts of await client.maintenance.events(options)) {
        // By the clock of the reader, like the changes that the web UI sees by itself.
        const happened = { atMs: Date.now(), type: facts.event, facts };
        replicaEvents.value = [happened, ...replicaEvents.value].slice(0, MAX_EVENTS);
        refresh();
      }
    } catch (error) {
      // The token does not allow it, or the web UI ended the stream. What the web UI sees is enough.
      if (!(error instanceof Unavailable)) return;
    }
    await pause(AGAIN_MS, signal);
  }
}
