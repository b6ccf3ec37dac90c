/**
 * A minimal gRPC client for etcd. etcd's JSON gateway is not used, because it can be disabled and
 * rejects most client certificates when authentication is on. This uses `node:http2` because
 * `@grpc/grpc-js` hides the cause of a failed handshake, and sends an IP address as the TLS server
 * name, which Node has deprecated.
 */
import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from 'node:http2';
import { unescape } from 'node:querystring';
import protobuf from 'protobufjs';
import type { JsonObject } from '../../../client/json.ts';
import { USER_AGENT } from '../../../runtime/user-agent.ts';
import { destroySoon } from './http2-teardown.ts';
import { connectionFailure, noResponse } from './source-failure.ts';
import type { SourcePlace } from './source.ts';

/** The subset of etcd's protobuf schema that the import needs. */
const MESSAGES = `syntax = "proto3";
  message Header { uint64 cluster_id = 1; int64 revision = 3; }
  message KeyValue { bytes key = 1; int64 create_revision = 2; int64 mod_revision = 3; bytes value = 5; int64 lease = 6; }
  message RangeRequest { bytes key = 1; bytes range_end = 2; int64 limit = 3; int64 revision = 4; bool count_only = 9; }
  message RangeResponse { Header header = 1; repeated KeyValue kvs = 2; bool more = 3; int64 count = 4; }
  message LeaseTimeToLiveRequest { int64 ID = 1; }
  message LeaseTimeToLiveResponse { int64 TTL = 3; int64 grantedTTL = 4; }
  message LeaseStatus { int64 ID = 1; }
  message LeaseLeasesRequest {}
  message LeaseLeasesResponse { repeated LeaseStatus leases = 2; }
  message AuthenticateRequest { string name = 1; string password = 2; }
  message AuthenticateResponse { string token = 2; }
  message RoleListRequest {}
  message RoleListResponse { repeated string roles = 2; }
  message UserListRequest {}
  message UserListResponse { repeated string users = 2; }
  message Permission { int32 permType = 1; bytes key = 2; bytes range_end = 3; }
  message RoleGetRequest { string role = 1; }
  message RoleGetResponse { repeated Permission perm = 2; }
  message UserGetRequest { string name = 1; }
  message UserGetResponse { repeated string roles = 2; }
  message RoleAddRequest { string name = 1; }
  message RoleGrantPermissionRequest { string name = 1; Permission perm = 2; }
  message RoleRevokePermissionRequest { string role = 1; bytes key = 2; bytes range_end = 3; }
  message UserAddOptions { bool no_password = 1; }
  message UserAddRequest { string name = 1; UserAddOptions options = 3; }
  message UserGrantRoleRequest { string user = 1; string role = 2; }
  message UserRevokeRoleRequest { string name = 1; string role = 2; }
  message Empty {}`;

const SERVICES = {
  Range: 'KV',
  LeaseTimeToLive: 'Lease',
  LeaseLeases: 'Lease',
  Authenticate: 'Auth',
  RoleList: 'Auth',
  RoleGet: 'Auth',
  RoleAdd: 'Auth',
  RoleGrantPermission: 'Auth',
  RoleRevokePermission: 'Auth',
  UserList: 'Auth',
  UserGet: 'Auth',
  UserAdd: 'Auth',
  UserGrantRole: 'Auth',
  UserRevokeRole: 'Auth',
} as const;
export type Method = keyof typeof SERVICES;

/** Size of the gRPC frame header: a compression flag and the message length. */
const FRAME_BYTES = 5;
const RESPONSE_BYTES = 64 * 1024 * 1024;
const WINDOW_BYTES = 4 * 1024 * 1024;

export const GRPC = {
  invalidArgument: 3,
  permissionDenied: 7,
  resourceExhausted: 8,
  unimplemented: 12,
  unavailable: 14,
  unauthenticated: 16,
} as const;

