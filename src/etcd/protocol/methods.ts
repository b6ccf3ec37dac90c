/** The methods of etcd's v3 API, with their paths in gRPC and in JSON. */
import type { MessageName, Incoming, Outgoing } from './messages.ts';

export interface Method {
  /** The service name including its package, as in the path of a gRPC call. */
  readonly service: string;
  readonly request: MessageName;
  readonly response: MessageName;
  /** The method's paths in the JSON gateway, without the `/v3` prefix. */
  readonly paths: readonly string[];
  /** Which sides may send more than one message. */
  readonly streams?: 'both' | 'responses';
}

const KV = 'etcdserverpb.KV';
const LEASE = 'etcdserverpb.Lease';
const CLUSTER = 'etcdserverpb.Cluster';
const MAINTENANCE = 'etcdserverpb.Maintenance';
const AUTH = 'etcdserverpb.Auth';
const LOCK = 'v3lockpb.Lock';
const ELECTION = 'v3electionpb.Election';
const HEALTH = 'grpc.health.v1.Health';

function unary<Request extends MessageName, Response extends MessageName>(
  service: string,
  [request, response]: readonly [Request, Response],
  ...paths: string[]
) {
  return { service, request, response, paths };
}

/** Declares a method that is always rejected, and so needs no message schemas. */
function refused(service: string, path: string) {
  return unary(service, ['Empty', 'Empty'], path);
}

