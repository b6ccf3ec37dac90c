/**
 * The `/v1/locks/{name}` routes. Each new holder of a lock gets a higher fencing token, and a write
 * with `Fence: NAME=N` is applied only while that token is current. A lock is backed by a lease.
 * When the lease expires or is revoked, the next waiting client gets the lock.
 */
import type { FastifyInstance } from 'fastify';
import type { HeldLock } from '../../host/watches/lock-waits.ts';
import { ADMIN } from '../../kv/access/rules.ts';
import type { CommandId } from '../../kv/command-id.ts';
import type { IdempotencyKey } from '../../kv/idempotency.ts';
import type { Key } from '../../kv/key.ts';
import { leaseKey, lockKey } from '../../kv/leases/lease-records.ts';
import { lockOf, storedLease } from '../../kv/leases/lease-draft.ts';
import { positionOf } from '../../kv/leases/lock-and-lease-grants.ts';
import type { WriteOutcome } from '../../replica/outcomes.ts';
import type { HttpExchange } from '../exchange.ts';
import { type Done, lockBusy, lockFree, replyOf, unknownOutcome } from '../response/outcome.ts';
import { Problem } from '../problem.ts';
import { expectNoBody, readJson } from '../request/body.ts';
import {
  consistencyHeaders,
  type ConsistencyOptions,
  parseReadOptions,
  readWith,
} from '../request/consistency.ts';
import { jsonBytesField } from '../request/key-encoding.ts';
import { formatDuration } from '../request/numbers-and-durations.ts';
import { parseWaitMs, prefersToStayQueued, redirectsToLeader } from '../request/prefer-header.ts';
import { parseQuery, READ_PARAMETERS, WRITE_PARAMETERS } from '../request/query.ts';
import { parseKey } from '../keys/key-in-path.ts';
import { waitFor } from '../request/waiting.ts';
import { parseWriteOptions, write } from '../request/write.ts';
import { parseProcess, refuseWithHolder } from './lock-claim.ts';
import { lockJson, LOCKS, serveLocks } from './lock-list.ts';
import {
  acquireLockSchema,
  formatTicket,
  lockAcquiredSchema,
  lockReleasedSchema,
  lockRenewedSchema,
  lockSchema,
} from './schemas.ts';
import {
  CONSISTENCY_HEADERS,
  JSON_PROBLEMS,
  JSON_TYPE,
  jsonResponse,
  KEY_PROBLEMS,
  NO_BODY_PROBLEMS,
  type PathParameter,
  READ_HEADERS,
  READ_PROBLEMS,
  type RouteSpec,
  WRITE_HEADERS,
  WRITE_PROBLEMS,
} from '../route-spec.ts';
import { route } from '../router.ts';

export async function lockRoutes(app: FastifyInstance): Promise<void> {
  app.get('/v1/locks', route(LOCKS, serveLocks));
  app.post('/v1/locks/:name', route(ACQUIRE, serveAcquire));
  app.get('/v1/locks/:name', route(LOCK, serveLock));
  app.delete('/v1/locks/:name', route(RELEASE, serveRelease));
  app.post('/v1/locks/:name/keepalive', route(LOCK_RENEW, serveLockRenew));
}

/** The lock name in the URL. If it ends in `/keepalive`, that slash must be percent-encoded. */
const LOCK_IN_PATH: PathParameter = {
  name: 'name',
  description: 'The name of a lock: UTF-8, 1 to `keyBytes` bytes, percent-encoded.',
  schema: { type: 'string', minLength: 1 },
  hasSlashes: true,
};

