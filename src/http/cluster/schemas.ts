/** Request and response schemas for cluster status, membership and compaction. */
import { z } from 'zod';
import { clientUrlProblem, peerUrlProblem } from '../../config/member-url.ts';
import { DEFAULT_READ_LEASE_MS } from '../../config/read-lease-length.ts';
import { REASON_CODES, WARNING_CODES } from '../../notices/notice-schema.ts';
import { CALLER_LOAD, REPORT } from '../../transport/messages/report-schema.ts';
import {
  ballot,
  closedObject,
  COMPONENTS,
  epoch,
  replicaId,
  revision,
  slot,
} from '../openapi/building-blocks.ts';
import { TRACE_FIELD } from '../response/trace-schema.ts';
import { trafficSchema } from '../status/schemas.ts';
import { MAX_RAISED_REVISION } from '../../kv/revisions.ts';

const Member = z.object({
  id: replicaId,
  role: z.enum(['voter', 'nonVoting', 'joining', 'suspect']),
  peerUrl: z.string(),
  clientUrl: z.string(),
  ballot,
  chosenUpTo: slot,
  appliedUpTo: slot,
  floor: slot.describe('slots up to this one have been removed from its log'),
  lag: z
    .int()
    .min(0)
    .describe(
      'how many chosen slots it had not applied at its last report, or since then if it is silent',
    ),
  stateHash: z.union([z.string(), z.null()]),
  disk: z.enum(['ok', 'low', 'full']),
  memory: z.enum(['ok', 'low', 'full']).describe('whether it has enough memory for more keys'),
  version: z.string(),
  reachable: z.boolean(),
  readLeaseMs: z.int().min(0).optional().describe('the length of its read lease; 0 if that is off'),
  holdsReadLease: z.boolean().optional().describe('whether it holds that lease now'),
  priority: z.int().optional().describe('the healthy voter with the highest priority leads'),
});

const Transfer = z.object({
  direction: z.enum(['to', 'from']),
  peer: replicaId,
  slot,
  records: z.int().min(0),
  bytes: z.int().min(0),
  expectedBytes: z.int().min(0).optional().describe('the estimated total size of the snapshot'),
});

export const quorums = z.object({ phase1: z.int().min(1), phase2: z.int().min(1) });

const backup = z.object({
  time: z.string().describe('in ISO 8601'),
  ageMs: z.int().min(0),
  everyMs: z.int().min(0).describe('how often backups are expected; 0 without a schedule'),
  overdue: z.boolean(),
});

export const clusterSchema = z
  .object({
    clusterId: z.union([z.string(), z.null()]),
    epoch,
    level: z.int().min(1).describe('which features the cluster uses; raised to finish an upgrade'),
    quorums: z.union([quorums, z.null()]).describe('how many voters each phase of Paxos needs'),
    leader: z.union([replicaId, z.null()]),
    leaderUrl: z.union([z.string(), z.null()]),
    replica: replicaId.describe('the replica that responded'),
    etcdUrl: z.string().optional().describe('its etcd port, if that is on'),
    role: z.enum(['leader', 'follower', 'candidate', 'starting']),
    ballot,
    ready: z.boolean(),
    reasons: z.array(z.string()).describe('why it is not ready'),
    reasonCodes: REASON_CODES,
    warnings: z
      .array(z.string())
      .describe('problems that need attention although the replica works'),
    warningCodes: WARNING_CODES,
    chosenUpTo: slot,
    appliedUpTo: slot,
    revision,
    floor: slot,
    transfers: z.array(Transfer).describe('snapshots that are being sent or received'),
    members: z.array(Member),
    backup: backup.optional().describe('the last good backup, if one has been taken'),
    backupDestinations: z
      .array(
        backup.extend({
          name: z.string(),
          hasBackup: z
            .boolean()
            .describe('if false, `time` and `ageMs` are those of its first attempt'),
        }),
      )
      .optional()
      .describe('the last good backup at each scheduled destination, if there are any'),
  })
  .describe('The cluster as this replica sees it.')
  .register(COMPONENTS, { id: 'Cluster' });

const MemberReport = z.object({
  id: replicaId,
  report: z.union([REPORT.omit({ load: true }).extend({ traffic: trafficSchema }), z.null()]),
  missing: z
    .enum(['noAnswer', 'oldVersion'])
    .optional()
    .describe('why `report` is null: the replica did not respond'),
});

export const reportsSchema = z
  .object({ replicas: z.array(MemberReport) })
  .describe('What each replica reports about itself.')
  .register(COMPONENTS, { id: 'Reports' });

export const loadSchema = z
  .object({
    callers: z.array(CALLER_LOAD).describe('the most requests per second first'),
    missing: z
      .array(z.object({ id: replicaId, reason: z.enum(['noAnswer', 'oldVersion']) }))
      .describe('the replicas that are left out: they did not respond'),
  })
  .describe('The load by token or user, summed over the replicas.')
  .register(COMPONENTS, { id: 'Load' });

