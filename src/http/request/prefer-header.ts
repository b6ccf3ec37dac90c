/**
 * `Prefer` (RFC 7240): `redirect` asks a follower to redirect to the leader, `require-leader` asks a
 * replica without a leader not to wait for one, and `wait=30` lets a read wait up to 30 seconds for a
 * change, or shortens the wait for a lock. `stay-queued` keeps a client in the queue of a lock for its
 * next request. `progress` asks a watch for a bookmark every second. `exact-type` stores a content
 * type even over that of a literal. Other preferences are ignored, as the standard requires.
 */
import type { Put } from '../../kv/operation.ts';
import type { Transaction } from '../../kv/transactions/transaction.ts';
import type { HttpExchange } from '../exchange.ts';
import { Problem } from '../problem.ts';
import { notDone } from '../response/outcome.ts';

const REDIRECT = /(?:^|,)[ \t]*redirect[ \t]*(?:[;,]|$)/i;
const REQUIRE_LEADER = /(?:^|,)[ \t]*require-leader[ \t]*(?:[;,]|$)/i;
const STAY_QUEUED = /(?:^|,)[ \t]*stay-queued[ \t]*(?:[;,]|$)/i;
const PROGRESS = /(?:^|,)[ \t]*progress[ \t]*(?:[;,]|$)/i;
const EXACT_TYPE = /(?:^|,)[ \t]*exact-type[ \t]*(?:[;,]|$)/i;
const WAIT = /(?:^|,)[ \t]*wait[ \t]*(?:=[ \t]*([^;,]*))?(?:[;,]|$)/i;
const SECONDS = /^(?:"(\d{1,9})"|(\d{1,9}))[ \t]*$/;
const MS_PER_S = 1000;

/** Returns whether the request was redirected to the leader. */
export function redirectsToLeader(exchange: HttpExchange): boolean {
  const { prefer } = exchange.headers;
  if (prefer === undefined) return false;
  if (!REDIRECT.test(prefer)) return false;
  const { context, target } = exchange;
  const leader = context.replica.leader();
  if (leader === undefined || leader.id === context.replica.replicaId) return false;
  const location = leader.clientUrl.replace(/\/$/, '') + target.origin;
  exchange.respond(
    307,
    context.replica.revision,
    ['Location', location, 'Preference-Applied', 'redirect', 'Vary', 'Prefer'],
    '',
  );
  return true;
}

export function prefersLeader({ headers: { prefer } }: HttpExchange): boolean {
  return prefer !== undefined && REQUIRE_LEADER.test(prefer);
}

/** Refuses to wait for changes during an outage, in which this replica may see none. */
export function refusesToWait(exchange: HttpExchange): boolean {
  const { outage, replica } = exchange.context;
  if (!outage.isOn || replica.isRemoved()) return false;
  exchange.refuse(notDone(replica.leader() === undefined ? 'noLeader' : 'notReady'));
  return true;
}

export function prefersProgress({ headers: { prefer } }: HttpExchange): boolean {
  return prefer !== undefined && PROGRESS.test(prefer);
}

export function prefersToStayQueued({ headers: { prefer } }: HttpExchange): boolean {
  return prefer !== undefined && STAY_QUEUED.test(prefer);
}

/** Marks a write that prefers `exact-type`. */
export function withPreferredType<Write extends Put | Transaction>(
  { headers: { prefer } }: HttpExchange,
  write: Write,
): Write {
  const isExact = prefer !== undefined && EXACT_TYPE.test(prefer);
  return isExact ? { exactType: true, ...write } : write;
}

/** Parses `Prefer: wait` into ms, capped at `maxMs`. */
export function parseWaitMs(prefer: string | undefined, maxMs: number, absentMs = 0): number {
  const match = prefer === undefined ? null : WAIT.exec(prefer);
  if (match === null) return absentMs;
  const [, quoted, plain] = SECONDS.exec(match[1] ?? '') ?? [];
  const text = quoted ?? plain;
  if (text !== undefined) return Math.min(maxMs, Number(text) * MS_PER_S);
  throw new Problem('invalid_header', '`Prefer: wait` needs a number of seconds, such as wait=30');
}
