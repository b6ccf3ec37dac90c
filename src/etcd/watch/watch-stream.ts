/**
 * Serves a watch stream, processing the client's requests in order.
 *
 * The replica catches up with the leader before it creates a watch or reports progress, so the
 * watch reflects every write and compaction that any member has acknowledged. Without a leader it
 * uses the local state, as etcd does. Clients can opt out of that by sending `hasleader`.
 */
import { auditedRange } from '../../monitoring/audited-names.ts';
import { mayReadAll, type Right } from '../../api/access/rights.ts';
import { mapInSteps } from '../../api/admission/turns.ts';
import { rangeOfWatched, type Watched } from '../../host/watches/watch-index.ts';
import { unreachable } from '../../runtime/assert.ts';
import { CODE, Failure, FAILURES, notDone } from '../failures.ts';
import type { CallOf, Handlers, StreamListener } from '../handlers.ts';
import type { Incoming } from '../protocol/messages.ts';
import { WatchProgress } from './progress.ts';
import { StreamWatch } from './stream-watch.ts';
import { WatchOutput, type WatchTotals } from './watch-output.ts';
import { NO_WATCH_ID, type WatchRequest, watchRequestOf } from './watch-request.ts';

type Request =
  | { readonly type: 'create'; readonly watch: WatchRequest }
  | { readonly type: 'refuse'; readonly reason: string }
  | { readonly type: 'cancel'; readonly id: number }
  | { readonly type: 'progress' };

/** Backpressure limit: the stream pauses when this many requests are pending. */
const WAITING_REQUESTS = 256;

const DUPLICATE_ID = 'mvcc: duplicate watch ID provided on the WatchStream';
/** The cancel reason for a denied watch. Clients compare the whole string. */
const DENIED = `rpc error: code = PermissionDenied desc = ${FAILURES.permissionDenied.text}`;

export function watchService(): Handlers {
  const totals: WatchTotals = { watches: 0 };
  return { Watch: (call) => new WatchStream(call, totals) };
}

class WatchStream implements StreamListener<Incoming<'WatchRequest'>> {
  readonly #call: CallOf<'Watch'>;
  readonly #totals: WatchTotals;
  readonly #output: WatchOutput;
  readonly #watches = new Map<number, StreamWatch>();
  /** Releases a watch's right, and takes it out of its caller's load. */
  readonly #releases = new WeakMap<StreamWatch, () => void>();
  readonly #progress: WatchProgress;
  #arrived: Request[] = [];
  #isBusy = false;
  #isHalfClosed = false;
  #nextId = 0;

