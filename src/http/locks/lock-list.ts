/** `GET /v1/locks`: one page of the locks that are held, in the order of their names. */
import { Deadline } from '../../api/admission/deadline.ts';
import { mayReadLock } from '../../kv/access/rules.ts';
import type { Key } from '../../kv/key.ts';
import { prefixEnd } from '../../kv/key-range.ts';
import { decodeLock, type Lease, type Lock, lockKey } from '../../kv/leases/lease-records.ts';
import type { Granted } from '../../replica/outcomes.ts';
import type { HttpExchange } from '../exchange.ts';
import { remainingMs } from '../leases/time-left.ts';
import { readRange } from '../lists/range-reads.ts';
import { expectNoBody } from '../request/body.ts';
import {
  consistencyHeaders,
  optionsAt,
  parseReadOptions,
  readWith,
} from '../request/consistency.ts';
import { digestOf, formatCursor, parseCursor, restoredSinceCursor } from '../request/cursor.ts';
import { jsonBytesField } from '../request/key-encoding.ts';
import { formatDuration } from '../request/numbers-and-durations.ts';
import { redirectsToLeader } from '../request/prefer-header.ts';
import { CURSOR, parseQuery, READ_PARAMETERS } from '../request/query.ts';
import { withCommas } from '../response/json-pieces.ts';
import { respondInPieces } from '../response/backpressure.ts';
import { READ_PROBLEMS, READ_HEADERS, type RouteSpec } from '../route-spec.ts';
import { claimJson } from './lock-claim.ts';
import { readDetails } from './lock-details.ts';
import { lockPageSchema } from './schemas.ts';

export const LOCKS = {
  id: 'listLocks',
  tag: 'Locks',
  summary: 'List locks',
  description:
    'The locks that are held, by name. A page with long queues ends early. All pages show the ' +
    'same revision of the store.',
  access: 'readLocks',
  query: {
    prefix: { type: 'bytes', description: 'Only the locks whose names begin with this.' },
    limit: {
      type: 'whole',
      min: 1,
      max: 'leaseItems',
      description: 'Maximum number of locks per page. Defaults to `leaseItems`.',
    },
    cursor: CURSOR,
    ...READ_PARAMETERS,
  },
  headers: READ_HEADERS,
  responses: {
    200: {
      description: 'One page.',
      headers: ['Synod-Consistency'],
      optionalHeaders: ['Synod-Staleness'],
      content: { 'application/json': { type: 'json', schema: lockPageSchema } },
    },
  },
  problems: [...READ_PROBLEMS, 'key_too_long', 'invalid_cursor', 'compacted', 'internal'],
  example: { query: '?limit=100' },
} as const satisfies RouteSpec;

/** A page ends once it has counted this many waiters. */
const PAGE_WAITERS = 4_096;

interface PageRequest {
  readonly prefix: Key;
  /** The lock name at which the page starts, inclusive. */
  readonly from: Key;
  readonly limit: number;
  readonly digest: string;
  readonly deadline: Deadline;
  readonly grant: Granted;
}

export function serveLocks(exchange: HttpExchange): void {
  const { clock, limits, replica } = exchange.context;
  const query = parseQuery(exchange, LOCKS.query);
  const options = parseReadOptions(exchange, query);
  const prefix = query.bound('prefix', limits.keyBytes) ?? '';
  const limit = query.whole('limit') ?? limits.leaseItems;
  const { clusterId } = replica.status();
  const digest = digestOf([clusterId, 'locks', prefix, limit]);
  const cursor = parseCursor(query.text('cursor'), digest, clusterId);
  expectNoBody(exchange);
  if (redirectsToLeader(exchange)) return;
  readWith(exchange, optionsAt(options, cursor?.revision), (grant) => {
    const revision = cursor?.revision ?? grant.revision;
    if (revision > grant.revision) return exchange.refuse(restoredSinceCursor());
    const from = cursor !== undefined && cursor.next > prefix ? cursor.next : prefix;
    const deadline = new Deadline(clock, options.deadlineMs);
    collect(exchange, { prefix, from, limit, digest, deadline, grant: { ...grant, revision } });
  });
}

export function lockJson(exchange: HttpExchange, name: Key, lock: Lock, lease: Lease): string {
  return `{${lockFields(exchange, name, lock, lease)}}`;
}

function lockFields(exchange: HttpExchange, name: Key, lock: Lock, lease: Lease): string {
  const remaining = formatDuration(remainingMs(exchange.context.replica, lease.untilMs));
  const claim = JSON.stringify(claimJson(exchange, name, lock)).slice(1, -1);
  return (
    `${jsonBytesField('name', name)},"fence":${lock.fence},"lease":"${lock.lease}",` +
    `"ttl":"${formatDuration(lease.ttlMs)}","remaining":"${remaining}"${claim && `,${claim}`}`
  );
}

/** Collects a page of locks, plus one more to serve as the cursor of the next page. */
function collect(exchange: HttpExchange, request: PageRequest): void {
  const { deadline, from, grant, limit, prefix } = request;
  const { rules } = exchange.caller;
  const found: [Key, Lock][] = [];
  readRange(exchange, {
    start: lockKey(from),
    end: prefixEnd(lockKey(prefix)),
    revision: grant.revision,
    deadline,
    pageLimit: () => exchange.context.limits.leaseItems + 1,
    take: ({ entries, next }) => {
      for (const { item, key } of entries) {
        const name = key.slice(lockKey('').length);
        const isShown = rules === undefined || mayReadLock(rules, name);
        if (isShown && found.length <= limit) found.push([name, decodeLock(item.value)]);
      }
      return found.length > limit ? undefined : next;
    },
    done: () => describe(exchange, request, found),
  });
}

/** Reads the details of the locks, one after the other. */
function describe(exchange: HttpExchange, request: PageRequest, found: [Key, Lock][]): void {
  const { deadline, digest, grant, limit } = request;
  const { revision } = grant;
  const texts: string[] = [];
  let waiters = 0;
  const continueAt = (at: number): void => {
    const [name, lock] = found[at] ?? [];
    if (name === undefined || lock === undefined || at === limit || waiters >= PAGE_WAITERS) {
      const next = name === undefined ? null : formatCursor({ revision, next: name }, digest);
      const json = [
        `{"revision":${revision},"items":[`,
        withCommas(texts, String),
        `],"next":${JSON.stringify(next)}}`,
      ];
      return respondInPieces(exchange, revision, json, consistencyHeaders(grant));
    }
    readDetails(exchange, { name, lock, revision, deadline }, (details) => {
      if (details !== undefined) {
        const fields = lockFields(exchange, name, lock, details.lease);
        const holder =
          details.holder === undefined ? '' : `,"holder":${JSON.stringify(details.holder)}`;
        texts.push(`{${fields},"waiters":${details.waiters}${holder}}`);
        waiters += details.waiters;
      }
      exchange.context.capacity.turns.soon(() => continueAt(at + 1));
    });
  };
  continueAt(0);
}
