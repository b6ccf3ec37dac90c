/**
 * The messages of etcd's v3 API. Each field has the name and the number that etcd's clients use. The
 * TypeScript types, the binary format and the JSON format are all derived from this table.
 */

import type { WideId } from './wide-id.ts';

/** Protobuf enums. A name's index in its list is its numeric value. */
export const ENUMS = {
  EventType: ['PUT', 'DELETE'],
  SortOrder: ['NONE', 'ASCEND', 'DESCEND'],
  SortTarget: ['KEY', 'VERSION', 'CREATE', 'MOD', 'VALUE'],
  CompareResult: ['EQUAL', 'GREATER', 'LESS', 'NOT_EQUAL'],
  CompareTarget: ['VERSION', 'CREATE', 'MOD', 'VALUE', 'LEASE'],
  FilterType: ['NOPUT', 'NODELETE'],
  AlarmAction: ['GET', 'ACTIVATE', 'DEACTIVATE'],
  AlarmType: ['NONE', 'NOSPACE', 'CORRUPT'],
  PermissionType: ['READ', 'WRITE', 'READWRITE'],
  ServingStatus: ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN'],
} as const;

export const EVENT_TYPE = { PUT: 0, DELETE: 1 } as const;
export const FILTER_TYPE = { NOPUT: 0, NODELETE: 1 } as const;

/** A protobuf field: its number, its type, and whether it is repeated or part of a oneof. */
export type Field = readonly [number: number, type: string, rule?: 'repeated' | 'oneof'];

/** Maximum message nesting. Allows 128 nested transactions, each of which takes two levels. */
export const MAX_DEPTH = 300;

const header = [1, 'ResponseHeader'] as const;

