/** `client.cluster`: the members, the leader, the quorums and upgrades. */
import { argument, fields, FINITE, oneOf, options, TEXT, WHOLE } from '../arguments.ts';
import type { NoteOptions } from '../authorship.ts';
import type { Notice } from '../notice.ts';
import { CALL, FLAG } from '../options.ts';
import type { CallOptions, Request } from '../requests.ts';
import { type Ballot, change, get, jsonBody, type Method, returning, route } from './call.ts';
import type { RequestFigures, Traffic } from './maintenance.ts';

export interface BackupAge {
  readonly time: string;
  readonly ageMs: number;
  readonly everyMs: number;
  readonly overdue: boolean;
}

/** How many voters each phase of Paxos needs. */
export interface Quorums {
  readonly phase1: number;
  readonly phase2: number;
}

export interface MemberAddress {
  readonly peerUrl: string;
  readonly clientUrl: string;
}

export interface NewMember extends MemberAddress {
  readonly id: number;
  /** A `voter` (the default) votes once caught up. A `nonVoting` member must be promoted first. */
  readonly role?: 'voter' | 'nonVoting' | undefined;
}

export interface Member extends MemberAddress {
  readonly id: number;
  readonly role: 'voter' | 'nonVoting' | 'joining' | 'suspect';
  readonly ballot: Ballot;
  readonly chosenUpTo: number;
  readonly appliedUpTo: number;
  /** Slots up to this one have been trimmed from the member's log. */
  readonly floor: number;
  /** How many chosen slots the member has not applied yet. */
  readonly lag: number;
  readonly stateHash: string | null;
  readonly disk: 'ok' | 'low' | 'full';
  /** Whether the member has enough memory for more keys. */
  readonly memory: 'ok' | 'low' | 'full';
  readonly version: string;
  readonly reachable: boolean;
  /** The length of the member's read lease, or 0 if that is off. */
  readonly readLeaseMs?: number;
  readonly holdsReadLease?: boolean;
  /** The healthy voter with the highest priority leads. */
  readonly priority?: number;
}

/** A snapshot that is being sent or received. */
export interface Transfer {
  readonly direction: 'to' | 'from';
  readonly peer: number;
  readonly slot: number;
  readonly records: number;
  readonly bytes: number;
  /** The snapshot's estimated total size. */
  readonly expectedBytes?: number;
}

export interface ClusterStatus {
  readonly clusterId: string | null;
  readonly epoch: number;
  /** The cluster's feature level. */
  readonly level: number;
  readonly quorums: Quorums | null;
  readonly leader: number | null;
  readonly leaderUrl: string | null;
  /** The id of the responding replica, which the fields below describe. */
  readonly replica: number;
  /** The URL of the replica's etcd port, if enabled. */
  readonly etcdUrl?: string;
  /** The last successful backup, if any. `everyMs` is the backup interval, or 0 if unscheduled. */
  readonly backup?: BackupAge;
  /** The same for each scheduled destination. Without a backup, the time is of its first attempt. */
  readonly backupDestinations?: readonly (BackupAge & {
    readonly name: string;
    readonly hasBackup: boolean;
  })[];
  readonly role: 'leader' | 'follower' | 'candidate' | 'starting';
  readonly ballot: Ballot;
  readonly ready: boolean;
  /** Why the replica is not ready. */
  readonly reasons: readonly string[];
  readonly reasonCodes?: readonly Notice[];
  readonly warnings: readonly string[];
  readonly warningCodes?: readonly Notice[];
  readonly chosenUpTo: number;
  readonly appliedUpTo: number;
  readonly revision: number;
  readonly floor: number;
  readonly transfers: readonly Transfer[];
  readonly members: readonly Member[];
}

export interface PastEvent {
  /** The event type: any from `/v1/events`, or started, joined, left, unreachable, reachable. */
  readonly event: string;
  /** When the event happened, by the replica's wall clock, in ISO 8601. */
  readonly at: string;
  /** The new leader, the sender of a snapshot, or the member that the event is about. */
  readonly member?: number;
  readonly ballot?: Ballot;
  readonly epoch?: number;
  /** The new state, for disk, memory and snapshot events. */
  readonly state?: string;
  readonly reason?: string;
  readonly reasonCode?: Notice;
}

