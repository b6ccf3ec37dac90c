/**
 * A single watch within a watch stream. It pulls more changes only after sending the previous ones.
 * If a slow client leaves no room to buffer them, they are dropped and read again later.
 */
import { mapInSteps } from '../../api/admission/turns.ts';
import { SMALL_BYTES } from '../../api/admission/memory-budget.ts';
import { memoryOfChanges } from '../../api/admission/memory-estimates.ts';
import type { Watch, WatchedChanges, WatchResult } from '../../host/watches/watches.ts';
import type { ChangedItem } from '../../storage/state/state.ts';
import { FAILURES } from '../failures.ts';
import type { Outgoing } from '../protocol/messages.ts';
import { batchesOf, eventOf, fragmentsOf } from './events.ts';
import { KeyWatch } from './key-watch.ts';
import type { WatchOutput } from './watch-output.ts';
import type { WatchRequest } from './watch-request.ts';

interface StreamWatchOptions {
  readonly id: number;
  readonly after: number;
  readonly request: WatchRequest;
  readonly output: WatchOutput;
  /** Called after `progressMs` without events, if the client asked for progress notifications. */
  readonly onSilent: (watch: StreamWatch) => void;
  /** Called when the watch is cancelled because its history has been compacted. */
  readonly onCompacted: (watch: StreamWatch) => void;
}

type Events = readonly Outgoing<'Event'>[];

export class StreamWatch {
  readonly id: number;
  /** The watch reports changes after this revision. */
  readonly after: number;
  readonly #options: StreamWatchOptions;
  /** The compacted revision when the watch began. Events up to it carry no `prev_kv`. */
  readonly #compactedRevision: number;
  readonly #silence: NodeJS.Timeout | undefined;
  #source: Watch;
  /** The revision just before the first unsent change. Set only while changes are queued. */
  #stoppedAt: number | undefined;
  #isClosed = false;

  constructor(options: StreamWatchOptions) {
    const { after, id, onSilent, output, request } = options;
    const { port, replica } = output.call;
    this.id = id;
    this.after = after;
    this.#options = options;
    this.#compactedRevision = replica.store?.compactedRevision ?? 0;
    if (request.wantsProgress) {
      this.#silence = setTimeout(() => onSilent(this), port.limits.progressMs);
    }
    this.#source = this.#open(after);
    this.#continue();
  }

  /** Every event up to this revision has been sent. */
  get toldUpTo(): number {
    return this.#stoppedAt ?? this.#source.upTo;
  }

  /** Sends a progress notification. Call it only from a task that the send queue is running. */
  tellProgress(revision: number): void {
    this.#silence?.refresh();
    this.#options.output.send(revision, { watch_id: this.id });
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#silence);
    this.#source.close();
  }

