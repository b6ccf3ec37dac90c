/** Schemas for `GET /v1/events`: the events of host/replica-events.ts, plus a timestamp. */
import { z } from 'zod';
import { NOTICE } from '../../notices/notice-schema.ts';
import { ballot, COMPONENTS, epoch, replicaId, slot } from '../openapi/building-blocks.ts';

const why = z.string().describe('the reason, as text');

const at = z
  .string()
  .meta({ format: 'date-time', description: 'the time by the wall clock of the replica' });

function event<const Name extends string, Shape extends z.ZodRawShape>(
  names: readonly Name[],
  shape: Shape,
) {
  return z.object({ event: z.enum(names), at, ...shape });
}

const standing = event(['standing'], {
  role: z.enum(['leader', 'follower', 'candidate', 'starting']),
  leader: replicaId.optional(),
  ballot,
  epoch,
  members: z.array(replicaId),
  chosenUpTo: slot,
  appliedUpTo: slot,
});

const election = event(['campaign', 'campaignFailed', 'leader', 'leaderLost', 'steppedDown'], {
  ballot,
  leader: replicaId.optional().describe('the new leader'),
  why,
  reasonCode: NOTICE,
});

const message = event(['message'], {
  direction: z.enum(['sent', 'received']),
  peer: replicaId,
  message: z.string().describe('the type of the message'),
  epoch,
  ballot: ballot.optional(),
  slot: slot.optional(),
  skipped: z.int().min(0).describe('how many earlier messages were left out of the sample'),
});

const EVENTS = [
  standing,
  election,
  event(['promised'], { ballot }),
  message,
  event(['snapshotSent'], { fact: z.enum(['begun', 'whole']), to: replicaId, slot }),
  event(['snapshot'], { fact: z.string(), from: replicaId, slot }),
  event(['epoch'], { epoch, from: slot, isRemoved: z.boolean() }),
  event(['letIn'], { epoch }),
  event(['alarm'], { from: replicaId, reason: why, reasonCode: NOTICE }),
  event(['refused', 'diverged', 'suspect', 'notLetIn', 'damagedState'], {
    reason: why,
    reasonCode: NOTICE,
  }),
  event(['rebuilds'], { above: slot, reason: why, reasonCode: NOTICE }),
  event(['caughtUp'], { chosenUpTo: slot }),
  event(['genesis'], { clusterId: z.string(), members: z.array(replicaId) }),
  event(['disk', 'memory', 'responseMemory'], { level: z.enum(['ok', 'low', 'full']) }),
  event(['cutDamaged', 'logHeld'], { slot }),
  event(['logLetGo'], {}),
  event(['historyCut'], {
    cause: z.enum(['disk', 'memory']),
    oldestRevision: z.int().nonnegative(),
  }),
] as const;

export const EVENT_KINDS: readonly string[] = EVENTS.flatMap(({ shape }) => shape.event.options);

export const happeningSchema = z
  .union([
    ...EVENTS,
    z
      .object({ event: z.literal('heartbeat') })
      .describe('sent while the stream is idle; NDJSON only'),
  ])
  .describe('An event of a replica. The first one of a stream is `standing`: its current state.')
  .register(COMPONENTS, { id: 'Happening' });
