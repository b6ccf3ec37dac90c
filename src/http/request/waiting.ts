/** Requests that wait: for a change, for a lock, or for the replica to become ready. */
import type { ReplicaApi } from '../../host/api.ts';
import type { Key } from '../../kv/key.ts';
import type { Granted, NotDoneReason, ReadOptions } from '../../replica/outcomes.ts';
import { denied } from '../access/refusals.ts';
import type { HttpExchange } from '../exchange.ts';
import { notDone } from '../response/outcome.ts';

export interface Wait<Found> {
  readonly waitMs: number;
  /** Set if the request waits for the replica itself to become ready. */
  readonly outlastsOutage?: true;
  /**
   * Subscribes to the awaited event, and returns a function that cancels the subscription. Calls
   * `found` at most once, possibly synchronously.
   */
  begin(found: (what: Found) => void): () => void;
  /** Called with the result, or with `undefined` on timeout, outage, shutdown or too many waiters. */
  done(what: Found | undefined): void;
  /** Called instead of `done` if the client is gone. */
  abandoned?(): void;
}

/**
 * Nothing is sent while a request waits, so the idle timeout of the connection must be longer than
 * the wait.
 */
const MARGIN_MS = 10_000;

/** Holds a request until an event or a timeout, then calls `wait.done` unless the client left. */
export function waitFor<Found>(exchange: HttpExchange, wait: Wait<Found>): void {
  const { context, request, response } = exchange;
  if (context.isClosing) return wait.done(undefined);
  if (context.waits.size >= context.limits.waitingReads) {
    context.onLimit('waitingReads', 'client');
    return wait.done(undefined);
  }
  const { socket } = request;
  if (response.destroyed || socket.readableEnded || exchange.caller.hasLostAccess()) {
    // The client disconnected or lost access before the wait could start.
    wait.abandoned?.();
    return exchange.refuse(notDone('closing'));
  }
  const { timeout: idleMs = 0 } = socket;
  let stop: (() => void) | undefined;
  let isOver = false;
  const leave = (): void => {
    isOver = true;
    clearTimeout(timer);
    stop?.();
    context.waits.delete(ending);
    context.needingLeader.delete(ending);
    response.off('close', abandon);
    socket.off('end', abandon);
    socket.setTimeout(idleMs);
  };
  const settle = (what: Found | undefined): void => {
    if (isOver) return;
    leave();
    wait.done(what);
  };
  const abandon = (): void => {
    leave();
    wait.abandoned?.();
    exchange.refuse(notDone('closing'));
  };
  const deny = (): void => {
    const { denial } = exchange.caller;
    if (denial.type !== 'expiredToken') return void response.destroy();
    leave();
    // This runs while a slot is being applied, and leaving a lock's queue is a new write.
    queueMicrotask(() => wait.abandoned?.());
    exchange.refuse(denied(denial));
  };
  const ending = { exchange, deny, end: () => settle(undefined) };
  const timer = setTimeout(ending.end, wait.waitMs);
  exchange.leaveOutOfTraffic();
  context.waits.add(ending);
  if (wait.outlastsOutage !== true) context.needingLeader.set(ending, context.clock.nowMs());
  response.once('close', abandon);
  // Treat a half-close from a waiting client as a disconnect.
  socket.once('end', abandon);
  socket.setTimeout(wait.waitMs + MARGIN_MS);
  stop = wait.begin(settle);
  if (isOver) stop();
}

interface ChangeWait {
  readonly key: Key;
  /** The long poll waits for a change after this revision. */
  readonly after: number;
  readonly waitMs: number;
}

/**
 * Long-polls a key, then calls `done`, unless the client has disconnected. Skips the wait if too
 * many requests are already waiting.
 */
export function waitForChange(
  exchange: HttpExchange,
  { after, key, waitMs }: ChangeWait,
  done: (hasChanged: boolean) => void,
): void {
  const { replica } = exchange.context;
  waitFor<true>(exchange, {
    waitMs,
    begin: (found) => {
      const watched = { type: 'key', key } as const;
      const watch = replica.watch({ watched, after, withBefore: false });
      // Report a change even if the watch's history was compacted, since one may have been missed.
      watch.pull(() => found(true));
      return () => watch.close();
    },
    done: (changed) => done(changed === true),
  });
}

const PAUSE_MS = 500;

/** Whether a read that was refused for this reason may succeed on a retry. */
export function isTemporary(reason: NotDoneReason): boolean {
  return reason !== 'removed';
}

/**
 * Retries a read while the replica is starting, catching up or leaderless, cycling through the
 * options in `reads`. Calls `done` once, with `undefined` if this replica can never serve any of
 * them. The returned function cancels the retries; `done` is not called after that.
 */
export function readWhenReady(
  replica: Pick<ReplicaApi, 'read'>,
  reads: readonly [ReadOptions, ...ReadOptions[]],
  done: (grant: Granted | undefined) => void,
): () => void {
  let timer: NodeJS.Timeout | undefined;
  let isOver = false;
  const ask = (at: number): void => {
    replica.read(reads[at % reads.length] ?? reads[0], (grant) => {
      if (isOver) return;
      if (grant.type === 'granted') done(grant);
      else if (!isTemporary(grant.reason)) done(undefined);
      else timer = setTimeout(() => ask(at + 1), PAUSE_MS);
    });
  };
  ask(0);
  return () => {
    isOver = true;
    clearTimeout(timer);
  };
}