const ACQUIRE = {
  id: 'acquireLock',
  tag: 'Locks',
  summary: 'Acquire a lock',
  description:
    'The response has a fence: a number that grows with each holder. A write with `Fence: ' +
    'NAME=N` is done only while that fence is current. With `wait`, clients get the lock ' +
    'in the order in which they asked for it.',
  access: 'useLock',
  pathParameter: LOCK_IN_PATH,
  query: WRITE_PARAMETERS,
  headers: [...WRITE_HEADERS, 'Synod-Process'],
  body: { type: 'json', schema: acquireLockSchema, limit: 'jsonBytes' },
  responses: {
    201: jsonResponse(
      lockAcquiredSchema,
      'The client holds the lock until its lease ends: renew it, or the next client gets ' +
        'the lock.',
    ),
  },
  problems: [
    ...WRITE_PROBLEMS,
    ...KEY_PROBLEMS,
    ...JSON_PROBLEMS,
    'lock_held',
    'lock_queue_full',
    'too_many_leases',
  ],
  problemHeaders: { 409: ['Retry-After'] },
  example: {
    rest: 'jobs',
    headers: JSON_TYPE,
    body: '{"ttl":"10s","wait":"30s"}',
  },
} as const satisfies RouteSpec;

const LOCK = {
  id: 'getLock',
  tag: 'Locks',
  summary: 'See who holds a lock',
  description: 'The holder and the fence of the lock, and the remaining time of its lease.',
  access: 'readLock',
  pathParameter: LOCK_IN_PATH,
  query: READ_PARAMETERS,
  headers: READ_HEADERS,
  responses: {
    200: {
      description: 'The lock is held.',
      headers: ['Synod-Consistency'],
      optionalHeaders: ['Synod-Staleness'],
      content: { 'application/json': { type: 'json', schema: lockSchema } },
    },
  },
  problems: [...READ_PROBLEMS, ...KEY_PROBLEMS, 'lock_free'],
  problemHeaders: { 404: CONSISTENCY_HEADERS },
  example: { rest: 'jobs' },
} as const satisfies RouteSpec;

const LOCK_RENEW = {
  id: 'renewLock',
  tag: 'Locks',
  summary: 'Renew a lock',
  description: 'Needs the fence of the lock, and gives its lease the full `ttl` again.',
  access: 'useLock',
  pathParameter: LOCK_IN_PATH,
  query: WRITE_PARAMETERS,
  headers: WRITE_HEADERS,
  responses: {
    200: jsonResponse(lockRenewedSchema, 'The lock was renewed.'),
  },
  problems: [...WRITE_PROBLEMS, ...KEY_PROBLEMS, ...NO_BODY_PROBLEMS],
  example: { rest: 'jobs', headers: { Fence: 'jobs=1' } },
} as const satisfies RouteSpec;

const RELEASE = {
  id: 'releaseLock',
  tag: 'Locks',
  summary: 'Release a lock',
  description:
    'Needs the fence of the lock. The client that has waited longest gets the lock next.',
  access: 'useLock',
  pathParameter: LOCK_IN_PATH,
  query: WRITE_PARAMETERS,
  headers: WRITE_HEADERS,
  responses: {
    200: jsonResponse(lockReleasedSchema, 'The lock is free, or held by the next client.'),
  },
  problems: [...WRITE_PROBLEMS, ...KEY_PROBLEMS, ...NO_BODY_PROBLEMS],
  example: { rest: 'jobs', headers: { Fence: 'jobs=1' } },
} as const satisfies RouteSpec;

/** A client's entry in a lock's wait queue. */
interface QueuePlace {
  readonly position: number;
  readonly name: Key;
  /** The id of the `lockAcquire` command that created this queue entry. */
  readonly waiter: CommandId;
  /** The request's idempotency key, if it has one. */
  readonly idempotency: IdempotencyKey | undefined;
  /** A ticket that lets the client keep its queue position in its next request, if requested. */
  readonly ticket: string | undefined;
}

/**
 * Caps the wait of a client's first `stay-queued` lock request, so that it soon gets the ticket
 * that keeps its queue position if the connection breaks. Also caps the wait of an idempotent
 * retry, whose queue entry may be about to expire.
 */
const FIRST_TICKET_MS = 1_000;

