/**
 * Every limit of the client port by its name, which ends in the unit. `GET /v1/limits` shows them
 * together with the limits of the replica. A limit with the same name as a setting
 * (`limits.listItems`) has the value of that setting.
 */
import { type ApiLimits, DEFAULT_API_LIMITS } from '../api/limits.ts';
import { MAX_CHANGED_KEYS, MAX_DELETED_KEYS } from '../kv/apply-context.ts';
import {
  MAX_RESULT_BYTES,
  MAX_TRANSACTION_RANGES,
  SCANNED_PER_CHANGED,
} from '../kv/transactions/transaction.ts';

export interface HttpLimits extends ApiLimits {
  readonly keyBytes: number;
  readonly contentTypeBytes: number;
  /** Revisions in one `If-Match` or `If-None-Match`. */
  readonly conditionTags: number;
  readonly jsonBytes: number;
  /** Size of the JSON of a transaction. */
  readonly transactionBytes: number;
  /** Guards and actions of a transaction, in both branches and in inner transactions. */
  readonly transactionParts: number;
  /** Guards and actions on a range that one run of a transaction can come to. */
  readonly transactionRanges: number;
  /** Total size of the keys and values that one transaction reads. */
  readonly resultBytes: number;
  readonly jsonDepth: number;
  readonly jsonMembers: number;
  readonly queryParameters: number;
  /** Keys that one command changes. */
  readonly changedKeys: number;
  /** From level 5: keys that one command deletes by ranges without `prev`, or reads in range guards. */
  readonly deletedKeys: number;
  /** Keys that a transaction reads in lists that count, sort or filter; below level 5 also in guards. */
  readonly scannedKeys: number;
  readonly listItems: number;
  readonly listItemsByDefault: number;
  /** Leases on one page of a list. */
  readonly leaseItems: number;
  /** Slots in one response of `GET /v1/log`. */
  readonly logItems: number;
  /** Size of a page of keys, leases, tokens or the log. A page has at least one item, whatever its size. */
  readonly listBytes: number;
  /** Lists that are being streamed at the same time. */
  readonly listStreams: number;
  /** Open streams of `GET /v1/events`. They do not count as requests in flight. */
  readonly eventReaders: number;
  /**
   * Interval between heartbeats of a watch or of `GET /v1/events`. A client that reads nothing for
   * two intervals is disconnected.
   */
  readonly watchHeartbeatMs: number;
  /** How long a watch without `since` waits for the replica to become ready. */
  readonly watchHoldMs: number;
  /** How long a read may wait for a change. */
  readonly waitMs: number;
  /**
   * Reads that are waiting for a change. Beyond the limit, a read is answered at once. They count
   * as requests in flight.
   */
  readonly waitingReads: number;
  /**
   * How long a connection may be idle in both directions before it is closed. If a body was still
   * arriving, the client gets a 408.
   */
  readonly idleSocketMs: number;
  /**
   * How long the server keeps reading a refused request, so that a reset does not lose the response.
   */
  readonly lingerMs: number;
  readonly headerFields: number;
  /**
   * Size of the chunk extensions of one body. Node defines this limit; it cannot be changed here.
   */
  readonly chunkExtensionBytes: number;
  /** Like `pipelinedRequests`, on all connections together. */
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
  keyBytes: 1024,
  contentTypeBytes: 256,
  conditionTags: 64,
  jsonBytes: 65_536,
  transactionBytes: 4_194_304,
  transactionParts: 1000,
  transactionRanges: MAX_TRANSACTION_RANGES,
  resultBytes: MAX_RESULT_BYTES,
  jsonDepth: 32,
  jsonMembers: 1000,
  queryParameters: 32,
  changedKeys: MAX_CHANGED_KEYS,
  deletedKeys: MAX_DELETED_KEYS,
  scannedKeys: SCANNED_PER_CHANGED * MAX_CHANGED_KEYS,
  listItems: 10_000,
  listItemsByDefault: 1000,
  leaseItems: 256,
  listBytes: 4_194_304,
  logItems: 1000,
  listStreams: 64,
  eventReaders: 64,
  watchHeartbeatMs: 15_000,
  watchHoldMs: 20_000,
  waitMs: 60_000,
  waitingReads: 2048,
  idleSocketMs: 15_000,
  lingerMs: 500,
  headerFields: 100,
  chunkExtensionBytes: 16_384,
  allPipelinedRequests: 16_384,
};
