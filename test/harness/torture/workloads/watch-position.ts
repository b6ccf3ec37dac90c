/** The record of one watch stream in a history, and where the next stream continues. */
import type { WatchEvent } from './watch-stream.ts';

export type Watched = { readonly prefix: string } | { readonly key: string };

export type WatchCall = Watched & {
  /** null: only new changes. */
  readonly since: number | null;
  readonly prev?: true;
  readonly lines?: true;
  readonly etcd?: true;
};

export interface Stay {
  /** The client closes the stream when this resolves, */
  readonly until: Promise<unknown>;
  /** or after such an event. */
  readonly isEnough: (event: WatchEvent) => boolean;
}

export interface WatchResult {
  readonly events: readonly WatchEvent[];
  readonly ended: 'cut' | 'end' | 'reset';
  /** The revision at which the stream began, if the call did not name one. */
  readonly from?: number;
}

/** The revision after which the next stream must continue; null if the stream named none. */
export function positionAfter(call: WatchCall, result: WatchResult): number | null {
  let position = call.since ?? result.from ?? null;
  for (const event of result.events) {
    if (event.event === 'reset') position = event.oldestRevision;
    else if (event.event === 'bookmark') position = event.revision;
    // A line does not say whether it was the last one of its revision, so read that revision again.
    else if (call.lines === true) position = Math.max(position ?? 0, event.revision - 1);
    else position = event.id ?? position;
  }
  return position;
}

export function isWatched(watched: Watched, key: string): boolean {
  return 'key' in watched ? watched.key === key : key.startsWith(watched.prefix);
}
