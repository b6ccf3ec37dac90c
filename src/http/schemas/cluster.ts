/** The JSON about the cluster, its members and its log. */
import { z } from 'zod';
import { ballot, epoch, replicaId, revision, slot } from './building-blocks.ts';
import { KEY_SHAPE } from './keys.ts';

const Member = z.object({
  id: replicaId,
  role: z.enum(['voter', 'nonVoting', 'joining', 'suspect']),
  peerUrl: z.string(),
  clientUrl: z.string(),
  ballot,
  chosenUpTo: slot,
  appliedUpTo: slot,
  floor: slot.describe('slots up to this one have been removed from its log'),
  lag: z.int().min(0).describe('how many chosen slots it has not applied yet'),
  stateHash: z.union([z.string(), z.null()]),
  disk: z.enum(['ok', 'low', 'full']),
  version: z.string(),
  reachable: z.boolean(),
});

const Transfer = z.object({
  direction: z.enum(['to', 'from']),
  peer: replicaId,
  slot,
  records: z.int().min(0),
  bytes: z.int().min(0),
});

const quorums = z.object({ phase1: z.int().min(1), phase2: z.int().min(1) });

export const clusterSchema = z
  .object({
    clusterId: z.union([z.string(), z.null()]),
    epoch,
    level: z.int().min(1).describe('which features the cluster uses; raised to finish an upgrade'),
    quorums: z.union([quorums, z.null()]).describe('how many voters each phase of Paxos needs'),
    leader: z.union([replicaId, z.null()]),
    leaderUrl: z.union([z.string(), z.null()]),
    replica: replicaId.describe('the replica that answered'),
    role: z.enum(['leader', 'follower', 'candidate', 'starting']),
    ballot,
    ready: z.boolean(),
    reasons: z.array(z.string()).describe('why it is not ready'),
    warnings: z
      .array(z.string())
      .describe('problems that need attention although the replica works'),
    chosenUpTo: slot,
    appliedUpTo: slot,
    revision,
    floor: slot,
    transfers: z.array(Transfer).describe('snapshots that are being sent or received'),
    members: z.array(Member),
  })
  .describe('The cluster as this replica sees it.');

export const leaderTransferredSchema = z.object({ leader: replicaId }).describe('The new leader.');

const QuorumReport = z.object({
  voters: z.array(replicaId),
  nonVoting: z.array(replicaId),
  quorums,
  reachable: z.array(replicaId),
  tolerates: z.int().describe('how many voters can fail without stopping the cluster'),
});

export const changeReportSchema = z
  .object({
    dryRun: z.boolean().describe('whether this only shows the change, and nothing was done'),
    epoch: epoch.describe('the epoch after the change'),
    before: QuorumReport,
    after: QuorumReport,
    warnings: z.array(z.string()),
  })
  .describe('The voters and quorums before and after a change.');

export const levelReportSchema = changeReportSchema
  .extend({
    level: z.int().min(1).describe('the level after the change'),
  })
  .describe('The result of finishing an upgrade.');

export const transferReportSchema = z
  .object({
    dryRun: z.literal(true).describe('nothing was done'),
    leader: replicaId.describe('the current leader'),
    to: replicaId.describe('the replica that would lead'),
    epoch: epoch.describe('the epoch, which stays the same'),
    before: QuorumReport,
    after: QuorumReport.describe('the same as before: a transfer changes no quorum'),
    warnings: z.array(z.string()),
  })
  .describe('What a transfer of leadership would do.');

export const transferAnswerSchema = z
  .union([leaderTransferredSchema, transferReportSchema])
  .describe('The new leader or, with `dryRun`, what the transfer would do.');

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
    }),
  ),
  quorums,
  level: z.int().optional().describe('the level of the epoch; level 1 if absent'),
});

const logged = z
  .looseObject({ ...KEY_SHAPE, id: z.string(), op: z.string() })
  .describe('one command of a client: `op` and its arguments');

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
            'From level 4: the ballot in which it was first proposed. The batch is void if an earlier `noop` of its epoch has a higher one.',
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
  .describe('One slot of the log.');

export const logPageSchema = z
  .object({
    items: z.array(logEntrySchema),
    next: z
      .union([slot, z.null()])
      .describe('the slot to continue at, or null if there is nothing more'),
  })
  .describe('Consecutive slots of the log.');
