/**
 * The limits of the client port. Each name ends in its unit. `GET /v1/limits` reports them along
 * with the replica's limits. A limit named like a setting (`limits.listItems`) takes its value from
 * that setting.
 */
import { MAX_KEY_BYTES } from '../kv/key.ts';
import { type ApiLimits, DEFAULT_API_LIMITS } from '../api/limits.ts';
import { WATCH_HOLD_MS } from '../api/outage.ts';
import { MAX_CHANGED_KEYS, MAX_DELETED_KEYS } from '../kv/apply-context.ts';
import {
  MAX_RESULT_BYTES,
  MAX_TRANSACTION_PARTS,
  MAX_TRANSACTION_RANGES,
  SCANNED_PER_CHANGED,
} from '../kv/transactions/transaction.ts';
import { MAX_READ_BYTES } from '../kv/transactions/read-budget.ts';
import { KEPT_TYPE_BYTES } from '../kv/literal-types.ts';

export interface HttpLimits extends ApiLimits {
  readonly keyBytes: number;
  readonly contentTypeBytes: number;
  /** Maximum size of a word or number that keeps a key's type; 0 if the level keeps no types. */
  readonly keptTypeBytes: number;
  /** Maximum number of revisions in one `If-Match` or `If-None-Match`. */
  readonly conditionTags: number;
  readonly jsonBytes: number;
  /** Maximum size of a transaction's JSON body. */
  readonly transactionBytes: number;
  /** Maximum guards and actions in a transaction, counting both branches and nested ones. */
  readonly transactionParts: number;
  /** Maximum range guards and range actions on any one path through a transaction. */
  readonly transactionRanges: number;
  /** Maximum total size of the keys and values that one transaction returns. */
  readonly resultBytes: number;
  readonly jsonDepth: number;
  readonly jsonMembers: number;
  readonly queryParameters: number;
  /** Maximum number of keys that one command changes. */
  readonly changedKeys: number;
  /**
   * Maximum number of keys that one command may range-delete without returning them (`prev`), or
   * scan for range guards.
   */
  readonly deletedKeys: number;
  /** Maximum number of keys that a transaction may scan to count, sort or filter. */
  readonly scannedKeys: number;
  /** Maximum size of the keys and values that a transaction's guards and ranges look at. */
  readonly readBytes: number;
  readonly listItems: number;
  readonly listItemsByDefault: number;
  /** Maximum number of leases or locks on one page. */
  readonly leaseItems: number;
  /** Maximum number of slots in one response of `GET /v1/log`. */
  readonly logItems: number;
  /** Size limit for a page of keys, leases, tokens or log entries. One item is always allowed. */
  readonly listBytes: number;
  /** Maximum number of lists being streamed at once. */
  readonly listStreams: number;
  /** Maximum open streams of `GET /v1/events`. They do not count as requests in flight. */
  readonly eventReaders: number;
  /**
   * Interval between heartbeats of a watch or of `GET /v1/events`. A client that reads nothing for
   * two intervals is disconnected.
   */
  readonly watchHeartbeatMs: number;
  /** How long a new watch waits for the replica to become ready. */
  readonly watchHoldMs: number;
  /** Maximum time that a long poll may wait for a key to change. */
  readonly waitMs: number;
  /**
   * Maximum number of long polls. Beyond it, a read gets its response at once. Long polls count as
   * requests in flight.
   */
  readonly waitingReads: number;
  /**
   * How long a connection may be idle in both directions before it is closed. If a body was still
   * arriving, the client gets a 408.
   */
  readonly idleSocketMs: number;
  /** How long to keep draining a refused request, so that a TCP reset cannot drop the response. */
  readonly lingerMs: number;
  readonly headerFields: number;
  /** Maximum size of the HTTP chunk extensions in one request body. Hard-coded in Node. */
  readonly chunkExtensionBytes: number;
  /** Maximum number of queued pipelined requests, across all connections. */
  readonly allPipelinedRequests: number;
}

/** Settings that limit how much history and log a replica keeps. */
export const HISTORY_AND_LOG_LIMITS = [
  'historyBytes',
  'historyMs',
  'historyRevisions',
  'logAgeMs',
  'logBytes',
  'logSlots',
] as const;

/** Limits of the replica behind the client port. */
export type OtherLimits = Readonly<Record<(typeof HISTORY_AND_LOG_LIMITS)[number], number>> &
  Readonly<Record<string, number>>;

export const DEFAULT_HTTP_LIMITS: HttpLimits = {
  ...DEFAULT_API_LIMITS,
  keyBytes: MAX_KEY_BYTES,
  // Room for a list's prefix, start, end and delimiter, all percent-encoded, and its cursor.
  headerBytes: 16 * MAX_KEY_BYTES,
  contentTypeBytes: 256,
  keptTypeBytes: KEPT_TYPE_BYTES,
  conditionTags: 64,
  jsonBytes: 65_536,
  transactionBytes: 4_194_304,
  transactionParts: MAX_TRANSACTION_PARTS,
  transactionRanges: MAX_TRANSACTION_RANGES,
  resultBytes: MAX_RESULT_BYTES,
  jsonDepth: 32,
  jsonMembers: 1000,
  queryParameters: 32,
  changedKeys: MAX_CHANGED_KEYS,
  deletedKeys: MAX_DELETED_KEYS,
  scannedKeys: SCANNED_PER_CHANGED * MAX_CHANGED_KEYS,
  readBytes: MAX_READ_BYTES,
  listItems: 10_000,
  listItemsByDefault: 1000,
  leaseItems: 256,
  listBytes: 4_194_304,
  logItems: 1000,
  listStreams: 64,
  eventReaders: 64,
  watchHeartbeatMs: 15_000,
  watchHoldMs: WATCH_HOLD_MS,
  waitMs: 60_000,
  waitingReads: 2048,
  idleSocketMs: 15_000,
  lingerMs: 500,
  headerFields: 100,
  chunkExtensionBytes: 16_384,
  allPipelinedRequests: 16_384,
};