export interface LoadCounts {
  readonly requests: number;
  /** Errors, except for "not found", a failed condition and a held lock. */
  readonly refusals: number;
  /** Bytes of request bodies that the cluster received. */
  readonly receivedBytes: number;
  /** Bytes of response bodies and streams that the cluster sent. */
  readonly sentBytes: number;
}

export interface CallerLoad {
  /** A token's name, `user:NAME`, `(anonymous)`, or `(others)` for all but the heaviest 50. */
  readonly name: string;
  readonly watches: number;
  /** Over about the last ten seconds. */
  readonly perSecond: LoadCounts;
  /** Since each replica started, or since the caller was last idle there for an hour. */
  readonly total: LoadCounts;
}

export interface ClusterLoad {
  /** The most requests per second first. */
  readonly callers: readonly CallerLoad[];
  /** The replicas whose load is not included. */
  readonly missing: readonly { readonly id: number; readonly reason: 'noAnswer' | 'oldVersion' }[];
}

/** A replica's own statistics. A value is `null` if the replica does not know it yet. */
export interface ReplicaReport {
  readonly keys: number | null;
  readonly dataBytes: number | null;
  readonly historyBytes: number | null;
  readonly logBytes: number | null;
  readonly diskFreeBytes: number | null;
  /** Count and latency of the replica's log writes in the last 15 minutes. */
  readonly syncs: RequestFigures;
  /** The most recent events since the replica started, oldest first. */
  readonly events: readonly PastEvent[];
  readonly uptimeMs: number;
  readonly traffic: Traffic;
  /** Why the replica is not ready; absent if it is. */
  readonly reasons?: readonly string[];
  readonly reasonCodes?: readonly Notice[];
  /** Present while the replica lags too far behind to be ready. */
  readonly catchingUp?: boolean;
  /** The snapshots that the replica is sending or receiving, if any. */
  readonly transfers?: readonly Transfer[];
}

export interface MemberReport {
  readonly id: number;
  readonly report: ReplicaReport | null;
  /** Why the replica's report is missing. */
  readonly missing?: 'noAnswer' | 'oldVersion';
}

export interface QuorumReport {
  readonly voters: readonly number[];
  readonly nonVoting: readonly number[];
  readonly quorums: Quorums;
  readonly reachable: readonly number[];
  /** How many voters can fail without stopping the cluster. */
  readonly tolerates: number;
}

export interface ChangeReport {
  readonly dryRun: boolean;
  readonly epoch: number;
  readonly before: QuorumReport;
  readonly after: QuorumReport;
  /** In a dry run: what follows `after`, once the joining members have caught up and vote. */
  readonly eventually?: QuorumReport;
  readonly warnings: readonly string[];
  readonly warningCodes?: readonly Notice[];
}

/** The result of a leadership transfer. A dry run returns the current leader and a preview. */
export type LeaderMoved =
  | {
      readonly leader: number;
      readonly warnings?: readonly string[];
      readonly warningCodes?: readonly Notice[];
    }
  | (ChangeReport & { readonly leader: number; readonly to: number });

export interface StatusOptions extends CallOptions {
  /** Asks a quorum first, so that the members reflect every finished change. */
  readonly linearizable?: boolean | undefined;
}

export interface ChangeOptions extends CallOptions, NoteOptions {
  /** Reports what would happen without changing anything. */
  readonly dryRun?: boolean | undefined;
}

export interface ReadLeaseOptions extends ChangeOptions {
  /** The length of the lease, and so of the stall of writes if its holder fails. Defaults to 1 s. */
  readonly lengthMs?: number | undefined;
}

