/** What the client ports call while the data directory cannot be opened. It is never ready. */
import { NO_QUOTAS } from '../kv/quotas/quota.ts';
import type { Notice } from '../notices/notice.ts';
import type { ReplicaId } from '../paxos/ballot.ts';
import type { Access } from './access.ts';
import type { ReplicaApi } from './api.ts';
import { startingStatus } from './status.ts';

const NOT_APPLIED = { type: 'notApplied', reason: 'notReady' } as const;
const nothing = (): undefined => undefined;

interface Absence {
  readonly replicaId: ReplicaId;
  readonly access: Access;
  readonly reason: Notice;
  readonly warning: Notice;
}

export function absentReplica({ access, reason, replicaId, warning }: Absence): ReplicaApi {
  const status = startingStatus(replicaId, undefined, reason, {
    transfers: [],
    warningCodes: [warning],
  });
  return {
    replicaId,
    store: undefined,
    revision: 0,
    leader: nothing,
    status: () => status,
    write: (_operation, _options, done) => done(NOT_APPLIED),
    read: (_options, done) => done({ type: 'refused', reason: 'notReady' }),
    isRemoved: () => false,
    deciders: nothing,
    membership: nothing,
    transferLeadership: (_to, done) => done(NOT_APPLIED),
    changeMembership: (_order, _dryRun, done) => done(NOT_APPLIED),
    backup: (_options, done) => done({ type: 'notDone', reason: 'notReady' }),
    leaderClock: (_deadlineMs, done) => done(undefined),
    logEntries: (_range, done) => done({ type: 'entries', entries: [] }),
    events: () => ({ pull: nothing, close: nothing }),
    awaitLock: () => nothing,
    access: () => access,
    quotas: () => NO_QUOTAS,
    clusterTimeMs: () => 0,
    watch: ({ after }) => ({ upTo: after, pull: nothing, close: nothing }),
  };
}
