/** Request and response schemas for leases. */
import { z } from 'zod';
import {
  closedObject,
  COMPONENTS,
  durationText,
  LEASE_ID,
  leaseId,
  revision,
  ttlMs,
} from '../openapi/building-blocks.ts';
import { keyNameSchema } from '../keys/schemas.ts';
import { TRACE_FIELD } from '../response/trace-schema.ts';

export const id = z.string().meta({ pattern: LEASE_ID, description: 'the id of a lease' });
export const ttl = durationText.describe('how long the lease lasts after each renewal');
export const remaining = durationText.describe('how much of that time is left');
export const name = z.string().min(1).describe('the name of a lock');
export const deleted = z.int().min(0).describe('how many keys were deleted with the lease');

export const grantLeaseSchema = closedObject({ ttl: ttlMs, id: leaseId.optional() })
  .describe('The lease to create. Without `id`, the store chooses one.')
  .register(COMPONENTS, { id: 'GrantLease' });

const leaseShape = {
  id,
  ttl,
  remaining,
  keys: z
    .array(keyNameSchema)
    .describe('the keys that are deleted with it; at most `listItemsByDefault`'),
  more: z.literal(true).optional().describe('the lease has more keys than are listed'),
  foreign: z
    .literal(true)
    .optional()
    .describe('the token may write only its own leases, and not this one'),
  lock: name.optional().describe('the lock that it holds'),
};

export const leaseSchema = z
  .object({ ...leaseShape, ...TRACE_FIELD })
  .describe('A lease.')
  .register(COMPONENTS, { id: 'Lease' });

export const leasePageSchema = z
  .object({
    revision,
    items: z.array(z.object(leaseShape)),
    next: z
      .union([z.string(), z.null()])
      .describe('the cursor of the next page, or null on the last page'),
  })
  .describe('One page of leases, sorted by id.')
  .register(COMPONENTS, { id: 'LeasePage' });

export const leaseRenewedSchema = z
  .object({ id, ttl, remaining, ...TRACE_FIELD })
  .describe('A lease that was renewed.')
  .register(COMPONENTS, { id: 'LeaseRenewed' });

export const leaseRevokedSchema = z
  .object({ id, deleted, revision, ...TRACE_FIELD })
  .describe('A lease that has ended.')
  .register(COMPONENTS, { id: 'LeaseRevoked' });