export type ClusterMethods = {
  /**
   * Returns the cluster and its members, as the responding replica sees them.
   *
   * @example
   * const { members } = await store.cluster.status();
   * for (const { id, lag, role } of members) console.log(id, role, lag);
   */
  readonly status: Method<typeof CLUSTER.status>;
  /**
   * Returns the statistics, traffic and recent events of every replica.
   *
   * @example
   * const { replicas } = await store.cluster.reports();
   * for (const { id, report } of replicas) console.log(id, report?.diskFreeBytes);
   */
  readonly reports: Method<typeof CLUSTER.reports>;
  /**
   * Returns the load by token or user, summed over both ports of all replicas.
   *
   * @example
   * const { callers } = await store.cluster.load();
   * for (const { name, perSecond } of callers) console.log(name, perSecond.requests);
   */
  readonly load: Method<typeof CLUSTER.load>;
  /**
   * Adds a replica, which must already be running unless this is a dry run.
   *
   * @example
   * const member = { id: 4, peerUrl: 'http://127.0.0.1:7631', clientUrl: 'http://127.0.0.1:7630' };
   * const { warnings } = await store.cluster.memberAdd(member, { dryRun: true });
   */
  readonly memberAdd: Method<typeof CLUSTER.memberAdd>;
  /**
   * Gives a member a new address.
   *
   * @example
   * const address = { peerUrl: 'http://127.0.0.1:7631', clientUrl: 'http://127.0.0.1:7630' };
   * const { warnings } = await store.cluster.memberUpdate(2, address, { dryRun: true });
   */
  readonly memberUpdate: Method<typeof CLUSTER.memberUpdate>;
  /**
   * @example
   * const { after } = await store.cluster.memberRemove(2, { dryRun: true });
   * console.log(`${after.tolerates} voters could still fail`);
   */
  readonly memberRemove: Method<typeof CLUSTER.memberRemove>;
  /**
   * Makes a non-voting member a voter. It must have caught up.
   *
   * @example
   * // Replica 2 was added with the role 'nonVoting'.
   * const { after } = await store.cluster.memberPromote(2, { dryRun: true });
   * console.log(after.voters.includes(2)); // true
   */
  readonly memberPromote: Method<typeof CLUSTER.memberPromote>;
  /**
   * Replaces a member. The new one may reuse the id, and becomes a voter once it has caught up.
   *
   * @example
   * const member = { id: 4, peerUrl: 'http://127.0.0.1:7631', clientUrl: 'http://127.0.0.1:7630' };
   * const { warnings } = await store.cluster.memberReplace(2, member, { dryRun: true });
   */
  readonly memberReplace: Method<typeof CLUSTER.memberReplace>;
  /**
   * Lets a member serve `lease` reads without a round trip. Every write then waits for it.
   *
   * @example
   * await store.cluster.setReadLease(1, { lengthMs: 2_000 });
   */
  readonly setReadLease: Method<typeof CLUSTER.setReadLease>;
  /**
   * @example
   * await store.cluster.removeReadLease(1);
   */
  readonly removeReadLease: Method<typeof CLUSTER.removeReadLease>;
  /**
   * Sets a member's priority, 0 by default. The healthy voter with the highest priority leads.
   *
   * @example
   * await store.cluster.setPriority(1, 10);
   */
  readonly setPriority: Method<typeof CLUSTER.setPriority>;
  /**
   * Hands the leadership to a voter, and resolves once it leads.
   *
   * @example
   * const { leader } = await store.cluster.moveLeader(1);
   * console.log(leader); // 1
   */
  readonly moveLeader: Method<typeof CLUSTER.moveLeader>;
  /**
   * Sets the sizes of the quorums. Their sum must exceed the number of voters.
   *
   * @example
   * const { members } = await store.cluster.status();
   * const majority = Math.floor(members.filter(({ role }) => role === 'voter').length / 2) + 1;
   * await store.cluster.setQuorums({ phase1: majority, phase2: majority });
   */
  readonly setQuorums: Method<typeof CLUSTER.setQuorums>;
  /**
   * Raises the cluster level. After that, downgrading requires restoring a backup.
   *
   * @example
   * const { level } = await store.cluster.finishUpgrade();
   */
  readonly finishUpgrade: Method<typeof CLUSTER.finishUpgrade>;
};

