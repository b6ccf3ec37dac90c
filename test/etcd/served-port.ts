/**
 * The etcd port of a follower among three simulated replicas, on a real socket. The port's clock
 * stands still unless a test moves it, so no limit is reached by a slow machine.
 */
import { createHash } from 'node:crypto';
import { Client, credentials, Metadata, type ServiceError } from '@grpc/grpc-js';
import { onTestFinished } from 'vitest';
import { createApiContext } from '../../src/api/api-context.ts';
import type { Jwts } from '../../src/api/jwt/sent-jwt.ts';
import { DEFAULT_API_LIMITS } from '../../src/api/limits.ts';
import { waitFor } from '../../src/dev/processes/wait.ts';
import type { PortTls } from '../../src/certificates/port-tls.ts';
import { closeSoon } from '../../src/cli/keys/copy/http2-teardown.ts';
import type { EtcdLimits } from '../../src/etcd/limits.ts';
import { EtcdPort } from '../../src/etcd/port.ts';
import { binaryCodecOf } from '../../src/etcd/protocol/binary.ts';
import type { Incoming, Outgoing } from '../../src/etcd/protocol/messages.ts';
import { grpcPathOf, type MethodName, METHODS } from '../../src/etcd/protocol/methods.ts';
import type { AuditEntry } from '../../src/api/access/audit.ts';
import type { Token } from '../../src/kv/access/rules.ts';
import type { Operation } from '../../src/kv/operation.ts';
import type { Plan } from '../harness/simulator/plan/plan.ts';
import { ALL_HISTORY } from '../harness/simulator/plan/replica-limits.ts';
import { NEW_VERSION } from '../harness/simulator/replica/simulated-replica.ts';
import { CalmWorld } from '../replica/calm-world.ts';

export const ADMIN_TOKEN = 'the-secret-of-the-admin';

export type Request<Name extends MethodName> = Outgoing<(typeof METHODS)[Name]['request']>;
type Response<Name extends MethodName> = Incoming<(typeof METHODS)[Name]['response']>;

interface Options {
  readonly limits?: Partial<EtcdLimits>;
  readonly isGuarded?: boolean;
  readonly version?: string;
  readonly tls?: PortTls;
  readonly jwts?: Jwts;
  readonly onRequestBug?: (error: Error) => void;
  readonly plan?: Partial<Plan>;
  readonly defaultConsistency?: 'lease';
}

export function bytes(text: string): Buffer {
  return Buffer.from(text, 'latin1');
}

export function text(value: Uint8Array | undefined): string {
  return Buffer.from(value ?? []).toString('latin1');
}

