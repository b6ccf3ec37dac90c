/**
 * Responses without events. The revision in their header promises that every event up to it has been
 * sent, and clients continue from there. So such a response waits until the promise is true for a revision
 * that is not below the last header of the stream.
 */
import type { StreamWatch } from './stream-watch.ts';
import type { WatchOutput } from './watch-output.ts';
import { NO_WATCH_ID } from './watch-request.ts';

/** Polling backoff. Watches advance silently past changes to other keys, so they are polled. */
const FIRST_PAUSE_MS = 1;
const LONGEST_PAUSE_MS = 100;
/** Maximum pending progress responses. Further concurrent requests share the last one. */
const OWED_RESPONSES = 16;

export class WatchProgress {
  readonly #output: WatchOutput;
  readonly #watches: ReadonlyMap<number, StreamWatch>;
  /** Watches that owe their client a notification. */
  readonly #silent = new Set<StreamWatch>();
  /** The minimum revision that satisfies each pending progress request, in ascending order. */
  readonly #requests: number[] = [];
  #timer: NodeJS.Timeout | undefined;
  #pauseMs = FIRST_PAUSE_MS;
  #isQueued = false;

  constructor(output: WatchOutput, watches: ReadonlyMap<number, StreamWatch>) {
    this.#output = output;
    this.#watches = watches;
    output.call.onEnd(() => clearTimeout(this.#timer));
  }

  /** The client asks for the progress of all watches, up to this revision at least. */
  request(revision: number): void {
    if (this.#requests.length === OWED_RESPONSES) this.#requests.pop();
    this.#requests.push(revision);
    this.#pauseMs = FIRST_PAUSE_MS;
    this.#enqueue();
  }

  notify(watch: StreamWatch): void {
    this.#silent.add(watch);
    this.#pauseMs = FIRST_PAUSE_MS;
    // Delay to batch notifications: the watches of a stream often go idle together.
    this.#enqueueLater();
  }

  forget(watch: StreamWatch): void {
    this.#silent.delete(watch);
  }

  #enqueueLater(): void {
    if (this.#timer !== undefined || this.#output.call.isOver) return;
    this.#timer = setTimeout(() => this.#enqueue(), this.#pauseMs);
    this.#pauseMs = Math.min(LONGEST_PAUSE_MS, 2 * this.#pauseMs);
  }

  #enqueue(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#isQueued) return;
    this.#isQueued = true;
    this.#output.queue.add(() => {
      this.#isQueued = false;
      this.#respondToRequests();
      this.#notifySilent();
      if (this.#requests.length > 0 || this.#silent.size > 0) this.#enqueueLater();
    });
  }

  #respondToRequests(): void {
    if (this.#requests.length === 0) return;
    const revision = this.#promiseFor([...this.#watches.values()]);
    if (revision === undefined) return;
    while ((this.#requests[0] ?? Number.POSITIVE_INFINITY) <= revision) {
      this.#requests.shift();
      for (const watch of this.#watches.values()) watch.notePromise(revision);
      this.#output.send(revision, { watch_id: NO_WATCH_ID });
    }
  }

  #notifySilent(): void {
    for (const watch of this.#silent) {
      const revision = this.#promiseFor([watch]);
      if (revision === undefined) continue;
      this.#silent.delete(watch);
      watch.tellProgress(revision);
    }
  }

  /**
   * The highest revision that can be promised for these watches now. There is none while one of them
   * starts in the future: its client would continue from the promise, and get events from before its start.
   */
  #promiseFor(watches: readonly StreamWatch[]): number | undefined {
    let revision = this.#output.currentRevision;
    let lowest = this.#output.revision;
    for (const { after, toldUpTo } of watches) {
      revision = Math.min(revision, toldUpTo);
      lowest = Math.max(lowest, after);
    }
    return revision >= lowest ? revision : undefined;
  }
}
