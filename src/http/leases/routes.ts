/** The `/v1/leases` routes. A key put with `?lease=ID` is deleted with that lease. */
import type { FastifyInstance } from 'fastify';
import { storedLease, timedLease } from '../../kv/leases/lease-draft.ts';
import { hiddenKeySearch } from '../../api/access/listed-leases.ts';
import { withRight } from '../access/further-rights.ts';
import { lacksRight } from '../access/refusals.ts';
import { Deadline } from '../../api/admission/deadline.ts';
import { mayReadKey, mayReadLock, mayUseLeases } from '../../kv/access/rules.ts';
import type { LeaseOperation } from '../../kv/leases/lease-operations.ts';
import {
  heldRange,
  keyOfHeld,
  type Lease,
  leaseKey,
  leaseOfKey,
  leasesRange,
} from '../../kv/leases/lease-records.ts';
import type { LeaseId } from '../../kv/lifetime.ts';
import type { Granted } from '../../replica/outcomes.ts';
import type { HttpExchange } from '../exchange.ts';
import { type Done, leaseGone } from '../response/outcome.ts';
import { Problem } from '../problem.ts';
import { expectNoBody, readJson } from '../request/body.ts';
import {
  consistencyHeaders,
  type ConsistencyOptions,
  optionsAt,
  parseReadOptions,
  readWith,
} from '../request/consistency.ts';
import { digestOf, formatCursor, parseCursor, restoredSinceCursor } from '../request/cursor.ts';
import { jsonBytesField, jsonKey } from '../request/key-encoding.ts';
import { remainingMs } from './time-left.ts';
import { formatDuration, parseLeaseId, parseWhole } from '../request/numbers-and-durations.ts';
import { redirectsToLeader } from '../request/prefer-header.ts';
import { CURSOR, parseQuery, READ_PARAMETERS, WRITE_PARAMETERS } from '../request/query.ts';
import {
  CONSISTENCY_HEADERS,
  JSON_PROBLEMS,
  JSON_TYPE,
  jsonResponse,
  NO_BODY_PROBLEMS,
  type Parameter,
  type PathParameter,
  READ_HEADERS,
  READ_PROBLEMS,
  type RouteSpec,
  WRITE_HEADERS,
  WRITE_PROBLEMS,
} from '../route-spec.ts';
import { parseWriteOptions, write } from '../request/write.ts';
import {
  grantLeaseSchema,
  leasePageSchema,
  leaseRenewedSchema,
  leaseRevokedSchema,
  leaseSchema,
} from './schemas.ts';
import { respondInPieces } from '../response/backpressure.ts';
import { withCommas } from '../response/json-pieces.ts';
import { readRange } from '../lists/range-reads.ts';
import { route } from '../router.ts';
import { LEASE_ID } from '../openapi/building-blocks.ts';

export async function leaseRoutes(app: FastifyInstance): Promise<void> {
  app.post('/v1/leases', route(GRANT, serveGrant));
  app.get('/v1/leases', route(LEASES, serveLeases));
  app.get('/v1/leases/:id(.+)', route(LEASE, serveLease));
  app.delete('/v1/leases/:id(.+)', route(REVOKE, serveRevoke));
  app.post('/v1/leases/:id(.+)/keepalive', route(RENEW, serveRenew));
}

const LEASE_IN_PATH: PathParameter = {
  name: 'id',
  description: 'The id of a lease.',
  schema: { type: 'string', pattern: LEASE_ID },
};

/** How many leases of other tokens one page skips at most, so that it ends before its deadline. */
const SKIPPED_LEASES = 50_000;

const LIMIT = {
  type: 'whole',
  min: 1,
  max: 'leaseItems',
  description: 'Maximum number of leases per page. Defaults to `leaseItems`.',
} as const satisfies Parameter;

const GRANT = {
  id: 'grantLease',
  tag: 'Leases',
  summary: 'Create a lease',
  description:
    'The lease ends unless you renew it within its `ttl`. Keys that were put with ' +
    '`?lease=ID` are deleted when it ends. Works even when the disks are nearly full.',
  access: 'useLeases',
  query: WRITE_PARAMETERS,
  headers: WRITE_HEADERS,
  body: { type: 'json', schema: grantLeaseSchema, limit: 'jsonBytes' },
  responses: {
    201: {
      description: 'The lease.',
      headers: ['Location'],
      content: { 'application/json': { type: 'json', schema: leaseSchema } },
    },
  },
  problems: [...WRITE_PROBLEMS, ...JSON_PROBLEMS, 'too_many_leases', 'lease_exists'],
  example: { headers: JSON_TYPE, body: '{"ttl":"10s"}' },
} as const satisfies RouteSpec;

