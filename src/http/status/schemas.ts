/** The JSON about limits, probes and problems. */
import { z } from 'zod';
import { DEFAULT_HTTP_LIMITS, HISTORY_AND_LOG_LIMITS } from '../limits.ts';
import { revision, slot } from '../openapi/building-blocks.ts';
import { TRACE_MEMBER } from '../response/trace-schema.ts';

const names = [...Object.keys(DEFAULT_HTTP_LIMITS), ...HISTORY_AND_LOG_LIMITS];

export const limitsSchema = z
  .object(Object.fromEntries(names.map((name) => [name, z.int().min(0)])))
  .catchall(z.int().min(0))
  .describe('Every limit of the server by its name, which ends in the unit.');

export const liveSchema = z
  .object({ live: z.literal(true), reasons: z.array(z.string()) })
  .describe('The process is running.');

export const readySchema = z
  .object({ ready: z.literal(true), reasons: z.array(z.string()), warnings: z.array(z.string()) })
  .describe('The replica can serve requests.');

const whole = z.int().min(0);

/** Includes the members that only some problems have. */
export const problemSchema = z
  .object({
    type: z.string().meta({ pattern: '^urn:synod:problem:' }),
    title: z.string(),
    status: z.int().min(400).max(599),
    detail: z.string(),
    code: z.string(),
    outcome: z
      .enum(['not_applied', 'applied', 'unknown'])
      .describe('whether the write was applied; `unknown`: it may have been, or may still be'),
    attempt: z
      .literal('not_applied')
      .optional()
      .describe(
        'for a write with an `Idempotency-Key`: this attempt did nothing, but an earlier ' +
          'one may have been applied',
      ),
    retryable: z.boolean().describe('whether the same request may succeed if it is sent again'),
    requestId: z.string(),
    leader: z.union([z.string(), z.null()]).describe('the client URL of the leader, if known'),
    limit: z.string().optional().describe('the name of the limit that was exceeded'),
    max: whole.optional().describe('the value of that limit'),
    actual: whole.optional().describe('the actual size or number'),
    parameter: z.string().optional().describe('the query parameter that is wrong'),
    header: z.string().optional().describe('the header that is wrong'),
    current: revision
      .optional()
      .describe('the current revision of the key, or the current fence of the lock'),
    failed: z
      .array(whole)
      .optional()
      .describe('the indexes of the guards that do not hold, from 0'),
    action: whole.optional().describe('the index of the action that failed, from 0'),
    oldestRevision: revision.optional().describe('the oldest revision that can be read'),
    oldestSlot: slot.optional().describe('the oldest slot that is kept'),
    reasons: z.array(z.string()).optional().describe('why the replica is not ready'),
    warnings: z.array(z.string()).optional(),
    ...TRACE_MEMBER,
  })
  .describe(
    'Why a request failed (RFC 9457), and whether the write may have been applied all the same.',
  );

export const openApiSchema = z
  .looseObject({ openapi: z.literal('3.1.0'), info: z.looseObject({ title: z.string() }) })
  .describe('This document.');

const latency = z
  .union([z.number(), z.null()])
  .describe('from the request to its answer, up to 10 % too high; null without requests');

const requests = z.object({ count: z.int().min(0), p50Ms: latency, p99Ms: latency });

const span = z.object({
  agoMs: z.int().min(0).describe('how long ago it ended'),
  lengthMs: z.int().min(0).describe('ten seconds; less for the newest span'),
  reads: requests,
  writes: requests,
});

export const trafficSchema = z
  .object({ reads: requests, writes: requests, spans: z.array(span).describe('the oldest first') })
  .describe('The reads and writes of the last 15 minutes: in all, and for each span of time.');

export type TrafficReport = z.infer<typeof trafficSchema>;