const MEMBERS = '/v1/cluster/members';
const ID = argument('the id', WHOLE);
const ADDRESS = { peerUrl: TEXT, clientUrl: TEXT };
const CHANGE = options({ dryRun: FLAG, note: TEXT, ...CALL });

export const CLUSTER = {
  status: route([options({ linearizable: FLAG, ...CALL })], (options?: StatusOptions) =>
    returning<ClusterStatus>(
      'members',
      get('/v1/cluster', options, { linearizable: options?.linearizable }),
    ),
  ),
  reports: route([options(CALL)], (options?: CallOptions) =>
    returning<{ readonly replicas: readonly MemberReport[] }>(
      'replicas',
      get('/v1/cluster/reports', options),
    ),
  ),
  load: route([options(CALL)], (options?: CallOptions) =>
    returning<ClusterLoad>('callers', get('/v1/cluster/load', options)),
  ),
  memberAdd: route(
    [fields({ id: WHOLE, ...ADDRESS }, { role: oneOf('voter', 'nonVoting') }), CHANGE],
    (member: NewMember, options?: ChangeOptions) =>
      report(change('POST', MEMBERS, options), options, member),
  ),
  memberUpdate: route(
    [ID, fields(ADDRESS), CHANGE],
    (id: number, address: MemberAddress, options?: ChangeOptions) =>
      report(change('PUT', `${MEMBERS}/${id}`, options), options, address),
  ),
  memberRemove: route([ID, CHANGE], (id: number, options?: ChangeOptions) =>
    report(change('DELETE', `${MEMBERS}/${id}`, options), options),
  ),
  memberPromote: route([ID, CHANGE], (id: number, options?: ChangeOptions) =>
    report(change('POST', `${MEMBERS}/${id}/promote`, options), options),
  ),
  memberReplace: route(
    [ID, fields({ id: WHOLE, ...ADDRESS }), CHANGE],
    (id: number, successor: Omit<NewMember, 'role'>, options?: ChangeOptions) =>
      report(change('POST', `${MEMBERS}/${id}/replace`, options), options, successor),
  ),
  setReadLease: route(
    [ID, options({ lengthMs: FINITE, dryRun: FLAG, note: TEXT, ...CALL })],
    (id: number, options?: ReadLeaseOptions) =>
      report(change('PUT', `${MEMBERS}/${id}/read-lease`, options), options, {
        lengthMs: options?.lengthMs && Math.ceil(options.lengthMs),
      }),
  ),
  removeReadLease: route([ID, CHANGE], (id: number, options?: ChangeOptions) =>
    report(change('DELETE', `${MEMBERS}/${id}/read-lease`, options), options),
  ),
  setPriority: route(
    [ID, argument('the priority', WHOLE), CHANGE],
    (id: number, priority: number, options?: ChangeOptions) =>
      report(change('PUT', `${MEMBERS}/${id}/priority`, options), options, { priority }),
  ),
  moveLeader: route([ID, CHANGE], (to: number, options?: ChangeOptions) =>
    returning<LeaderMoved>(
      'leader',
      planned(change('POST', '/v1/cluster/leader', options), options, { to }),
    ),
  ),
  setQuorums: route(
    [fields({ phase1: WHOLE, phase2: WHOLE }), CHANGE],
    (quorums: Quorums, options?: ChangeOptions) =>
      report(change('PUT', '/v1/cluster/quorums', options), options, quorums),
  ),
  finishUpgrade: route([CHANGE], (options?: ChangeOptions) =>
    returning<ChangeReport & { readonly level: number }>(
      'level',
      planned(change('POST', '/v1/cluster/level', options), options),
    ),
  ),
};

function report(request: Request, options?: ChangeOptions, body?: object) {
  return returning<ChangeReport>('after', planned(request, options, body));
}

/** A dry run changes nothing, so it is retried like a read, and its outcome is never unknown. */
function planned(request: Request, { dryRun, note }: ChangeOptions = {}, body?: object): Request {
  const isRetryable = String(dryRun) === 'true';
  const retries = { isRetryable, isRead: isRetryable, isPatient: !isRetryable };
  return { ...request, ...retries, query: { dryRun, note }, ...(body && jsonBody(body)) };
}
