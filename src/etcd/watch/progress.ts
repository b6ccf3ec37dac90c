/**
 * Sends progress notifications: watch responses without events. Clients resume from the revision in
 * the header, so every event up to it must have been sent. Header revisions must not decrease, so a
 * notification waits until the watch has caught up with the stream's last header.
 */
import type { StreamWatch } from './stream-watch.ts';
import type { WatchOutput } from './watch-output.ts';
import { NO_WATCH_ID } from './watch-request.ts';

/** Polling backoff. Watches advance silently past changes to other keys, so they are polled. */
const FIRST_PAUSE_MS = 1;
const LONGEST_PAUSE_MS = 100;
/** Maximum pending progress responses. Further requests are merged into the last response. */
const OWED_RESPONSES = 16;

export class WatchProgress {
  readonly #output: WatchOutput;
  readonly #watches: ReadonlyMap<number, StreamWatch>;
  /** Watches that are due to send a progress notification. */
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

  /** Queues a client's progress request for all watches. The reply reports at least `revision`. */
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
   * The highest revision that can be reported as progress for these watches. `undefined` while one
   * starts at a future revision: its client would resume too early and get unwanted events.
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
