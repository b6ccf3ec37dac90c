/** Request and response schemas for `/v1/quotas`. */
import { z } from 'zod';
import { etag } from '../access/schemas.ts';
import { closedObject, COMPONENTS, revision } from '../openapi/building-blocks.ts';
import { TRACE_FIELD } from '../response/trace-schema.ts';

const whole = z.int().min(0);
const limit = z.union([whole, z.null()], { error: 'must be a whole number, or null for no limit' });

const LIMITS = {
  maxKeys: limit.describe('the limit on the number of keys; null for none'),
  maxBytes: limit.describe('the limit on the bytes of keys and values; null for none'),
};

export const QUOTA_PREFIX = {
  prefix: z.string().optional().describe('the prefix of the quota; empty for the whole store'),
  prefix64: z.string().optional().describe('in place of `prefix`, if it is not UTF-8: base64url'),
};

export const setQuotaSchema = closedObject({
  maxKeys: LIMITS.maxKeys.optional(),
  maxBytes: LIMITS.maxBytes.optional(),
})
  .describe('One limit or both. One that is left out stays as it is.')
  .register(COMPONENTS, { id: 'SetQuota' });

export const quotasSchema = z
  .object({
    quotas: z.array(
      z.object({
        ...QUOTA_PREFIX,
        ...LIMITS,
        keys: whole.describe('the number of keys with the prefix'),
        bytes: whole.describe('the bytes of these keys and their values'),
        etag,
      }),
    ),
  })
  .describe('Quotas with their usage, sorted by prefix.')
  .register(COMPONENTS, { id: 'Quotas' });

export const changedQuotaSchema = z
  .object({ ...QUOTA_PREFIX, ...LIMITS, revision, ...TRACE_FIELD })
  .describe('The quota as it is now.')
  .register(COMPONENTS, { id: 'QuotaChanged' });

export const deletedQuotaSchema = z
  .object({ ...QUOTA_PREFIX, revision, ...TRACE_FIELD })
  .describe('A quota that no longer exists.')
  .register(COMPONENTS, { id: 'QuotaDeleted' });