function serveAcquire(exchange: HttpExchange): void {
  const name = parseKey(exchange);
  const writeOptions = parseWriteOptions(parseQuery(exchange, ACQUIRE.query));
  const process = parseProcess(exchange);
  const refuse = refuseWithHolder.bind(undefined, exchange, name);
  if (redirectsToLeader(exchange)) return;
  readJson(exchange, ACQUIRE.body.schema, ({ ticket, ttl: ttlMs, wait = 0 }, body) => {
    const { limits } = exchange.context;
    const stays = prefersToStayQueued(exchange);
    const waitMs = Math.min(
      wait,
      // Unlike the body, a header may differ in a retry, whose client may have stopped waiting.
      parseWaitMs(exchange.headers.prefer, limits.waitMs, limits.waitMs),
      stays && ticket === undefined ? FIRST_TICKET_MS : Infinity,
    );
    // The queue entry must outlast this request's wait, so add a margin.
    const queuedMs = waitMs === 0 ? 0 : waitMs + limits.requestMs;
    const operation = {
      type: 'lockAcquire',
      name,
      ttlMs,
      waitMs: queuedMs,
      ...(ticket && { ticket }),
    } as const;
    write(
      exchange,
      operation,
      { ...writeOptions, body, process, refuse },
      (answer, idempotency) => {
        if (answer.type === 'lockHeld') return respondHeld(exchange, name, answer);
        if (answer.type !== 'lockQueued') throw new Error(`unexpected answer: ${answer.type}`);
        const { revision, waiter } = answer;
        const position = positionOf(operation, revision);
        const next = stays ? formatTicket({ position, waiter }) : undefined;
        const isBrief = stays && exchange.isReplayed;
        const place = { name, waiter, position, idempotency, ticket: next };
        waitInQueue(exchange, isBrief ? Math.min(waitMs, FIRST_TICKET_MS) : waitMs, place);
      },
    );
  });
}

function respondHeld(exchange: HttpExchange, name: Key, held: HeldLock): void {
  const { fence, lease, revision, ttlMs } = held;
  const json =
    `{${jsonBytesField('name', name)},"fence":${fence},"lease":"${lease}",` +
    `"ttl":"${formatDuration(ttlMs)}"}`;
  exchange.respondJson(201, revision, json);
}

function waitInQueue(exchange: HttpExchange, waitMs: number, place: QueuePlace): void {
  const { replica } = exchange.context;
  const { name, idempotency, ticket, waiter } = place;
  waitFor<HeldLock>(exchange, {
    waitMs,
    begin: (found) => replica.awaitLock(name, waiter, found),
    done: (held) => {
      if (held === undefined && ticket !== undefined) exchange.refuse(lockBusy(0).with({ ticket }));
      // With an idempotency key, store the response before sending it, so a retry gets the same
      // one.
      else if (held === undefined || idempotency !== undefined) leaveQueue(exchange, place);
      else respondHeld(exchange, name, held);
    },
    // The client disconnected, so give up the lock, unless a retry with the same idempotency key
    // has already been told that it holds the lock.
    abandoned: () => leave(exchange, place, true),
  });
}

/** In an outage, a client waits this long for its place in the queue to be given up. */
const OUTAGE_LEAVE_MS = 1_000;

/** Leaves the lock's wait queue. Responds with success if the lock was granted in the meantime. */
function leaveQueue(exchange: HttpExchange, place: QueuePlace): void {
  const { limits, outage } = exchange.context;
  const deadlineMs = outage.isOn ? Math.min(limits.requestMs, OUTAGE_LEAVE_MS) : limits.requestMs;
  const respond = (outcome: WriteOutcome): void => {
    const reply = replyOf(outcome);
    // The client goes on to another replica, and this one keeps trying without it.
    if (reply.type === 'refused' && deadlineMs < limits.requestMs) leave(exchange, place, true);
    // Concurrent attempts with the same idempotency key all get the first response stored.
    exchange.replay(reply.replay);
    if (reply.type === 'refused') exchange.refuse(unknownOutcome('deadline'));
    else if (reply.answer.type === 'lockHeld') respondHeld(exchange, place.name, reply.answer);
    else refuseWithHolder(exchange, place.name, lockBusy(0), reply.answer.revision);
  };
  leave(exchange, place, false, respond, deadlineMs);
}