/** An error response from etcd, or a response larger than `RESPONSE_BYTES`. */
export class EtcdRefusal extends Error {
  override readonly name = 'EtcdRefusal';
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

export class EtcdCalls {
  readonly #place: SourcePlace;
  readonly #messages = protobuf.parse(MESSAGES, { keepCase: true }).root;
  #session: ClientHttp2Session | undefined;
  /** The auth token, sent with every call once it is set. */
  token: string | undefined;

  constructor(place: SourcePlace) {
    this.#place = place;
  }

  /**
   * Makes a unary gRPC call. The response has int64 fields as strings, bytes fields as buffers, and
   * protobuf defaults for missing fields.
   */
  async call(method: Method, request: JsonObject): Promise<JsonObject> {
    const asked = this.#messages.lookupType(`${method}Request`);
    const response = `${method}Response`;
    const answered = this.#messages.lookupType(
      MESSAGES.includes(` ${response} `) ? response : 'Empty',
    );
    const path = `/etcdserverpb.${SERVICES[method]}/${method}`;
    const bytes = await this.#send(path, asked.encode(asked.fromObject(request)).finish());
    return answered.toObject(answered.decode(bytes), { longs: String, defaults: true });
  }

  close(): void {
    destroySoon(this.#session);
    this.#session = undefined;
  }

  #connection(): ClientHttp2Session {
    if (this.#session?.closed === false && !this.#session.destroyed) return this.#session;
    const { tls, url } = this.#place;
    const session = connect(url, { ...tls, settings: { initialWindowSize: WINDOW_BYTES } });
    session.once('connect', () => {
      if (!session.destroyed) session.setLocalWindowSize(WINDOW_BYTES);
    });
    // Ignore session errors here, because each open call receives them too.
    session.on('error', () => undefined);
    this.#session = session;
    return session;
  }

  #send(path: string, message: Uint8Array): Promise<Buffer> {
    const { timeoutMs, url } = this.#place;
    const session = this.#connection();
    const stream = session.request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
      ...USER_AGENT,
      ...(this.token !== undefined && { token: this.token }),
    });
    return new Promise((resolve, reject) => {
      const chunks: Buffer[] = [];
      const fields: IncomingHttpHeaders = {};
      let bytes = 0;
      const fail = (error: Error): void => {
        reject(error);
        destroySoon(stream);
      };
      stream.setTimeout(timeoutMs, () => fail(noResponse('etcd', url, timeoutMs)));
      stream.on('response', (headers) => Object.assign(fields, headers));
      stream.on('trailers', (trailers) => Object.assign(fields, trailers));
      stream.on('data', (chunk: Buffer) => {
        chunks.push(chunk);
        bytes += chunk.length;
        if (bytes <= RESPONSE_BYTES) return;
        // The next call needs a new connection. nghttp2 counts the frames that still arrive for a
        // reset stream as "glitches", and ends the connection after a few such responses.
        if (this.#session === session) this.close();
        fail(new EtcdRefusal(GRPC.resourceExhausted, `a response exceeds ${RESPONSE_BYTES} bytes`));
      });
      stream.on('error', (error) => fail(connectionFailure('etcd', url, error)));
      stream.on('close', () => {
        const failure = failureIn(fields, url);
        if (failure === undefined) resolve(Buffer.concat(chunks).subarray(FRAME_BYTES));
        else reject(failure);
      });
      const frame = Buffer.alloc(FRAME_BYTES);
      frame.writeUInt32BE(message.length, 1);
      stream.end(Buffer.concat([frame, message]));
    });
  }
}

function failureIn(fields: IncomingHttpHeaders, url: URL): Error | undefined {
  const { 'grpc-message': text = '', 'grpc-status': status } = fields;
  if (status === '0') return undefined;
  if (status === undefined)
    return connectionFailure('etcd', url, new Error('no gRPC response was received'));
  return new EtcdRefusal(Number(status), unescape(String(text)));
}
