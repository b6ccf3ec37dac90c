/** The schema of error responses (problem.ts). */
import { z } from 'zod';
import { NOTICE, REASON_CODES, WARNING_CODES } from '../../notices/notice-schema.ts';
import { COMPONENTS, revision, slot } from './building-blocks.ts';
import { CLAIM_FIELDS } from '../locks/schemas.ts';
import { QUOTA_PREFIX } from '../quotas/schemas.ts';
import { TRACE_FIELD } from '../response/trace-schema.ts';

const whole = z.int().min(0);

/** One schema covers all errors, so fields specific to some of them are optional. */
export const problemSchema = z
  .object({
    type: z.string().meta({ pattern: '^urn:synod:problem:' }),
    title: z.string(),
    status: z.int().min(400).max(599),
    detail: z.string(),
    code: z.string(),
    reasonCode: NOTICE.optional(),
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
    ...QUOTA_PREFIX,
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
    ticket: z.string().optional().describe('send it with the next request for this lock'),
    ...CLAIM_FIELDS,
    oldestRevision: revision.optional().describe('the oldest revision that can be read'),
    oldestSlot: slot.optional().describe('the oldest slot that is kept'),
    reasons: z.array(z.string()).optional().describe('why the replica is not ready'),
    reasonCodes: REASON_CODES,
    warnings: z.array(z.string()).optional(),
    warningCodes: WARNING_CODES,
    ...TRACE_FIELD,
  })
  .describe(
    'Why a request failed (RFC 9457), and whether the write may have been applied all the same.',
  )
  .register(COMPONENTS, { id: 'Problem' });