export const MESSAGES = {
  /** Shared schema for messages that have no fields, or whose fields the etcd port never reads. */
  Empty: {},
  /** Shared schema for responses that contain only a header. */
  HeaderResponse: { header },
  ResponseHeader: {
    cluster_id: [1, 'uint64'],
    member_id: [2, 'uint64'],
    revision: [3, 'int64'],
    raft_term: [4, 'uint64'],
  },
  KeyValue: {
    key: [1, 'bytes'],
    create_revision: [2, 'int64'],
    mod_revision: [3, 'int64'],
    version: [4, 'int64'],
    value: [5, 'bytes'],
    lease: [6, 'int64'],
  },
  Event: { type: [1, 'EventType'], kv: [2, 'KeyValue'], prev_kv: [3, 'KeyValue'] },

  RangeRequest: {
    key: [1, 'bytes'],
    range_end: [2, 'bytes'],
    limit: [3, 'int64'],
    revision: [4, 'int64'],
    sort_order: [5, 'SortOrder'],
    sort_target: [6, 'SortTarget'],
    serializable: [7, 'bool'],
    keys_only: [8, 'bool'],
    count_only: [9, 'bool'],
    min_mod_revision: [10, 'int64'],
    max_mod_revision: [11, 'int64'],
    min_create_revision: [12, 'int64'],
    max_create_revision: [13, 'int64'],
  },
  RangeResponse: {
    header,
    kvs: [2, 'KeyValue', 'repeated'],
    more: [3, 'bool'],
    count: [4, 'int64'],
  },
  RangeStreamResponse: { range_response: [1, 'RangeResponse'] },
  PutRequest: {
    key: [1, 'bytes'],
    value: [2, 'bytes'],
    lease: [3, 'int64'],
    prev_kv: [4, 'bool'],
    ignore_value: [5, 'bool'],
    ignore_lease: [6, 'bool'],
  },
  PutResponse: { header, prev_kv: [2, 'KeyValue'] },
  DeleteRangeRequest: { key: [1, 'bytes'], range_end: [2, 'bytes'], prev_kv: [3, 'bool'] },
  DeleteRangeResponse: { header, deleted: [2, 'int64'], prev_kvs: [3, 'KeyValue', 'repeated'] },
  RequestOp: {
    request_range: [1, 'RangeRequest', 'oneof'],
    request_put: [2, 'PutRequest', 'oneof'],
    request_delete_range: [3, 'DeleteRangeRequest', 'oneof'],
    request_txn: [4, 'TxnRequest', 'oneof'],
  },
  ResponseOp: {
    response_range: [1, 'RangeResponse', 'oneof'],
    response_put: [2, 'PutResponse', 'oneof'],
    response_delete_range: [3, 'DeleteRangeResponse', 'oneof'],
    response_txn: [4, 'TxnResponse', 'oneof'],
  },
  Compare: {
    result: [1, 'CompareResult'],
    target: [2, 'CompareTarget'],
    key: [3, 'bytes'],
    version: [4, 'int64', 'oneof'],
    create_revision: [5, 'int64', 'oneof'],
    mod_revision: [6, 'int64', 'oneof'],
    value: [7, 'bytes', 'oneof'],
    lease: [8, 'int64', 'oneof'],
    range_end: [64, 'bytes'],
  },
  TxnRequest: {
    compare: [1, 'Compare', 'repeated'],
    success: [2, 'RequestOp', 'repeated'],
    failure: [3, 'RequestOp', 'repeated'],
  },
  TxnResponse: { header, succeeded: [2, 'bool'], responses: [3, 'ResponseOp', 'repeated'] },
  CompactionRequest: { revision: [1, 'int64'], physical: [2, 'bool'] },

  WatchRequest: {
    create_request: [1, 'WatchCreateRequest', 'oneof'],
    cancel_request: [2, 'WatchCancelRequest', 'oneof'],
    progress_request: [3, 'Empty', 'oneof'],
  },
  WatchCreateRequest: {
    key: [1, 'bytes'],
    range_end: [2, 'bytes'],
    start_revision: [3, 'int64'],
    progress_notify: [4, 'bool'],
    filters: [5, 'FilterType', 'repeated'],
    prev_kv: [6, 'bool'],
    watch_id: [7, 'int64'],
    fragment: [8, 'bool'],
  },
  WatchCancelRequest: { watch_id: [1, 'int64'] },
  WatchResponse: {
    header,
    watch_id: [2, 'int64'],
    created: [3, 'bool'],
    canceled: [4, 'bool'],
    compact_revision: [5, 'int64'],
    cancel_reason: [6, 'string'],
    fragment: [7, 'bool'],
    events: [11, 'Event', 'repeated'],
  },

  LeaseGrantRequest: { TTL: [1, 'int64'], ID: [2, 'int64'] },
  LeaseGrantResponse: { header, ID: [2, 'int64'], TTL: [3, 'int64'], error: [4, 'string'] },
  LeaseRevokeRequest: { ID: [1, 'int64'] },
  LeaseKeepAliveRequest: { ID: [1, 'exactId'] },
  LeaseKeepAliveResponse: { header, ID: [2, 'exactId'], TTL: [3, 'int64'] },
  LeaseTimeToLiveRequest: { ID: [1, 'exactId'], keys: [2, 'bool'] },
  LeaseTimeToLiveResponse: {
    header,
    ID: [2, 'exactId'],
    TTL: [3, 'int64'],
    grantedTTL: [4, 'int64'],
    keys: [5, 'bytes', 'repeated'],
  },
  LeaseStatus: { ID: [1, 'int64'] },
  LeaseLeasesResponse: { header, leases: [2, 'LeaseStatus', 'repeated'] },

  Member: {
    ID: [1, 'uint64'],
    name: [2, 'string'],
    peerURLs: [3, 'string', 'repeated'],
    clientURLs: [4, 'string', 'repeated'],
    isLearner: [5, 'bool'],
  },
  MemberListRequest: { linearizable: [1, 'bool'] },
  MemberListResponse: { header, members: [2, 'Member', 'repeated'] },

  AlarmRequest: { action: [1, 'AlarmAction'], memberID: [2, 'uint64'], alarm: [3, 'AlarmType'] },
  AlarmMember: { memberID: [1, 'uint64'], alarm: [2, 'AlarmType'] },
  AlarmResponse: { header, alarms: [2, 'AlarmMember', 'repeated'] },
  StatusResponse: {
    header,
    version: [2, 'string'],
    dbSize: [3, 'int64'],
    leader: [4, 'uint64'],
    raftIndex: [5, 'uint64'],
    raftTerm: [6, 'uint64'],
    raftAppliedIndex: [7, 'uint64'],
    errors: [8, 'string', 'repeated'],
    dbSizeInUse: [9, 'int64'],
    isLearner: [10, 'bool'],
  },
  HashKVRequest: { revision: [1, 'int64'] },
  HashKVResponse: {
    header,
    hash: [2, 'uint32'],
    compact_revision: [3, 'int64'],
    hash_revision: [4, 'int64'],
  },
  SnapshotResponse: { header, remaining_bytes: [2, 'uint64'], blob: [3, 'bytes'] },
  MoveLeaderRequest: { targetID: [1, 'uint64'] },

  AuthStatusResponse: { header, enabled: [2, 'bool'], authRevision: [3, 'uint64'] },
  AuthenticateRequest: { name: [1, 'string'], password: [2, 'string'] },
  AuthenticateResponse: { header, token: [2, 'string'] },
  NameRequest: { name: [1, 'string'] },
  RoleRequest: { role: [1, 'string'] },
  UserAddOptions: { no_password: [1, 'bool'] },
  UserAddRequest: {
    name: [1, 'string'],
    password: [2, 'string'],
    options: [3, 'UserAddOptions'],
    hashedPassword: [4, 'string'],
  },
  UserPasswordRequest: {
    name: [1, 'string'],
    password: [2, 'string'],
    hashedPassword: [3, 'string'],
  },
  UserGrantRoleRequest: { user: [1, 'string'], role: [2, 'string'] },
  UserRevokeRoleRequest: { name: [1, 'string'], role: [2, 'string'] },
  UsersResponse: { header, users: [2, 'string', 'repeated'] },
  RolesResponse: { header, roles: [2, 'string', 'repeated'] },
  Permission: { permType: [1, 'PermissionType'], key: [2, 'bytes'], range_end: [3, 'bytes'] },
  RoleGetResponse: { header, perm: [2, 'Permission', 'repeated'] },
  RoleGrantPermissionRequest: { name: [1, 'string'], perm: [2, 'Permission'] },
  RoleRevokePermissionRequest: { role: [1, 'string'], key: [2, 'bytes'], range_end: [3, 'bytes'] },

  LockRequest: { name: [1, 'bytes'], lease: [2, 'int64'] },
  LockResponse: { header, key: [2, 'bytes'] },
  UnlockRequest: { key: [1, 'bytes'] },

  LeaderKey: { name: [1, 'bytes'], key: [2, 'bytes'], rev: [3, 'int64'], lease: [4, 'int64'] },
  CampaignRequest: { name: [1, 'bytes'], lease: [2, 'int64'], value: [3, 'bytes'] },
  CampaignResponse: { header, leader: [2, 'LeaderKey'] },
  ProclaimRequest: { leader: [1, 'LeaderKey'], value: [2, 'bytes'] },
  LeaderRequest: { name: [1, 'bytes'] },
  LeaderResponse: { header, kv: [2, 'KeyValue'] },
  ResignRequest: { leader: [1, 'LeaderKey'] },

  HealthCheckRequest: { service: [1, 'string'] },
  HealthCheckResponse: { status: [1, 'ServingStatus'] },
} as const satisfies Record<string, Record<string, Field>>;