  #open(after: number): Watch {
    const { output, request } = this.#options;
    const { port, replica } = output.call;
    const { wantsPrev: withBefore, watched } = request;
    // A client resumes after its last event, however long ago that was.
    const resumes = request.wantsPuts ? 'withAllChanges' : 'withAllDeletes';
    const options = { watched, after, withBefore, resumes } as const;
    return watched.type === 'key'
      ? new KeyWatch(port, watched.key, options)
      : replica.watch(options);
  }

  #pull(done: (result: WatchResult) => void): void {
    const { call } = this.#options.output;
    this.#source.pull((error, result) => {
      // The stream may have ended already: closing its watches takes several event loop turns.
      if (call.isOver) return;
      // After a read error, the client resumes its watches on another member.
      if (error !== undefined) call.fail(FAILURES.unreadable);
      else done(result);
    });
  }

  #continue(): void {
    this.#stoppedAt = undefined;
    if (this.#isClosed) return;
    this.#pull((result) => {
      if (result.type === 'changes') this.#enqueue(result);
      else this.#endAsCompacted(result.oldestRevision);
    });
  }

  #enqueue(result: WatchedChanges): void {
    const { changes } = result;
    const { output } = this.#options;
    const first = changes.find((change) => this.#wants(change));
    if (first === undefined) return this.#continue();
    const after = first.revision - 1;
    this.#stoppedAt = after;
    const { isBlocked } = output.queue;
    const bytes = isBlocked ? memoryOfChanges(changes) : 0;
    if (isBlocked && !output.reserve(bytes)) return this.#readAgainLater(after, bytes);
    output.queue.add(() => {
      output.release(bytes);
      if (!this.#isClosed) this.#send(result, after);
    });
  }

  /** A separate method, so that the queued closure does not keep the changes in memory. */
  #readAgainLater(after: number, bytes: number): void {
    this.#options.output.queue.add(() => {
      if (!this.#isClosed) this.#readAgain(after, bytes);
    });
  }

  /**
   * Reserves `bytes` of memory, then re-reads the watch's pending changes. Blocks the send queue
   * meanwhile, because other watches could otherwise starve this one of memory indefinitely.
   */
  #readAgain(after: number, bytes: number): void {
    const { call, queue } = this.#options.output;
    const release = queue.hold();
    const read = (): void => {
      if (this.#isClosed) return;
      this.#source.close();
      this.#source = this.#open(after);
      this.#pull((result) => {
        if (result.type === 'changes') this.#send(result, after);
        else {
          call.share.release();
          this.#endAsCompacted(result.oldestRevision);
        }
        release();
      });
    };
    if (call.share.take(bytes)) read();
    else call.share.takeLater(bytes, undefined, read);
  }

  /** Sends changes as watch events. Runs as a send queue task, and blocks the queue until done. */
  #send(result: WatchedChanges, after: number): void {
    const { changes } = result;
    const { output } = this.#options;
    const { port, share } = output.call;
    const { turns } = port.api.capacity;
    const missingBytes = memoryOfChanges(changes) - share.keptBytes;
    if (missingBytes > 0 && !share.take(missingBytes)) return this.#readAgain(after, missingBytes);
    const release = output.queue.hold();
    const finish = (): void => {
      share.release();
      release();
    };
    if (result.isPartial === true) return this.#sendPieces(result, [], finish);
    const steps = mapInSteps(changes, (change) => this.#eventOf(change));
    const make = (): void =>
      turns.run(steps, (events) => {
        this.#tell(events);
        finish();
      });
    if (share.keptBytes <= SMALL_BYTES) make();
    else turns.soon(make);
  }

  /**
   * Sends an oversized revision as consecutive fragments, even if the client did not ask for
   * fragments. The `unsent` events were held back from the previous batch, so that the final
   * response is not empty even if filters remove all remaining events.
   */
  #sendPieces({ changes, isPartial }: WatchedChanges, unsent: Events, finish: () => void): void {
    const { output } = this.#options;
    const { api, limits } = output.call.port;
    const steps = mapInSteps(changes, (change) => this.#eventOf(change));
    api.capacity.turns.run(steps, (made) => {
      const parts = fragmentsOf([...unsent, ...made], limits.requestBytes);
      for (const events of parts.slice(0, -1)) {
        output.send(changes[0]?.revision ?? 0, { watch_id: this.id, events, fragment: true });
      }
      const last = parts.at(-1) ?? [];
      if (isPartial === true) return output.queue.whenRoom(() => this.#pullPiece(last, finish));
      this.#tell(last);
      finish();
    });
  }

  #pullPiece(unsent: Events, finish: () => void): void {
    this.#pull((result) => {
      if (result.type === 'changes') return this.#sendPieces(result, unsent, finish);
      this.#tellCompacted(result.oldestRevision);
      finish();
    });
  }

  #eventOf(change: ChangedItem): Outgoing<'Event'> | undefined {
    const withPrev = this.#options.request.wantsPrev && change.revision > this.#compactedRevision;
    return this.#wants(change) ? eventOf(change, withPrev) : undefined;
  }

  #wants({ item }: ChangedItem): boolean {
    const { wantsDeletes, wantsPuts } = this.#options.request;
    return item === undefined ? wantsDeletes : wantsPuts;
  }

  #tell(events: Events): void {
    if (this.#isClosed) return;
    const { output, request } = this.#options;
    const maxBytes = output.call.port.limits.requestBytes;
    const parts = (request.wantsFragments ? fragmentsOf : batchesOf)(events, maxBytes);
    const { upTo } = this.#source;
    this.#silence?.refresh();
    for (const [at, part] of parts.entries()) {
      // A response without events would be taken for a progress notification.
      if (part.length === 0) continue;
      const next = parts[at + 1]?.[0]?.kv?.mod_revision;
      const fragment = request.wantsFragments && next !== undefined;
      // Some clients resume after the header's revision, so it must not cover unsent events.
      const revision = fragment || next === undefined ? upTo : next - 1;
      output.send(revision, { watch_id: this.id, events: part, fragment });
    }
    this.#continue();
  }

  #endAsCompacted(oldestRevision: number): void {
    this.#options.output.queue.add(() => this.#tellCompacted(oldestRevision));
  }

  /** Cancels the watch, reporting the lowest revision at which a new one can start. */
  #tellCompacted(oldestRevision: number): void {
    const { onCompacted, output } = this.#options;
    const ended = { watch_id: this.id, canceled: true, compact_revision: oldestRevision + 1 };
    if (this.#isClosed) return;
    onCompacted(this);
    output.send(output.revision, ended);
  }
}
