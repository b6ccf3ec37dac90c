/**
 * Submits a client's write to the replica.
 *
 * With an `Idempotency-Key`, the write takes effect once, even if it is retried on other replicas.
 * A retry gets the stored first response, with `Idempotency-Replayed: true`. Two requests count as
 * the same if they differ only in `timeout` and `trace`.
 */
import { createHash } from 'node:crypto';
import { mayPropose } from '../../api/access/rights.ts';
import { ADMIN } from '../../kv/access/rules.ts';
import { USER_MARK } from '../../kv/access/users.ts';
import { MAX_IDEMPOTENCY_KEY_BYTES, type IdempotencyKey } from '../../kv/idempotency.ts';
import type { Operation } from '../../kv/operation.ts';
import { percentDecode } from './key-encoding.ts';
import { denied, lacksRight } from '../access/refusals.ts';
import type { HttpExchange } from '../exchange.ts';
import type { Problem } from '../problem.ts';
import { type Done, replyOf, unknownOutcome } from '../response/outcome.ts';
import { noteProblem } from './note.ts';
import { invalid, type Query, type WRITE_PARAMETERS } from './query.ts';
import { prefersLeader } from './prefer-header.ts';

/** Options common to all write requests. */
export interface WriteOptions {
  readonly deadlineMs: number;
  /** Whether the response should include a trace of the write. */
  readonly trace: boolean;
  /** The request body, if any. It is part of the idempotency hash. */
  readonly body?: Uint8Array;
  /** Text for the history and the audit log: UTF-8, as a byte string. */
  readonly note?: string | undefined;
  /** Who asks for a lock. Its command carries this, and only the audit log has the note. */
  readonly process?: string | undefined;
  /** Responds in place of `exchange.refuse` if the write is refused. */
  readonly refuse?: (problem: Problem, revision: number | undefined) => void;
}

export function noteIn(query: Query<'note'>): string | undefined {
  const note = query.text('note');
  const problem = note === undefined ? undefined : noteProblem(note);
  if (problem !== undefined) throw invalid('note', problem);
  return note;
}

export function parseWriteOptions(query: Query<keyof typeof WRITE_PARAMETERS>): WriteOptions {
  return { note: noteIn(query), deadlineMs: query.deadlineMs(), trace: query.flag('trace') };
}

/**
 * Submits a write, and calls `done` with its result and idempotency key. If the write is refused or
 * its outcome is unknown, sends an error response instead.
 */
export function write(
  exchange: HttpExchange,
  operation: Operation,
  wanted: WriteOptions,
  done: (answer: Done, idempotency: IdempotencyKey | undefined) => void,
): void {
  const { caller, context, headers } = exchange;
  const { fence, idempotencyKey } = headers;
  const { body, deadlineMs, process, trace } = wanted;
  const note = operation.type === 'lockAcquire' ? process : wanted.note;
  const { sender: by, token } = caller;
  const right = mayPropose({ operation, fence });
  const startedAtMs = context.clock.nowMs();
  const leftMs = (): number => Math.max(1, deadlineMs - (context.clock.nowMs() - startedAtMs));
  const recheckRights = (): void =>
    caller.recheckRights(right, token, (isAllowed) => {
      if (isAllowed) write(exchange, operation, { ...wanted, deadlineMs: leftMs() }, done);
      else exchange.refuse(lacksRight(caller, right));
    });
  exchange.willChange(operation, wanted.note, process);
  if (!caller.has(right)) return recheckRights();
  const remarks = (wanted.note ?? '') + (process ?? '');
  const denial = caller.admitWrite(operation, context.replica.store, remarks);
  if (denial !== undefined) return exchange.refuse(denied(denial));
  const owner = by ?? caller.sentToken;
  const idempotency =
    idempotencyKey === undefined
      ? undefined
      : { key: keyOfOwner(idempotencyKey, owner?.name), hash: hashOf(exchange, body) };
  const requiresLeader = prefersLeader(exchange);
  const options = { deadlineMs, idempotency, fence, by, note, trace, requiresLeader };
  context.capacity.queues.write(exchange, operation, options, (outcome, steps) => {
    if (outcome.type === 'applied' && outcome.answer.type === 'forbidden') return recheckRights();
    const reply = replyOf(outcome);
    if (trace) exchange.trace(steps ?? null);
    if (reply.replay !== undefined) exchange.replay(reply.replay);
    if (reply.type === 'done') done(reply.answer, idempotency);
    else if (wanted.refuse === undefined) exchange.refuse(reply.problem, reply.revision);
    else wanted.refuse(reply.problem, reply.revision);
  });
}

/** Waits until this replica has applied a write. A follower may get its result before that. */
export function whenApplied(
  exchange: HttpExchange,
  minRevision: number,
  { deadlineMs }: WriteOptions,
  done: () => void,
): void {
  exchange.context.replica.read({ consistency: 'local', minRevision, deadlineMs }, ({ type }) => {
    if (type === 'refused') exchange.refuse(unknownOutcome('deadline'));
    // The host learns of the slot's tokens only after the replica has answered its requests.
    else queueMicrotask(() => exchange.attempt(done));
  });
}

/**
 * Scopes an idempotency key to the caller's token. Otherwise a caller could get another token's
 * response, or learn from a 422 that another token has used the key.
 *
 * Keys are scoped even with access control off, since that setting may differ between retries. The
 * admin token's keys are not scoped, because some replicas may not recognize that token.
 */
function keyOfOwner(key: string, token = ADMIN): string {
  if (token === ADMIN) return key;
  // User names may contain colons, so joining one to the idempotency key with `:` is ambiguous.
  const isUser = token.startsWith(USER_MARK);
  const own = isUser ? JSON.stringify([token, key]) : `${token}:${key}`;
  return !isUser && own.length <= MAX_IDEMPOTENCY_KEY_BYTES
    ? own
    : createHash('sha256').update(own).digest('base64url');
}

const IGNORED_PARAMETERS: ReadonlySet<string> = new Set(['timeout', 'trace']);

/** The path and the query, without the parameters that do not affect what is written. */
function withoutIgnoredParameters(origin: string): string {
  const mark = origin.indexOf('?');
  if (mark === -1) return origin;
  const pairs = origin.slice(mark + 1).split('&');
  const asked = pairs.filter((pair) => {
    const [name = ''] = pair.split('=', 1);
    return !IGNORED_PARAMETERS.has(percentDecode(name, true) ?? name);
  });
  if (asked.length === pairs.length) return origin;
  const path = origin.slice(0, mark);
  return asked.length === 0 ? path : `${path}?${asked.join('&')}`;
}

function hashOf(
  { headers, request, target }: HttpExchange,
  body: Uint8Array = new Uint8Array(),
): Uint8Array {
  const asked = withoutIgnoredParameters(target.origin);
  const { contentType, fence, ifMatch, ifNoneMatch } = headers;
  const fenceText = fence === undefined ? undefined : `${fence.name}=${fence.fence}`;
  const parts = [request.method, asked, contentType, ifMatch, ifNoneMatch, fenceText];
  const hash = createHash('sha256');
  hash.update(JSON.stringify(parts.map((part) => part ?? null)));
  hash.update(body);
  return hash.digest();
}