const LEASES = {
  id: 'listLeases',
  tag: 'Leases',
  summary: 'List leases',
  description:
    'Leases with their keys. A page ends early at `listBytes`, or after many leases that the token may not read. All pages show the same revision of the store.',
  access: 'readLeases',
  query: { limit: LIMIT, cursor: CURSOR, ...READ_PARAMETERS },
  headers: READ_HEADERS,
  responses: {
    200: {
      description: 'One page.',
      headers: ['Synod-Consistency'],
      optionalHeaders: ['Synod-Staleness'],
      content: { 'application/json': { type: 'json', schema: leasePageSchema } },
    },
  },
  problems: [...READ_PROBLEMS, 'invalid_cursor', 'compacted', 'internal'],
  example: { query: '?limit=100' },
} as const satisfies RouteSpec;

const LEASE = {
  id: 'getLease',
  tag: 'Leases',
  summary: 'Get a lease by its id',
  description: 'The remaining time of the lease, and its keys.',
  access: 'readLeases',
  pathParameter: LEASE_IN_PATH,
  query: READ_PARAMETERS,
  headers: READ_HEADERS,
  responses: {
    200: {
      description: 'The lease.',
      headers: ['Synod-Consistency'],
      optionalHeaders: ['Synod-Staleness'],
      content: { 'application/json': { type: 'json', schema: leaseSchema } },
    },
  },
  problems: [...READ_PROBLEMS, 'lease_expired', 'compacted', 'internal'],
  problemHeaders: { 404: CONSISTENCY_HEADERS },
  example: { rest: '1' },
} as const satisfies RouteSpec;

const RENEW = {
  id: 'renewLease',
  tag: 'Leases',
  summary: 'Renew a lease',
  description: 'Gives the lease its full `ttl` again. To see its keys, use GET.',
  access: 'useLeases',
  pathParameter: LEASE_IN_PATH,
  query: WRITE_PARAMETERS,
  headers: WRITE_HEADERS,
  responses: {
    200: jsonResponse(leaseRenewedSchema, 'The lease was renewed.'),
  },
  problems: [...WRITE_PROBLEMS, ...NO_BODY_PROBLEMS, 'lease_expired'],
  example: { rest: '1' },
} as const satisfies RouteSpec;

const REVOKE = {
  id: 'revokeLease',
  tag: 'Leases',
  summary: 'Revoke a lease',
  description: 'Deletes the keys of the lease, and releases the lock that it holds.',
  access: 'useLeases',
  pathParameter: LEASE_IN_PATH,
  query: WRITE_PARAMETERS,
  headers: WRITE_HEADERS,
  responses: {
    200: jsonResponse(leaseRevokedSchema, 'The lease has ended.'),
  },
  problems: [...WRITE_PROBLEMS, ...NO_BODY_PROBLEMS, 'lease_expired'],
  example: { rest: '1' },
} as const satisfies RouteSpec;

function serveGrant(exchange: HttpExchange): void {
  const writeOptions = parseWriteOptions(parseQuery(exchange, GRANT.query));
  if (redirectsToLeader(exchange)) return;
  readJson(exchange, GRANT.body.schema, ({ id, ttl: ttlMs }, body) => {
    const requested = id === undefined ? {} : { lease: id };
    write(
      exchange,
      { type: 'leaseGrant', ttlMs, ...requested },
      { ...writeOptions, body },
      (answer) => {
        if (answer.type !== 'leaseGranted') throw new Error(`unexpected answer: ${answer.type}`);
        const { lease, revision } = answer;
        exchange.willChange([`${lease}`]);
        const ttlText = formatDuration(answer.ttlMs);
        const json = `{"id":"${lease}","ttl":"${ttlText}","remaining":"${ttlText}","keys":[]}`;
        exchange.respondJson(201, revision, json, ['Location', `/v1/leases/${lease}`]);
      },
    );
  });
}

function serveRenew(exchange: HttpExchange): void {
  onLease(exchange, 'leaseRenew', (answer) => {
    if (answer.type !== 'leaseRenewed') throw new Error(`unexpected answer: ${answer.type}`);
    const { lease, revision, ttlMs } = answer;
    const ttl = formatDuration(ttlMs);
    exchange.respondJson(200, revision, `{"id":"${lease}","ttl":"${ttl}","remaining":"${ttl}"}`);
  });
}