type Messages = typeof MESSAGES;

export type MessageName = keyof Messages;

/**
 * A decoded message. An omitted field is 0, false or empty; an omitted message or oneof field is
 * `null`. An integer beyond 2^53 is rounded, so it fails `Number.isSafeInteger`, except that an
 * `exactId` becomes a `WideId`. An enum is a number, possibly one without a name. Bytes are views
 * into the request: copy any that you keep for long.
 */
export type Incoming<Name extends MessageName> = {
  readonly [Key in keyof Messages[Name]]: IncomingField<Messages[Name][Key]>;
};

/** An outgoing message. Fields that are absent, 0, false or empty are not encoded. */
export type Outgoing<Name extends MessageName> = {
  readonly [Key in keyof Messages[Name]]?: OutgoingField<Messages[Name][Key]> | undefined;
};

type IncomingField<Of> = Of extends readonly [number, infer Type, 'repeated']
  ? readonly IncomingValue<Type>[]
  : Of extends readonly [number, infer Type, 'oneof']
    ? IncomingValue<Type> | null
    : Of extends readonly [number, infer Type]
      ? IncomingValue<Type> | (Type extends MessageName ? null : never)
      : never;

type OutgoingField<Of> = Of extends readonly [number, infer Type, 'repeated']
  ? readonly OutgoingValue<Type>[]
  : Of extends readonly [number, infer Type, ...unknown[]]
    ? OutgoingValue<Type>
    : never;

type IncomingValue<Type> = Type extends MessageName ? Incoming<Type> : Scalar<Type>;
type OutgoingValue<Type> = Type extends MessageName ? Outgoing<Type> : Scalar<Type>;

type Scalar<Type> = Type extends 'bytes'
  ? Uint8Array
  : Type extends 'string'
    ? string
    : Type extends 'bool'
      ? boolean
      : Type extends 'exactId'
        ? number | WideId
        : number;
