/**
 * Schema of the report that a replica sends to a peer, which relays it to a client. Unknown fields
 * are dropped rather than rejected, so that later versions can add fields.
 */
import { z } from 'zod';
import { NOTICE, REASON_CODES } from '../../notices/notice-schema.ts';

const count = z.int().min(0);
const ifKnown = (about: string) => z.union([count, z.null()]).describe(about);
const latency = z
  .union([z.number(), z.null()])
  .describe('from the request to its response, up to 10 % too high; null without requests');

const TIMES = z.object({ count, p50Ms: latency, p99Ms: latency });

const SPAN = z.object({
  agoMs: count.describe('how long ago it ended'),
  lengthMs: count.describe('ten seconds; less for the newest span'),
  reads: TIMES,
  writes: TIMES,
});

export const TRAFFIC = z.object({
  reads: TIMES,
  writes: TIMES,
  spans: z.array(SPAN).describe('the oldest first'),
});

const PAST_EVENT = z.object({
  event: z
    .string()
    .describe(
      'a kind of `/v1/events`; `started`; or, about `member`: `joined`, `left`, `unreachable`, `reachable`',
    ),
  at: z.iso.datetime().describe('the time by the wall clock of the replica'),
  member: count.optional().describe('the new leader, the sender of a snapshot, or another member'),
  ballot: z.object({ round: count, leader: count }).optional(),
  epoch: count.optional(),
  state: z.string().optional().describe('of the disk, the memory or a snapshot'),
  reason: z.string().optional(),
  reasonCode: NOTICE.optional(),
});

export const FIGURES = z.object({
  keys: ifKnown('keys in its store; null until it has counted them'),
  dataBytes: ifKnown('size of the keys with their current values, before compression'),
  historyBytes: ifKnown('size of the older values that it keeps'),
  logBytes: ifKnown('size of the records in its log'),
  diskFreeBytes: ifKnown('free space on the disk of its data directory'),
  syncs: TIMES.describe('the writes of its log in the last 15 minutes, until they were synced'),
  events: z.array(PAST_EVENT).describe('its latest events since it started, the oldest first'),
});

const TRANSFER = z.object({
  direction: z.enum(['to', 'from']),
  peer: count,
  slot: count,
  records: count,
  bytes: count,
  expectedBytes: count.optional().describe('an estimate of `bytes` at the end'),
});

const amount = z.number().min(0);

const LOAD_COUNTS = z.object({
  requests: amount,
  refusals: amount.describe('errors, except for "not found", a failed condition and a held lock'),
  receivedBytes: amount.describe('of request bodies'),
  sentBytes: amount.describe('of response bodies, including streams'),
});

export const CALLER_LOAD = z.object({
  name: z.string().describe('a token, `user:NAME`, `(anonymous)`, or `(others)` for the rest'),
  watches: count.describe('open now'),
  perSecond: LOAD_COUNTS.describe('over about the last ten seconds'),
  total: LOAD_COUNTS.describe('since each replica started, or the caller was idle for an hour'),
});

export const REPORT = FIGURES.extend({
  uptimeMs: count,
  traffic: TRAFFIC,
  reasons: z.array(z.string()).optional().describe('why it is not ready; absent if it is'),
  reasonCodes: REASON_CODES,
  catchingUp: z.boolean().optional().describe('present while it lags too much to be ready'),
  transfers: z.array(TRANSFER).optional().describe('snapshots that it sends or receives, if any'),
  load: z.array(CALLER_LOAD),
});

export type LoadCounts = z.infer<typeof LOAD_COUNTS>;
export type CallerLoad = z.infer<typeof CALLER_LOAD>;
export type Times = z.infer<typeof TIMES>;
export type TrafficReport = z.infer<typeof TRAFFIC>;
export type PastEvent = z.infer<typeof PAST_EVENT>;
export type Figures = z.infer<typeof FIGURES>;
export type Report = z.infer<typeof REPORT>;
