/** The checks that a call must pass before its request is read, and before its handler sees it. */
import type { IncomingHttpHeaders } from 'node:http';
import { naming, type Right, WRITE_KEYS } from '../../api/access/rights.ts';
import { anyRules, Caller, hasKeys, type Origin } from '../../api/caller.ts';
import { traceOf, traceParentIn } from '../../monitoring/tracing/request-trace.ts';
import {
  mayReadAccess,
  mayReadCluster,
  mayReadLeases,
  mayUseLeases,
  mayWriteAccess,
  mayWriteCluster,
} from '../../kv/access/rules.ts';
import { Call, type CallHead, type Wire } from '../call.ts';
import { denied, type Failure, FAILURES, notDone, ofServer } from '../failures.ts';
import { Connection } from '../http2/connection.ts';
import type { PortContext } from '../port-context.ts';
import { grpcPathOf, METHOD_NAMES, type MethodName, METHODS } from '../protocol/methods.ts';
import type { Message } from './routes.ts';

/** Methods that clients call before they authenticate. Patroni lists the members first. */
const PUBLIC: ReadonlySet<MethodName> = new Set([
  'Check',
  'HealthWatch',
  'AuthStatus',
  'Authenticate',
  'MemberList',
]);

/** Passes a token that may only read, so that the handler's refusal can name the key. */
const hasKeysToWrite = naming(
  (rules) => hasKeys(rules),
  () => WRITE_KEYS,
);

/**
 * The minimum right that each method requires. The handler checks the rest. `Watch` is absent
 * because clients expect individual watches to be refused, not the stream.
 */
const NEEDS: Readonly<Partial<Record<MethodName, Right>>> = {
  Range: hasKeys,
  RangeStream: hasKeys,
  Put: hasKeysToWrite,
  DeleteRange: hasKeysToWrite,
  Txn: hasKeys,
  Compact: mayWriteCluster,
  LeaseGrant: mayUseLeases,
  LeaseRevoke: mayUseLeases,
  LeaseKeepAlive: mayUseLeases,
  LeaseTimeToLive: mayReadLeases,
  LeaseLeases: mayReadLeases,
  Defragment: mayWriteCluster,
  HashKV: mayReadCluster,
  MoveLeader: mayWriteCluster,
  Snapshot: mayWriteCluster,
  AuthEnable: mayWriteAccess,
  AuthDisable: mayWriteAccess,
  UserAdd: mayWriteAccess,
  UserDelete: mayWriteAccess,
  UserChangePassword: mayWriteAccess,
  UserGrantRole: mayWriteAccess,
  UserRevokeRole: mayWriteAccess,
  RoleAdd: mayWriteAccess,
  RoleDelete: mayWriteAccess,
  RoleGrantPermission: mayWriteAccess,
  RoleRevokePermission: mayWriteAccess,
  UserList: mayReadAccess,
  RoleList: mayReadAccess,
  Lock: hasKeysToWrite,
  Unlock: hasKeysToWrite,
  Campaign: hasKeysToWrite,
  Proclaim: hasKeysToWrite,
  Leader: hasKeys,
  Observe: hasKeys,
  Resign: hasKeysToWrite,
};

/** Methods whose response header must carry a valid store revision, because clients use it. */
const ON_STORE: ReadonlySet<MethodName> = new Set(
  METHOD_NAMES.filter(
    (name) =>
      name === 'HashKV' || /\.(?:KV|Watch|Lease|Lock|Election)$/.test(METHODS[name].service),
  ),
);

const UNIT_MS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};
const BAD_TIMEOUT = ofServer(
  'invalidArgument',
  'grpc-timeout must be up to 8 digits and a unit, such as 5S',
);

/** Parses a call's gRPC metadata. JSON clients send it under the names of etcd's gateway. */
export function headOf(
  { api }: PortContext,
  method: MethodName,
  { headers, socket }: { readonly headers: IncomingHttpHeaders; readonly socket: Origin['socket'] },
): CallHead | Failure {
  const timeoutMs = timeoutOf(headers['grpc-timeout']);
  if (timeoutMs === undefined) return BAD_TIMEOUT;
  const needsLeader =
    firstOf(headers['hasleader'] ?? headers['grpc-metadata-hasleader']) === 'true';
  const parent = traceParentIn(headers);
  const tracer = isHealthCheck(method) ? undefined : api.tracer;
  const span = tracer?.start({ port: 'etcd', method: grpcPathOf(method).slice(1) }, parent);
  const caller = new Caller(api, {
    secret: tokenIn(headers),
    socket,
    operation: `etcd.${method}`,
    trace: traceOf(parent, span),
    isProbe: isHealthCheck(method),
  });
  return { method, caller, timeoutMs, needsLeader };
}