function serveRevoke(exchange: HttpExchange): void {
  onLease(exchange, 'leaseRevoke', (answer, lease) => {
    if (answer.type !== 'leaseRevoked') throw new Error(`unexpected answer: ${answer.type}`);
    const { deleted, revision } = answer;
    exchange.respondJson(
      200,
      revision,
      `{"id":"${lease}","deleted":${deleted},"revision":${revision}}`,
    );
  });
}

function serveLease(exchange: HttpExchange): void {
  const { context } = exchange;
  const options = parseReadOptions(exchange, parseQuery(exchange, LEASE.query));
  const lease = leaseOf(exchange);
  expectNoBody(exchange);
  if (redirectsToLeader(exchange)) return;
  readWith(exchange, { ...options, keys: [leaseKey(lease)] }, (grant) => {
    const found = storedLease(grant.store, lease);
    const headers = consistencyHeaders(grant);
    if (found === undefined) {
      return exchange.refuse(leaseGone(undefined, headers), grant.revision);
    }
    const deadline = new Deadline(context.clock, options.deadlineMs);
    withRight(exchange, exchange.caller.rightToLease('read', found), () =>
      jsonLease(exchange, lease, found, { deadline, grant, keptBytes: 0 }, (json) =>
        exchange.respondJson(200, grant.revision, json, headers),
      ),
    );
  });
}

function serveLeases(exchange: HttpExchange): void {
  const list = parseList(exchange);
  expectNoBody(exchange);
  if (redirectsToLeader(exchange)) return;
  readWith(exchange, optionsAt(list.options, list.revision), (grant) => {
    const { revision = grant.revision } = list;
    if (revision <= grant.revision) {
      return new LeasePage(exchange, list, { ...grant, revision }).collect();
    }
    exchange.refuse(restoredSinceCursor());
  });
}

interface LeaseList {
  readonly limit: number;
  readonly from: LeaseId;
  /** The store revision to list at, taken from the cursor. `undefined` on the first page. */
  readonly revision: number | undefined;
  readonly digest: string;
  readonly options: ConsistencyOptions;
}

function parseList(exchange: HttpExchange): LeaseList {
  const { limits, replica } = exchange.context;
  const query = parseQuery(exchange, LEASES.query);
  const options = parseReadOptions(exchange, query);
  const limit = query.whole('limit') ?? limits.leaseItems;
  const { clusterId } = replica.status();
  const digest = digestOf([clusterId, 'leases', limit]);
  const cursor = parseCursor(query.text('cursor'), digest, clusterId);
  const from = cursor === undefined ? 1 : parseWhole(cursor.next);
  if (from === undefined)
    throw new Problem('invalid_cursor', '`cursor` does not belong to a list of leases');
  return { limit, from, revision: cursor?.revision, digest, options };
}

/** Builds one page of the lease list, reading the keys of one lease at a time. */
class LeasePage {
  readonly #exchange: HttpExchange;
  readonly #list: LeaseList;
  readonly #grant: Granted;
  readonly #found: { readonly id: LeaseId; readonly lease: Lease }[] = [];
  readonly #texts: string[] = [];
  readonly #deadline: Deadline;
  #bytes = 0;
  /** The first lease that the scan has not looked at, if it ended early. */
  #unscanned: LeaseId | undefined;

  constructor(exchange: HttpExchange, list: LeaseList, grant: Granted) {
    this.#exchange = exchange;
    this.#list = list;
    this.#grant = grant;
    this.#deadline = new Deadline(exchange.context.clock, list.options.deadlineMs);
  }

  collect(): void {
    const { from, limit } = this.#list;
    const { caller } = this.#exchange;
    let skipped = 0;
    readRange(this.#exchange, {
      ...leasesRange(from),
      revision: this.#grant.revision,
      deadline: this.#deadline,
      pageLimit: () =>
        limit +
        1 -
        this.#found.length +
        Math.min(skipped, this.#exchange.context.limits.leaseItems),
      take: ({ entries, next }) => {
        for (const { item, key } of entries) {
          const id = leaseOfKey(key);
          const lease = timedLease(this.#grant.store, id, item.value);
          if (skipped === SKIPPED_LEASES) {
            this.#unscanned = id;
            return undefined;
          }
          if (caller.has(caller.rightToLease('read', lease))) this.#found.push({ id, lease });
          else skipped += 1;
        }
        return this.#found.length > limit ? undefined : next;
      },
      done: () => this.#checkKeys(),
    });
  }

  #checkKeys(): void {
    const exchange = this.#exchange;
    const search = hiddenKeySearch(
      exchange.caller.rules,
      this.#found.map(({ id }) => id),
    );
    if (search === undefined) return this.#tellOne();
    readRange(exchange, {
      ...search.walk,
      revision: this.#grant.revision,
      deadline: this.#deadline,
      done: () =>
        exchange.caller.has(search.right)
          ? this.#tellOne()
          : exchange.refuse(lacksRight(exchange.caller, search.right)),
    });
  }

