/** Response schemas for `/v1/changes`, `/v1/moment` and `/v1/undo`. */
import { z } from 'zod';
import {
  authorSchema,
  itemSchema,
  keyed,
  keyNameSchema,
  next,
  noteSchema,
} from '../keys/schemas.ts';
import { COMPONENTS, revision } from '../openapi/building-blocks.ts';
import { COUNTED_KEYS, NAMED_KEYS } from './revision-search.ts';

const time = z.string().optional().describe('when it was written, in ISO 8601, if that is known');
const count = z.int().min(0);
const credit = { author: authorSchema.optional(), note: noteSchema.optional() };

export const changesPageSchema = z
  .object({
    revision,
    oldestRevision: revision.describe('the changes up to this revision are no longer kept'),
    oldestTime: time.describe('when the oldest change that is kept was written, if that is known'),
    items: z.array(
      z.object({
        revision,
        time,
        ...credit,
        written: count.describe('how many keys of the range it wrote'),
        deleted: count.describe('how many it deleted'),
        expired: count.describe('how many expired in it'),
        truncated: z.literal(true).optional().describe(`counting stopped at ${COUNTED_KEYS} keys`),
        keys: z.array(keyNameSchema).describe(`up to ${NAMED_KEYS} of these keys`),
      }),
    ),
    next,
  })
  .describe('One page of the revisions that changed a range of keys, newest first.')
  .register(COMPONENTS, { id: 'ChangesPage' });

export const momentSchema = z
  .object({
    revision,
    time,
    clusterId: z.string(),
    clusterTimeMs: z.int().min(0).describe('the present cluster time, by which keys expire'),
  })
  .describe('A revision and its time.')
  .register(COMPONENTS, { id: 'Moment' });

export const undoEventSchema = z
  .union([
    keyed({
      event: z
        .enum(['revert', 'conflict', 'same'])
        .describe('the key can be set back, must be left alone, or already is as it was'),
      reason: z
        .enum(['leased', 'forbidden'])
        .optional()
        .describe(
          'with `conflict`, unless the key has changed again: a lease holds it now, or the token may not attach its earlier lease',
        ),
      released: z
        .literal(true)
        .optional()
        .describe(
          'with `conflict`: it was the key of an etcd lock or election, which its owner has left',
        ),
      current: revision.describe('the present revision of the key; 0 if it does not exist'),
      before: itemSchema.optional().describe('with `revert`: the earlier item, if there was one'),
    }),
    z.object({
      event: z.literal('bookmark'),
      revision: revision.describe('the plan is complete up to this revision'),
      checked: z.literal(true).optional().describe('leases and rights were checked'),
      revisions: z
        .array(z.object({ revision, time, ...credit }))
        .optional()
        .describe('the revisions that are undone since the last bookmark, oldest first'),
    }),
  ])
  .describe('One key that the revisions changed, or the progress of the plan.')
  .register(COMPONENTS, { id: 'UndoEvent' });
