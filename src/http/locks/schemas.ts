/** Request and response schemas for locks. */
import { z } from 'zod';
import type { LockTicket } from '../../kv/leases/lease-operations.ts';
import { authorSchema } from '../keys/schemas.ts';
import { deleted, id, name, remaining, ttl } from '../leases/schemas.ts';
import {
  closedObject,
  COMPONENTS,
  parsedText,
  revision,
  ttlMs,
  waitMs,
} from '../openapi/building-blocks.ts';
import { TRACE_FIELD } from '../response/trace-schema.ts';

const fence = z.int().min(1).describe('a number that grows with each holder of the lock');
const TICKET = /^([1-9]\d{0,15})-([0-9a-f]{32})$/;

export function formatTicket({ position, waiter }: LockTicket): string {
  return `${position}-${waiter}`;
}

function parseTicket(text: string): LockTicket | undefined {
  const [, digits, waiter = ''] = TICKET.exec(text) ?? [];
  const position = Number(digits);
  return Number.isSafeInteger(position) ? { position, waiter } : undefined;
}

const ticket = parsedText(parseTicket, {
  example: `17-${'0'.repeat(32)}`,
  pattern: TICKET.source,
  rule: 'the `ticket` of the last response',
});

export const acquireLockSchema = closedObject({
  ttl: ttlMs,
  wait: waitMs.optional(),
  ticket: ticket.optional(),
})
  .describe(
    'How long to hold the lock after each renewal (`ttl`), and how long to wait for it ' +
      '(`wait`): no wait by default, and at most the limit `waitMs`. A `ticket` ' +
      'continues an earlier wait at the same position.',
  )
  .register(COMPONENTS, { id: 'AcquireLock' });

const heldShape = { name, fence, lease: id, ttl };

export const lockAcquiredSchema = z
  .object({ ...heldShape, ...TRACE_FIELD })
  .describe('A lock that was acquired.')
  .register(COMPONENTS, { id: 'LockAcquired' });

/** Who holds a lock. */
export const CLAIM_FIELDS = {
  author: authorSchema.optional(),
  process: z.string().optional().describe('the `Synod-Process` of the holder of the lock'),
};

export const lockSchema = z
  .object({ ...heldShape, remaining, ...CLAIM_FIELDS })
  .describe('A lock that is held.')
  .register(COMPONENTS, { id: 'Lock' });

/** The longest `process` of a lock, and the longest value that the list shows as `holder`. */
export const HOLDER_BYTES = 256;

const listedLock = z.object({
  ...heldShape,
  remaining,
  ...CLAIM_FIELDS,
  waiters: z.int().min(0).describe('how many clients wait for the lock, at all replicas'),
  holder: z
    .string()
    .optional()
    .describe(
      'the value of the key that has the name and the lease of the lock, if the token may read ' +
        `it, and it is UTF-8 of at most ${HOLDER_BYTES} bytes`,
    ),
});

export const lockPageSchema = z
  .object({
    revision,
    items: z.array(listedLock),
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