  #tellOne(): void {
    const { listBytes } = this.#exchange.context.limits;
    const at = this.#texts.length;
    const one = at < this.#list.limit && this.#bytes < listBytes ? this.#found[at] : undefined;
    if (one === undefined) return this.#respond();
    const reading = { deadline: this.#deadline, grant: this.#grant, keptBytes: this.#bytes };
    jsonLease(this.#exchange, one.id, one.lease, reading, (json) => {
      this.#texts.push(json);
      this.#bytes += json.length;
      this.#tellOne();
    });
  }

  #respond(): void {
    const { digest } = this.#list;
    const { revision } = this.#grant;
    const next = this.#found[this.#texts.length]?.id ?? this.#unscanned;
    const cursor =
      next === undefined ? 'null' : `"${formatCursor({ revision, next: `${next}` }, digest)}"`;
    const json = [
      `{"revision":${revision},"items":[`,
      withCommas(this.#texts, String),
      `],"next":${cursor}}`,
    ];
    respondInPieces(this.#exchange, revision, json, consistencyHeaders(this.#grant));
  }
}

interface LeaseReading {
  readonly grant: Granted;
  readonly deadline: Deadline;
  /** Bytes of JSON already held for the earlier leases on this page. */
  readonly keptBytes: number;
}

/** Serializes a lease. Scans up to `listItemsByDefault` of its keys and lists the readable ones. */
function jsonLease(
  exchange: HttpExchange,
  id: LeaseId,
  lease: Lease,
  { deadline, grant, keptBytes }: LeaseReading,
  done: (json: string) => void,
): void {
  const { limits, replica } = exchange.context;
  const { caller } = exchange;
  const { rules } = caller;
  const isForeign = caller.has(mayUseLeases) && !caller.has(caller.rightToLease('write', lease));
  const remaining = formatDuration(remainingMs(replica, lease.untilMs));
  const keys: string[] = [];
  let seen = 0;
  const isLockShown =
    lease.lock !== undefined && (rules === undefined || mayReadLock(rules, lease.lock));
  const lock = isLockShown ? `,${jsonBytesField('lock', lease.lock)}` : '';
  const tell = (): void => {
    const more = seen < lease.keys ? ',"more":true' : '';
    done(
      `{"id":"${id}","ttl":"${formatDuration(lease.ttlMs)}","remaining":"${remaining}",` +
        `"keys":[${keys.join(',')}]${more}${lock}${isForeign ? ',"foreign":true' : ''}}`,
    );
  };
  if (lease.keys === 0) return tell();
  readRange(exchange, {
    ...heldRange(id),
    detailOf: () => 'name',
    revision: grant.revision,
    deadline,
    keptBytes: () => keys.reduce((bytes, key) => bytes + key.length, keptBytes),
    pageLimit: () => limits.listItemsByDefault - seen,
    take: ({ entries, next }) => {
      seen += entries.length;
      for (const entry of entries) {
        const key = keyOfHeld(entry.key);
        if (rules === undefined || mayReadKey(rules, key)) keys.push(jsonKey(key));
      }
      return seen < limits.listItemsByDefault ? next : undefined;
    },
    done: tell,
  });
}

function onLease(
  exchange: HttpExchange,
  type: Extract<LeaseOperation['type'], 'leaseRenew' | 'leaseRevoke'>,
  done: (answer: Done, lease: LeaseId) => void,
): void {
  const writeOptions = parseWriteOptions(parseQuery(exchange, WRITE_PARAMETERS));
  const lease = leaseOf(exchange);
  expectNoBody(exchange);
  if (redirectsToLeader(exchange)) return;
  write(exchange, { type, lease }, writeOptions, (answer) => done(answer, lease));
}

function leaseOf({ target }: HttpExchange): LeaseId {
  const id = parseLeaseId(target.rest);
  if (id === undefined) throw leaseGone();
  return id;
}
