/** The JSON in requests and responses about locks. */
import { z } from 'zod';
import { deleted, id, name, remaining, ttl } from '../leases/schemas.ts';
import { closedObject, COMPONENTS, revision, ttlMs, waitMs } from '../openapi/building-blocks.ts';
import { TRACE_FIELD } from '../response/trace-schema.ts';

const fence = z.int().min(1).describe('a number that grows with each holder of the lock');
export const acquireLockSchema = closedObject({ ttl: ttlMs, wait: waitMs.optional() })
  .describe(
    'How long to hold the lock after each renewal (`ttl`), and how long to wait for it ' +
      '(`wait`): not at all unless given, and never longer than the limit `waitMs`.',
  )
  .register(COMPONENTS, { id: 'AcquireLock' });

const heldShape = { name, fence, lease: id, ttl };

export const lockAcquiredSchema = z
  .object({ ...heldShape, ...TRACE_FIELD })
  .describe('A lock that was acquired.')
  .register(COMPONENTS, { id: 'LockAcquired' });

export const lockSchema = z
  .object({ ...heldShape, remaining })
  .describe('A lock that is held.')
  .register(COMPONENTS, { id: 'Lock' });

export const lockPageSchema = z
  .object({
    revision,
    items: z.array(lockSchema),
    next: z.string().nullable().describe('the `cursor` of the next page; null after the last'),
  })
  .describe('One page of locks.')
  .register(COMPONENTS, { id: 'LockPage' });

export const lockRenewedSchema = z
  .object({ ...heldShape, remaining, ...TRACE_FIELD })
  .describe('A lock that was renewed.')
  .register(COMPONENTS, { id: 'LockRenewed' });

export const lockReleasedSchema = z
  .object({ name, fence, deleted, revision, ...TRACE_FIELD })
  .describe('A lock that was released.')
  .register(COMPONENTS, { id: 'LockReleased' });
