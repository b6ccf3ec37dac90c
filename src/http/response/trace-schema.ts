/** The schema of a write's trace (trace-json.ts). Times are in ms, with three decimals. */
import { z } from 'zod';
import { ballot, COMPONENTS, epoch, replicaId, slot } from '../openapi/building-blocks.ts';

const ms = z.number().min(0);

const Accepted = z.object({
  id: replicaId,
  atMs: ms.describe('when the leader received the response'),
  heldMs: ms.optional().describe('how long the replica took, by its own clock'),
  networkMs: ms.optional().describe('the network round-trip time'),
});

const Learned = z
  .object({
    afterMs: ms.describe('the time since it forwarded the write'),
    from: z.array(replicaId).describe('the replicas whose votes it had'),
  })
  .describe('if that replica learned from the votes that the write is chosen');

export const traceSchema = z
  .object({
    slot,
    epoch,
    ballot,
    commands: z.int().min(1).describe('how many commands share the slot'),
    proposedAtMs: ms,
    syncMs: ms.optional().describe('how long the leader took to write to its own disk'),
    accepted: z
      .array(Accepted)
      .describe(
        'the replicas that accepted it, in the order in which the leader received their responses',
      ),
    chosenAtMs: ms.optional().describe('when a quorum had accepted it'),
    appliedAtMs: ms.optional(),
    forwarded: z
      .object({ by: replicaId, waitedMs: ms, roundTripMs: ms, learned: Learned.optional() })
      .optional()
      .describe('the extra time at the replica that forwarded the write to the leader'),
  })
  .describe('The steps of a write, in ms since it reached the leader.')
  .register(COMPONENTS, { id: 'Trace' });

/** The optional `trace` field, shared by the response schemas of writes. */
export const TRACE_FIELD = {
  trace: z
    .union([traceSchema, z.null()])
    .optional()
    .describe('with `trace`: the steps of the write, or null if they are not known'),
};