/** All methods by gRPC name. The health service's `Watch` is listed as `HealthWatch`. */
export const METHODS = {
  Range: unary(KV, ['RangeRequest', 'RangeResponse'], '/kv/range'),
  RangeStream: {
    ...unary(KV, ['RangeRequest', 'RangeStreamResponse'], '/kv/rangestream'),
    streams: 'responses',
  },
  Put: unary(KV, ['PutRequest', 'PutResponse'], '/kv/put'),
  DeleteRange: unary(KV, ['DeleteRangeRequest', 'DeleteRangeResponse'], '/kv/deleterange'),
  Txn: unary(KV, ['TxnRequest', 'TxnResponse'], '/kv/txn'),
  Compact: unary(KV, ['CompactionRequest', 'HeaderResponse'], '/kv/compaction'),

  Watch: {
    ...unary('etcdserverpb.Watch', ['WatchRequest', 'WatchResponse'], '/watch'),
    streams: 'both',
  },

  LeaseGrant: unary(LEASE, ['LeaseGrantRequest', 'LeaseGrantResponse'], '/lease/grant'),
  LeaseRevoke: unary(
    LEASE,
    ['LeaseRevokeRequest', 'HeaderResponse'],
    '/lease/revoke',
    '/kv/lease/revoke',
  ),
  LeaseKeepAlive: {
    ...unary(LEASE, ['LeaseKeepAliveRequest', 'LeaseKeepAliveResponse'], '/lease/keepalive'),
    streams: 'both',
  },
  LeaseTimeToLive: unary(
    LEASE,
    ['LeaseTimeToLiveRequest', 'LeaseTimeToLiveResponse'],
    '/lease/timetolive',
    '/kv/lease/timetolive',
  ),
  LeaseLeases: unary(LEASE, ['Empty', 'LeaseLeasesResponse'], '/lease/leases', '/kv/lease/leases'),

  MemberList: unary(CLUSTER, ['MemberListRequest', 'MemberListResponse'], '/cluster/member/list'),
  MemberAdd: refused(CLUSTER, '/cluster/member/add'),
  MemberRemove: refused(CLUSTER, '/cluster/member/remove'),
  MemberUpdate: refused(CLUSTER, '/cluster/member/update'),
  MemberPromote: refused(CLUSTER, '/cluster/member/promote'),

  Alarm: unary(MAINTENANCE, ['AlarmRequest', 'AlarmResponse'], '/maintenance/alarm'),
  Status: unary(MAINTENANCE, ['Empty', 'StatusResponse'], '/maintenance/status'),
  Defragment: unary(MAINTENANCE, ['Empty', 'HeaderResponse'], '/maintenance/defragment'),
  HashKV: unary(MAINTENANCE, ['HashKVRequest', 'HashKVResponse'], '/maintenance/hashkv'),
  MoveLeader: unary(
    MAINTENANCE,
    ['MoveLeaderRequest', 'HeaderResponse'],
    '/maintenance/transfer-leadership',
  ),
  Hash: refused(MAINTENANCE, '/maintenance/hash'),
  Snapshot: {
    ...unary(MAINTENANCE, ['Empty', 'SnapshotResponse'], '/maintenance/snapshot'),
    streams: 'responses',
  },
  Downgrade: refused(MAINTENANCE, '/maintenance/downgrade'),

  AuthStatus: unary(AUTH, ['Empty', 'AuthStatusResponse'], '/auth/status'),
  Authenticate: unary(AUTH, ['AuthenticateRequest', 'AuthenticateResponse'], '/auth/authenticate'),
  AuthEnable: unary(AUTH, ['Empty', 'HeaderResponse'], '/auth/enable'),
  AuthDisable: unary(AUTH, ['Empty', 'HeaderResponse'], '/auth/disable'),
  UserAdd: unary(AUTH, ['UserAddRequest', 'HeaderResponse'], '/auth/user/add'),
  UserGet: unary(AUTH, ['NameRequest', 'RolesResponse'], '/auth/user/get'),
  UserList: unary(AUTH, ['Empty', 'UsersResponse'], '/auth/user/list'),
  UserDelete: unary(AUTH, ['NameRequest', 'HeaderResponse'], '/auth/user/delete'),
  UserChangePassword: unary(AUTH, ['UserPasswordRequest', 'HeaderResponse'], '/auth/user/changepw'),
  UserGrantRole: unary(AUTH, ['UserGrantRoleRequest', 'HeaderResponse'], '/auth/user/grant'),
  UserRevokeRole: unary(AUTH, ['UserRevokeRoleRequest', 'HeaderResponse'], '/auth/user/revoke'),
  RoleAdd: unary(AUTH, ['NameRequest', 'HeaderResponse'], '/auth/role/add'),
  RoleGet: unary(AUTH, ['RoleRequest', 'RoleGetResponse'], '/auth/role/get'),
  RoleList: unary(AUTH, ['Empty', 'RolesResponse'], '/auth/role/list'),
  RoleDelete: unary(AUTH, ['RoleRequest', 'HeaderResponse'], '/auth/role/delete'),
  RoleGrantPermission: unary(
    AUTH,
    ['RoleGrantPermissionRequest', 'HeaderResponse'],
    '/auth/role/grant',
  ),
  RoleRevokePermission: unary(
    AUTH,
    ['RoleRevokePermissionRequest', 'HeaderResponse'],
    '/auth/role/revoke',
  ),

  Lock: unary(LOCK, ['LockRequest', 'LockResponse'], '/lock/lock'),
  Unlock: unary(LOCK, ['UnlockRequest', 'HeaderResponse'], '/lock/unlock'),

  Campaign: unary(ELECTION, ['CampaignRequest', 'CampaignResponse'], '/election/campaign'),
  Proclaim: unary(ELECTION, ['ProclaimRequest', 'HeaderResponse'], '/election/proclaim'),
  Leader: unary(ELECTION, ['LeaderRequest', 'LeaderResponse'], '/election/leader'),
  Observe: {
    ...unary(ELECTION, ['LeaderRequest', 'LeaderResponse'], '/election/observe'),
    streams: 'responses',
  },
  Resign: unary(ELECTION, ['ResignRequest', 'HeaderResponse'], '/election/resign'),

  Check: unary(HEALTH, ['HealthCheckRequest', 'HealthCheckResponse']),
  HealthWatch: {
    ...unary(HEALTH, ['HealthCheckRequest', 'HealthCheckResponse']),
    streams: 'responses',
  },
} as const satisfies Record<string, Method>;

export type MethodName = keyof typeof METHODS;
export type RequestOf<Name extends MethodName> = Incoming<(typeof METHODS)[Name]['request']>;
export type ResponseOf<Name extends MethodName> = Outgoing<(typeof METHODS)[Name]['response']>;

export const METHOD_NAMES = Object.keys(METHODS).filter(
  (name): name is MethodName => name in METHODS,
);

/** A method's gRPC path, such as `/etcdserverpb.KV/Range`. */
export function grpcPathOf(name: MethodName): string {
  return `/${METHODS[name].service}/${name === 'HealthWatch' ? 'Watch' : name}`;
}