  constructor(call: CallOf<'Watch'>, totals: WatchTotals) {
    this.#call = call;
    this.#totals = totals;
    this.#output = new WatchOutput(call);
    this.#progress = new WatchProgress(this.#output, this.#watches);
    call.onEnd(() => {
      call.port.spent.delete(call);
      const steps = mapInSteps([...this.#watches.values()], (watch) => this.#remove(watch));
      call.port.api.capacity.turns.run(steps, () => undefined);
    });
  }

  onRequest(message: Incoming<'WatchRequest'>): void {
    const request = requestOf(message);
    if (request === undefined) return;
    this.#arrived.push(request);
    if (this.#arrived.length === WAITING_REQUESTS) this.#call.pause();
    this.#takeArrived();
  }

  /** Watches survive a half-close, because a JSON client must end its body to send a request. */
  onHalfClose(): void {
    this.#isHalfClosed = true;
    this.#noteIfSpent();
  }

  /** jetcd cancels its watch and half-closes, but never ends the stream. Neither does etcd. */
  #noteIfSpent(): void {
    if (this.#isHalfClosed && !this.#isBusy && this.#watches.size === 0 && !this.#call.isOver)
      this.#call.port.spent.add(this.#call);
  }

  /** Processes the pending requests as a batch that shares one round trip to the leader. */
  #takeArrived(): void {
    if (this.#isBusy || this.#arrived.length === 0) return;
    const requests = this.#arrived;
    const { queue } = this.#output;
    this.#arrived = [];
    this.#isBusy = true;
    const enqueue = (revision: number): void => {
      for (const request of requests) queue.add(() => this.#carryOut(request, revision));
      queue.add(() => {
        this.#isBusy = false;
        this.#takeArrived();
        this.#noteIfSpent();
      });
    };
    if (requests.some(({ type }) => type === 'create' || type === 'progress'))
      this.#catchUp(enqueue);
    else enqueue(0);
    if (requests.length >= WAITING_REQUESTS) this.#call.resume();
  }

  #catchUp(done: (revision: number) => void): void {
    const call = this.#call;
    const { replica } = call;
    const { deadlineMs } = call;
    const consistency = call.port.api.defaultConsistency;
    replica.read({ consistency, deadlineMs, requiresLeader: true }, (grant) => {
      if (grant.type === 'granted') return done(grant.revision);
      if (grant.reason === 'noLeader') return done(replica.revision);
      // Default to a timeout: "no leader" and most other errors make Go clients abandon watches.
      const isLast = grant.reason === 'closing' || grant.reason === 'removed';
      call.fail(isLast ? notDone(grant.reason) : FAILURES.timedOut);
    });
  }

  /** Executes a watch request. `known` is the store's revision, read after the request arrived. */
  #carryOut(request: Request, known: number): void {
    const revision = Math.max(known, this.#output.currentRevision);
    switch (request.type) {
      case 'create':
        return this.#create(request.watch, revision);
      case 'refuse':
        return this.#refuse(request.reason, revision);
      case 'cancel':
        return this.#cancel(request.id, revision);
      case 'progress':
        return this.#progress.request(revision);
      default:
        return unreachable(request);
    }
  }

  #create(request: WatchRequest, revision: number): void {
    const reason = this.#reasonAgainst(request);
    if (reason !== undefined) return this.#refuse(reason, revision);
    const { watches } = this.#call.port.limits;
    if (this.#totals.watches >= watches) {
      this.#call.port.api.onLimit('watches', 'etcd');
      const full = `${FAILURES.tooManyRequests.text}: this member has ${watches} watches open, its limit (limits.watches)`;
      // Clients never retry a rejected watch. If the stream has no other watches, fail the whole
      // stream instead, so that the client can try another member.
      if (this.#watches.size > 0) return this.#refuse(full, revision);
      return this.#call.fail(new Failure(CODE.unavailable, full));
    }
    const id = request.id ?? this.#freeId();
    const watch = new StreamWatch({
      id,
      after: request.after ?? revision,
      request,
      output: this.#output,
      onSilent: (silent) => this.#progress.notify(silent),
      onCompacted: (ended) => this.#remove(ended),
    });
    this.#watches.set(id, watch);
    const endCount = this.#call.caller.countWatch();
    const releaseRight = this.#call.caller.needs(mayWatch(request.watched));
    this.#releases.set(watch, () => {
      endCount();
      releaseRight();
    });
    this.#totals.watches += 1;
    this.#output.send(revision, { watch_id: id, created: true });
  }

  /** Check rights only at creation: the port ends the stream if the caller later loses one. */
  #reasonAgainst({ id, watched }: WatchRequest): string | undefined {
    const range = rangeOfWatched(watched);
    this.#call.asksFor(() => [auditedRange(range)]);
    const refusal = this.#call.refusalOf(mayWatch(watched));
    if (refusal === undefined)
      return id !== undefined && this.#watches.has(id) ? DUPLICATE_ID : undefined;
    this.#call.setMetadata(refusal.metadata);
    return DENIED;
  }

  #freeId(): number {
    while (this.#watches.has(this.#nextId)) this.#nextId += 1;
    this.#nextId += 1;
    return this.#nextId - 1;
  }

  #refuse(reason: string, revision: number): void {
    const refusal = { watch_id: NO_WATCH_ID, created: true, canceled: true, cancel_reason: reason };
    this.#call.caller.load.refusals += 1;
    this.#output.send(revision, refusal);
  }

  #cancel(id: number, revision: number): void {
    const watch = this.#watches.get(id);
    if (watch === undefined) return;
    this.#remove(watch);
    this.#output.send(revision, { watch_id: id, canceled: true });
  }

  #remove(watch: StreamWatch): void {
    watch.close();
    this.#releases.get(watch)?.();
    this.#releases.delete(watch);
    this.#progress.forget(watch);
    this.#watches.delete(watch.id);
    this.#totals.watches -= 1;
  }
}

function mayWatch(watched: Watched): Right {
  return mayReadAll(rangeOfWatched(watched));
}

/** Parses a watch request. Returns `undefined` for an unknown kind, which etcd ignores too. */
function requestOf(message: Incoming<'WatchRequest'>): Request | undefined {
  const { cancel_request: cancel, create_request: create, progress_request: progress } = message;
  if (create !== null) {
    const watch = watchRequestOf(create);
    return typeof watch === 'string'
      ? { type: 'refuse', reason: watch }
      : { type: 'create', watch };
  }
  if (cancel !== null) return { type: 'cancel', id: cancel.watch_id };
  return progress === null ? undefined : { type: 'progress' };
}
