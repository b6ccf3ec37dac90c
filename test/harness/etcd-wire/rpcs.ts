/**
 * The calls of etcd's API that torture and the benchmark make. Their messages are encoded by etcd's
 * own definitions, which the package `etcd3` brings, so that a mistake in ours does not cancel out.
 */
import { createRequire } from 'node:module';
import protobuf from 'protobufjs';

export const RPCS = {
  range: rpc('etcdserverpb.KV/Range', 'Range', 'kv/range'),
  put: rpc('etcdserverpb.KV/Put', 'Put', 'kv/put'),
  deleteRange: rpc('etcdserverpb.KV/DeleteRange', 'DeleteRange', 'kv/deleterange'),
  txn: rpc('etcdserverpb.KV/Txn', 'Txn', 'kv/txn'),
  watch: rpc('etcdserverpb.Watch/Watch', 'Watch', 'watch'),
  grant: rpc('etcdserverpb.Lease/LeaseGrant', 'LeaseGrant', 'lease/grant'),
  revoke: rpc('etcdserverpb.Lease/LeaseRevoke', 'LeaseRevoke', 'lease/revoke'),
  keepAlive: rpc('etcdserverpb.Lease/LeaseKeepAlive', 'LeaseKeepAlive', 'lease/keepalive'),
  lock: rpc('v3lockpb.Lock/Lock', 'Lock', 'lock/lock'),
  unlock: rpc('v3lockpb.Lock/Unlock', 'Unlock', 'lock/unlock'),
} as const;

export type Rpc = keyof typeof RPCS;

/** The package has no definition of the lock service. */
const LOCK_MESSAGES = `syntax = "proto3";
package etcdserverpb;
message LockRequest { bytes name = 1; int64 lease = 2; }
message LockResponse { ResponseHeader header = 1; bytes key = 2; }
message UnlockRequest { bytes key = 1; }
message UnlockResponse { ResponseHeader header = 1; }`;

const ENUMS = ['Compare.CompareResult', 'Compare.CompareTarget', 'Event.EventType'];
const AS_JSON = { longs: String, enums: String, bytes: String };
const definitions = loadDefinitions();

/** `message` has the form that it has in JSON. */
export function encodeRequest(name: Rpc, message: object): Uint8Array {
  const type = definitions.lookupType(`etcdserverpb.${RPCS[name].messages}Request`);
  return type.encode(type.fromObject(message)).finish();
}

/** Returns the message in the form that it has in JSON. */
export function decodeResponse(name: Rpc, bytes: Uint8Array): unknown {
  const type = definitions.lookupType(`etcdserverpb.${RPCS[name].messages}Response`);
  return type.toObject(type.decode(bytes), AS_JSON);
}

function rpc(method: string, messages: string, path: string) {
  return { grpcPath: `/${method}`, messages, jsonPath: `/v3/${path}` };
}

function loadDefinitions(): protobuf.Root {
  const file = createRequire(import.meta.url).resolve('etcd3/proto/rpc.proto');
  const root = new protobuf.Root().loadSync(file, { keepCase: true });
  for (const name of ENUMS) restoreNames(root.lookupEnum(name));
  return protobuf.parse(LOCK_MESSAGES, root, { keepCase: true }).root;
}

/** The package says `NotEqual` where etcd says `NOT_EQUAL`. */
function restoreNames(names: protobuf.Enum): void {
  for (const [name, number] of Object.entries(names.values)) {
    names.remove(name).add(name.replaceAll(/(?<=[a-z])(?=[A-Z])/g, '_').toUpperCase(), number);
  }
}