export const leaderTransferredSchema = z
  .object({
    leader: replicaId,
    warnings: z.array(z.string()).optional(),
    warningCodes: WARNING_CODES,
  })
  .describe('The new leader.')
  .register(COMPONENTS, { id: 'LeaderTransferred' });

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
    eventually: QuorumReport.optional().describe(
      'in a dry run: what follows `after`, once the joining members have caught up and vote',
    ),
    warnings: z.array(z.string()),
    warningCodes: WARNING_CODES,
  })
  .describe('The voters and quorums before and after a change.')
  .register(COMPONENTS, { id: 'ChangeReport' });

export const levelReportSchema = changeReportSchema
  .extend({
    level: z.int().min(1).describe('the level after the change'),
  })
  .describe('The result of finishing an upgrade.')
  .register(COMPONENTS, { id: 'LevelReport' });

export const transferReportSchema = z
  .object({
    dryRun: z.literal(true).describe('nothing was done'),
    leader: replicaId.describe('the current leader'),
    to: replicaId.describe('the replica that would lead'),
    epoch: epoch.describe('the epoch, which stays the same'),
    before: QuorumReport,
    after: QuorumReport.describe('the same as before: a transfer changes no quorum'),
    warnings: z.array(z.string()),
    warningCodes: WARNING_CODES,
  })
  .describe('What a transfer of leadership would do.')
  .register(COMPONENTS, { id: 'TransferReport' });

export const transferResponseSchema = z
  .union([leaderTransferredSchema, transferReportSchema])
  .describe('The new leader or, with `dryRun`, what the transfer would do.')
  .register(COMPONENTS, { id: 'TransferAnswer' });

export const MAX_ID = 65_535;
const MAX_QUORUM = 64;

const id = z.int().min(1).max(MAX_ID).describe('the id of a replica');
const quorum = z.int().min(1).max(MAX_QUORUM);

/** Schema that validates a member's URL without normalizing it. */
function memberUrl(problemOf: (text: string) => string | undefined) {
  return z.string().superRefine((text, context) => {
    const message = problemOf(text);
    if (message !== undefined) context.addIssue({ code: 'custom', message });
  });
}

const address = {
  peerUrl: memberUrl(peerUrlProblem).meta({
    pattern: '^http://',
    description: 'the URL at which peers reach the replica',
  }),
  clientUrl: memberUrl(clientUrlProblem).meta({
    pattern: '^https?://',
    description: 'the URL at which clients reach the replica',
  }),
};

export const addMemberSchema = closedObject({
  id,
  ...address,
  role: z
    .enum(['voter', 'nonVoting'])
    .optional()
    .describe(
      '`voter` (the default): it votes once it has caught up; `nonVoting`: only after you ' +
        'promote it',
    ),
})
  .describe('The member to add.')
  .register(COMPONENTS, { id: 'AddMember' });

export const moveMemberSchema = closedObject(address)
  .describe('The new address of a member.')
  .register(COMPONENTS, { id: 'MoveMember' });

export const replaceMemberSchema = closedObject({ id, ...address })
  .describe(
    'The member that replaces another one. Use the same id if only its data directory is new.',
  )
  .register(COMPONENTS, { id: 'ReplaceMember' });

export const setPrioritySchema = closedObject({
  priority: z.int().min(0).describe('higher is preferred; every member starts with 0'),
})
  .describe('The priority of a member as a leader.')
  .register(COMPONENTS, { id: 'SetPriority' });

export const setReadLeaseSchema = closedObject({
  lengthMs: z
    .int()
    .min(1)
    .optional()
    .describe(`how long writes stall if the member fails; ${DEFAULT_READ_LEASE_MS} by default`),
})
  .describe('The read lease of a member.')
  .register(COMPONENTS, { id: 'SetReadLease' });

export const setQuorumsSchema = closedObject({ phase1: quorum, phase2: quorum })
  .describe(
    'How many voters each phase of Paxos needs. The sum must be greater than the number of voters.',
  )
  .register(COMPONENTS, { id: 'SetQuorums' });

export const transferLeadershipSchema = closedObject({ to: z.int().min(1) })
  .describe('The id of the voter that should lead.')
  .register(COMPONENTS, { id: 'TransferLeadership' });

export const compactSchema = closedObject({
  revision: z.int().min(1).describe('the oldest revision that stays readable'),
  raise: z
    .boolean()
    .optional()
    .describe(
      `if the store is below that revision, it jumps there; at most ${MAX_RAISED_REVISION}`,
    ),
})
  .describe('How much history to discard.')
  .register(COMPONENTS, { id: 'Compact' });

export const compactDoneSchema = z
  .object({
    compacted: revision.describe('no revision below this one can be read any more'),
    revision,
    ...TRACE_FIELD,
  })
  .describe('The result of a compaction.')
  .register(COMPONENTS, { id: 'CompactDone' });