export async function servePort(options: Options = {}) {
  const {
    defaultConsistency = 'linearizable',
    isGuarded = false,
    onRequestBug,
    tls,
    version = NEW_VERSION,
  } = options;
  const guard = isGuarded ? { tokensEveryMs: 1, withoutAdminToken: 0 } : {};
  const cluster = new CalmWorld(3, {}, 0, version, {
    history: ALL_HISTORY,
    ...guard,
    ...options.plan,
  }).start();
  const [id = 0] = cluster.followers;
  const replica = cluster.host(id);
  const time = { ms: 0, runs: true };
  const clock = { nowMs: () => time.ms };
  const audited: AuditEntry[] = [];
  const limits = {
    ...DEFAULT_API_LIMITS,
    valueBytes: 1_572_864,
    leaderlessMs: 900,
    ...options.limits,
  };
  const guarded = isGuarded
    ? {
        adminToken: ADMIN_TOKEN,
        audit: (entry: AuditEntry) => audited.push(entry),
        jwts: options.jwts,
      }
    : {};
  const reached = new Set<string>();
  const onLimit = (limit: string): void => void reached.add(limit);
  const api = createApiContext({
    replica,
    limits,
    clock,
    onLimit,
    defaultConsistency,
    onRequestBug,
    ...guarded,
  });
  const { capacity, metrics } = api;
  const port = new EtcdPort({
    api,
    replica,
    clock,
    limits,
    tls,
    dataDir: import.meta.dirname,
    ownUrl: () => `http://etcd-${id}`,
    askPeer: (peer, done) => done({ url: `http://etcd-${peer}` }),
  });
  const number = await port.listen({ host: '127.0.0.1', port: 0 });
  const pump = setInterval(() => time.runs && cluster.runMs(20), 1);
  const client = new Client(`127.0.0.1:${number}`, credentials.createInsecure(), {
    'grpc.max_receive_message_length': -1,
  });
  const url = `http://127.0.0.1:${number}`;
  let closed: Promise<void> | undefined;
  const close = (): Promise<void> => (closed ??= port.close());
  onTestFinished(async () => {
    closeSoon(client);
    const closing = close();
    time.ms += limits.drainMs;
    await closing;
    clearInterval(pump);
  });

  /** Rejects with the code and the text, such as `3 etcdserver: key is not provided`. */
  const ask = <Name extends MethodName>(
    name: Name,
    request: Request<Name>,
    headers: Record<string, string> = {},
  ) =>
    new Promise<Response<Name>>((resolve, reject) => {
      const { encode } = binaryCodecOf<(typeof METHODS)[Name]['request']>(METHODS[name].request);
      const { decode } = binaryCodecOf<(typeof METHODS)[Name]['response']>(METHODS[name].response);
      const metadata = Metadata.fromHttp2Headers(headers);
      const serialize = (message: Request<Name>): Buffer => Buffer.from(encode(message));
      client.makeUnaryRequest(
        grpcPathOf(name),
        serialize,
        decode,
        request,
        metadata,
        (error, response) => {
          if (response !== undefined) resolve(response);
          else reject(new Error(`${error?.code} ${error?.details}`));
        },
      );
    });

  /** All messages of a stream of responses. Rejects as `ask` does. */
  const all = async <Name extends MethodName>(
    name: Name,
    request: Request<Name>,
    headers: Record<string, string> = {},
  ) => {
    const { encode } = binaryCodecOf<(typeof METHODS)[Name]['request']>(METHODS[name].request);
    const { decode } = binaryCodecOf<(typeof METHODS)[Name]['response']>(METHODS[name].response);
    const serialize = (message: Request<Name>): Buffer => Buffer.from(encode(message));
    const stream = client.makeServerStreamRequest(
      grpcPathOf(name),
      serialize,
      decode,
      request,
      Metadata.fromHttp2Headers(headers),
    );
    const responses: Response<Name>[] = await stream.toArray().catch((error: ServiceError) => {
      throw new Error(`${error.code} ${error.details}`);
    });
    return responses;
  };

  /** The value of a metric of the port. */
  const metric = async (name: string): Promise<number> => {
    const lines = (await metrics.text()).split('\n');
    return Number(lines.find((line) => line.startsWith(`synod_etcd_${name} `))?.split(' ')[1]);
  };

  const write = (operation: Operation): Promise<unknown> =>
    new Promise((done) =>
      replica.write(
        operation,
        { deadlineMs: 2000, by: isGuarded ? { name: 'admin' } : undefined },
        done,
      ),
    );

  return {
    access: api.access,
    traffic: api.traffic,
    capacity,
    cluster,
    id,
    number,
    url,
    time,
    audited,
    /** The limits that have turned a client away. */
    reached,
    ask,
    all,
    close,
    metric,
    write,
    put: (key: string, value = 'v') => ask('Put', { key: bytes(key), value: bytes(value) }),
    post: (path: string, body: string, headers: Record<string, string> = {}) =>
      fetch(url + path, { method: 'POST', body, headers }),
    outage: api.outage,
    /** Its secret is `secret-NAME`. */
    createToken: (token: Omit<Token, 'hash'> & { readonly ttlMs?: number }) =>
      write({
        type: 'tokenCreate',
        ...token,
        hash: createHash('sha256').update(`secret-${token.name}`).digest('hex'),
      }),
    untilMetric: (name: string, value: number) =>
      waitFor(async () => ((await metric(name)) === value ? true : undefined), {
        what: `${name} of ${value}`,
        limitMs: 30_000,
        everyMs: 5,
      }),
    isolate: (): void => {
      const others = [1, 2, 3].filter((other) => other !== id);
      cluster.network.cut(others.flatMap((other) => [[id, other] as const, [other, id] as const]));
      cluster.until(() => replica.leader() === undefined, 'the leader is lost');
    },
  };
}

export type ServedPort = Awaited<ReturnType<typeof servePort>>;
