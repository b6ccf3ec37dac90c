/**
 * The lowest cluster level at which an operation may enter the log. Older replicas could not decode
 * it, so it is refused below. An operation that is missing here does not compile.
 */
import { hasExtras } from '../kv/access/token-extras.ts';
import { MAX_TTL_MS } from '../kv/lifetime.ts';
import type { Operation } from '../kv/operation.ts';
import { isEtcdTransaction } from '../kv/etcd-operations.ts';
import type { Level } from '../paxos/cluster-level.ts';
import * as gates from './gates.ts';

type Operations = { [One in Operation as One['type']]: One };

const ALWAYS: Level = 1;

const LEVELS: {
  readonly [Type in keyof Operations]: Level | ((operation: Operations[Type]) => Level);
} = {
  put: ALWAYS,
  delete: ALWAYS,
  deleteRange: ALWAYS,
  increment: ALWAYS,
  transaction: (one) => (isEtcdTransaction(one) ? gates.ETCD_OPERATIONS : ALWAYS),
  compact: ({ raises }) => (raises ? gates.RAISED_REVISIONS : gates.ETCD_OPERATIONS),
  firstRevision: gates.ETCD_OPERATIONS,
  recordBackup: (one) => (one.destination ? gates.BACKUP_DESTINATIONS : gates.BACKUP_RECORD),
  quotaSet: ({ keeps }) => (keeps === undefined ? gates.TEAMS : gates.TEAM_ISOLATION),
  quotaDelete: gates.TEAMS,
  leaseGrant: ({ lease, ttlMs }) =>
    lease === undefined && ttlMs <= MAX_TTL_MS ? ALWAYS : gates.ETCD_OPERATIONS,
  leaseRenew: ALWAYS,
  leaseRevoke: ALWAYS,
  lockAcquire: ({ ticket }) => (ticket ? gates.LOCK_TICKETS : ALWAYS),
  lockLeave: ({ position }) => (position === undefined ? ALWAYS : gates.LAZY_QUEUES),
  lockRenew: ALWAYS,
  lockRelease: ALWAYS,
  expire: ALWAYS,
  accessBegin: gates.ACCESS_CONTROL,
  accessSwitch: gates.ACCESS_CONTROL,
  tokenCreate: (one) => levelOfRights(one) ?? levelOfExpiry(one.ttlMs),
  tokenChange: (one) => levelOfRights(one) ?? gates.ACCESS_CONTROL,
  tokenRenew: ({ overlapMs, ttlMs }) => levelOfExpiry(ttlMs ?? overlapMs),
  tokenDelete: gates.ACCESS_CONTROL,
  usersChange: ({ change }) =>
    change.type === 'userRates' ? gates.TEAM_ISOLATION : gates.USERS_AND_ROLES,
};

export function levelNeededBy(operation: Operation): Level {
  return lookUp(operation.type, operation);
}

function lookUp<Type extends keyof Operations>(type: Type, operation: Operations[Type]): Level {
  const level = LEVELS[type];
  return typeof level === 'function' ? level(operation) : level;
}

function levelOfRights(token: Operations['tokenCreate' | 'tokenChange']): Level | undefined {
  const isOfTeams = hasExtras(token) || token.rules.some((rule) => 'ownLeases' in rule);
  return isOfTeams ? gates.TEAM_ISOLATION : undefined;
}

function levelOfExpiry(durationMs: number | undefined): Level {
  return durationMs === undefined ? gates.ACCESS_CONTROL : gates.TEAMS;
}
