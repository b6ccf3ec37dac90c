/** Response schemas for `/v1/moment` (a revision and its time) and `/v1/undo` (an undo plan). */
import { z } from 'zod';
import { itemSchema, keyed } from '../keys/schemas.ts';
import { COMPONENTS, revision } from '../openapi/building-blocks.ts';

export const momentSchema = z
  .object({
    revision,
    time: z.string().optional().describe('when it was written, in ISO 8601, if that is known'),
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
        .describe('the key can be set back, has changed again, or already is as it was'),
      current: revision.describe('the present revision of the key; 0 if it does not exist'),
      before: itemSchema.optional().describe('with `revert`: the earlier item, if there was one'),
    }),
    z.object({
      event: z.literal('bookmark'),
      revision: revision.describe('the plan is complete up to this revision'),
    }),
  ])
  .describe('One key that the revisions changed, or the progress of the plan.')
  .register(COMPONENTS, { id: 'UndoEvent' });
