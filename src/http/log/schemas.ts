/** Response schemas for `/v1/log`. */
import { z } from 'zod';
import { quorums } from '../cluster/schemas.ts';
import { authorSchema, KEY_SHAPE } from '../keys/schemas.ts';
import { ballot, COMPONENTS, epoch, replicaId, slot } from '../openapi/building-blocks.ts';

const membership = z.object({
  clusterId: z.string(),
  epoch,
  members: z.array(
    z.object({
      id: replicaId,
      incarnation: z.string(),
      role: z.enum(['voter', 'nonVoting', 'joining']),
      peerUrl: z.string(),
      clientUrl: z.string(),
      replaces: replicaId.optional(),
      readLeaseMs: z.int().optional().describe('the length of its read lease, if it may hold one'),
      priority: z.int().optional().describe('its priority as a leader, if that is not 0'),
    }),
  ),
  quorums,
  intendedQuorums: quorums
    .extend({ voters: z.int() })
    .optional()
    .describe('while a voter rejoins: the sizes that apply again with this many voters'),
  level: z.int().optional().describe('the level of the epoch; the first if absent'),
});

const logged = z
  .looseObject({
    ...KEY_SHAPE,
    id: z.string(),
    op: z.string(),
    author: authorSchema.optional(),
    note: z.string().optional().describe('shown as long as the history reaches back to it'),
    process: z.string().optional().describe('the process that has asked for a lock'),
    result: z
      .enum(['done', 'elseDone', 'elseUnchanged', 'unchanged', 'replayed', 'void', 'refused'])
      .optional()
      .describe(
        'What became of it. `elseDone` and `elseUnchanged`: the guards did not hold, and `else` did or did not change keys. `unchanged`: it only read, or found nothing to delete. `replayed`: a retry, which got the stored response. `void`: its batch came from a former leader. Absent until it is applied, and if this replica has restarted since or has forgotten it.',
      ),
    code: z.string().optional().describe('the error code of a command that was `refused`'),
  })
  .describe(
    'one command of a client: `op` and its arguments. Once the history no longer reaches back to it, `valueCompacted` stands for each value',
  );

const timeMs = z.int().describe('cluster time');

export const logEntrySchema = z
  .object({
    slot,
    epoch,
    ballot,
    state: z.enum(['accepted', 'chosen', 'applied']),
    command: z.union([
      z.object({
        type: z.literal('batch'),
        timeMs,
        ballot: ballot
          .optional()
          .describe(
            'The ballot in which it was first proposed. The batch is void if an earlier `noop` of its epoch has a higher one.',
          ),
        commands: z.array(logged),
      }),
      z.object({ type: z.literal('noop'), timeMs, ballot, commands: z.array(z.never()).max(0) }),
      z.object({
        type: z.literal('stop'),
        timeMs,
        membership,
        commands: z.array(z.never()).max(0),
      }),
    ]),
    acceptedBy: z.array(replicaId).describe('the replicas that are known to have accepted it'),
  })
  .describe('One slot of the log.')
  .register(COMPONENTS, { id: 'LogEntry' });

export const logPageSchema = z
  .object({
    items: z.array(logEntrySchema),
    next: z
      .union([slot, z.null()])
      .describe('the slot to continue at, or null if there is nothing more'),
  })
  .describe('Consecutive slots of the log.')
  .register(COMPONENTS, { id: 'LogPage' });