export function tokenIn(headers: IncomingHttpHeaders): string | undefined {
  const text = firstOf(headers['token'] ?? headers['grpc-metadata-token'] ?? headers.authorization);
  return text === '' ? undefined : text?.replace(/^Bearer +/i, '');
}

/** The first of repeated values wins, as in etcd. Python's `etcd3` repeats its token over TLS. */
function firstOf(joined: string | string[] | undefined): string | undefined {
  return typeof joined === 'string' ? joined.split(', ', 1)[0] : undefined;
}

function timeoutOf(text: string | string[] | undefined): number | undefined {
  if (text === undefined) return Infinity;
  if (typeof text !== 'string' || !/^\d{1,8}[HMSmun]$/.test(text)) return undefined;
  return Number.parseInt(text, 10) * (UNIT_MS[text.slice(-1)] ?? 1);
}

/** Whether a call must wait for the replica to start, as it cannot be authorized before then. */
export function waitsForStart({ isClosing, replica }: PortContext, method: MethodName): boolean {
  return replica.briefStatus() === undefined && !isClosing && !isHealthCheck(method);
}

function isHealthCheck(method: MethodName): boolean {
  return method === 'Check' || method === 'HealthWatch';
}

/** Whether a refusal could be due to stale access rules, so the replica must catch up first. */
export function isInDoubt({ caller, method }: CallHead): boolean {
  return !PUBLIC.has(method) && caller.isInDoubt(NEEDS[method] ?? anyRules);
}

/** Admits or refuses a call. The token is checked first, so anonymous callers learn nothing. */
export function admit(
  port: PortContext,
  wire: Wire<Message>,
  head: CallHead,
): Call<Message> | Failure {
  const { caller, method } = head;
  const denial = PUBLIC.has(method) ? undefined : caller.admit(NEEDS[method] ?? anyRules);
  // `etcdctl endpoint health` lists the alarms, and any trusted certificate may run it.
  const isProbe = method === 'Alarm' && denial?.type === 'unknownName';
  if (denial === undefined || isProbe)
    return refusalOf(port, head, allowanceOf(wire)) ?? new Call(port, wire, head);
  const failure = denied(denial);
  caller.recordRefusal([], failure.httpStatus);
  return failure;
}

/** Maximum protobuf request size for a call. Smaller if the call cannot carry keys or values. */
export function requestBytesOf({ caller, method, port }: Call<Message>): number {
  const isSmall = PUBLIC.has(method) || !caller.has(hasKeys);
  return isSmall ? port.limits.smallRequestBytes : port.limits.requestBytes;
}

/** The fraction of the port's limits that a call may fill. The rest is kept for quiet connections. */
export function allowanceOf({ connection }: Wire<Message>): number {
  return connection instanceof Connection && connection.isBusy ? 7 / 8 : 1;
}

function refusalOf(
  port: PortContext,
  { method, needsLeader }: CallHead,
  allowance: number,
): Failure | undefined {
  const { inFlight, replica } = port;
  if (port.isClosing) return FAILURES.stopped;
  if (!inFlight.admitsRequest(allowance)) return FAILURES.tooManyRequests;
  if (isHealthCheck(method)) return undefined;
  const status = replica.briefStatus();
  if (status === undefined) return FAILURES.noLeader;
  if (replica.isRemoved()) return FAILURES.removed;
  // Tolerate a short time without a leader: the Go client reopens a stream as soon as its member
  // dies, which is exactly when the others hold an election.
  const lacksLeader = needsLeader && status.leaderRound === undefined && port.isLongLeaderless();
  return lacksLeader ? FAILURES.noLeader : undefined;
}

/** etcd clients read revision 0 as "the latest", so the store must first advance to revision 1. */
export function needsFirstRevision({ method, replica }: Call<Message>): boolean {
  return replica.revision === 0 && ON_STORE.has(method);
}

/** Advances the store to revision 1. Calls `done` once applied locally, or fails the call. */
export function makeFirstRevision(call: Call<Message>, done: () => void): void {
  const options = { deadlineMs: call.deadlineMs };
  call.replica.write({ type: 'firstRevision' }, options, (outcome) => {
    if (outcome.type === 'applied') done();
    else call.fail(outcome.type === 'unknown' ? FAILURES.timedOut : notDone(outcome.reason));
  });
}