function leave(
  { context }: HttpExchange,
  { name, idempotency, position, waiter }: QueuePlace,
  givesBack: boolean,
  done: (outcome: WriteOutcome) => void = () => undefined,
  deadlineMs = context.limits.requestMs,
): void {
  const operation = { type: 'lockLeave', name, waiter, givesBack, position } as const;
  // Leave the queue as the admin, since the client's token may have been revoked while it waited.
  const by = context.access.isOn ? { name: ADMIN } : undefined;
  context.replica.write(operation, { deadlineMs, idempotency, by }, (outcome) => done(outcome));
}

function serveLockRenew(exchange: HttpExchange): void {
  onHeld(exchange, 'lockRenew', (name, fence, answer) => {
    if (answer.type !== 'leaseRenewed') throw new Error(`unexpected answer: ${answer.type}`);
    respondRenewed(exchange, answer.revision, { name, fence, lease: answer.lease }, answer.ttlMs);
  });
}

function respondRenewed(
  exchange: HttpExchange,
  revision: number,
  { fence, lease, name }: { readonly name: Key; readonly fence: number; readonly lease: number },
  ttlMs: number,
): void {
  const ttl = formatDuration(ttlMs);
  const json =
    `{${jsonBytesField('name', name)},"fence":${fence},"lease":"${lease}","ttl":"${ttl}",` +
    `"remaining":"${ttl}"}`;
  exchange.respondJson(200, revision, json);
}

function serveRelease(exchange: HttpExchange): void {
  onHeld(exchange, 'lockRelease', (name, fence, answer) => {
    if (answer.type !== 'leaseRevoked') throw new Error(`unexpected answer: ${answer.type}`);
    const { deleted, revision } = answer;
    const json =
      `{${jsonBytesField('name', name)},"fence":${fence},"deleted":${deleted},` +
      `"revision":${revision}}`;
    exchange.respondJson(200, revision, json);
  });
}

function serveLock(exchange: HttpExchange): void {
  const name = parseKey(exchange);
  const options = parseReadOptions(exchange, parseQuery(exchange, LOCK.query), [lockKey(name)]);
  expectNoBody(exchange);
  if (redirectsToLeader(exchange)) return;
  readLock(exchange, name, options);
}

/** Reads a lock and its lease at one revision. Rereads both if the lease is not in memory. */
function readLock(exchange: HttpExchange, name: Key, options: ConsistencyOptions): void {
  readWith(exchange, options, (grant) => {
    const { store } = grant;
    const lock = lockOf(store, name);
    const key = lock && leaseKey(lock.lease);
    if (key !== undefined && !store.isInMemory(key) && !options.keys?.includes(key)) {
      return readLock(exchange, name, { ...options, keys: [lockKey(name), key] });
    }
    const lease = lock === undefined ? undefined : storedLease(store, lock.lease);
    const headers = consistencyHeaders(grant);
    if (lock === undefined || lease === undefined) {
      return exchange.refuse(lockFree(headers), grant.revision);
    }
    exchange.respondJson(200, grant.revision, lockJson(exchange, name, lock, lease), headers);
  });
}

/** Renews or releases a lock. The request must carry the lock's fencing token in `Fence`. */
function onHeld(
  exchange: HttpExchange,
  type: 'lockRenew' | 'lockRelease',
  done: (name: Key, fence: number, answer: Done) => void,
): void {
  const name = parseKey(exchange);
  const writeOptions = parseWriteOptions(parseQuery(exchange, WRITE_PARAMETERS));
  const { fence } = exchange.headers;
  if (fence?.name !== name) {
    const detail =
      'the header `Fence: NAME=N` is required: the name of this lock, and the fence that ' +
      'you got with it';
    throw new Problem('invalid_header', detail);
  }
  expectNoBody(exchange);
  if (redirectsToLeader(exchange)) return;
  write(exchange, { type, name }, writeOptions, (answer) => done(name, fence.fence, answer));
}
