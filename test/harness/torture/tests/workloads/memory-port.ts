/** The real etcd port of a replica in memory, and clients of it. */
import { tmpdir } from 'node:os';
import type { ApiContext } from '../../../../../src/api/api-context.ts';
import { PortClient } from '../../etcd/port-client.ts';
import type { EtcdPorts } from '../../etcd/share.ts';
import type { EtcdReplica } from '../../../../../src/etcd/port-context.ts';
import { EtcdPort } from '../../../../../src/etcd/port.ts';
import { DEFAULT_HTTP_LIMITS } from '../../../../../src/http/limits.ts';
import { CLUSTER_ID, type MemoryReplica } from '../../../../http/memory-replica.ts';

export interface MemoryPortOptions {
  readonly share: EtcdPorts['share'];
  /** What the port gets in place of the replica's methods. `/v1` stays right. */
  readonly wrong?: (replica: MemoryReplica) => Partial<EtcdReplica>;
}

export async function openMemoryPort(
  replica: MemoryReplica,
  api: ApiContext,
  { share, wrong }: MemoryPortOptions,
): Promise<EtcdPorts & { close(): Promise<void> }> {
  const port = new EtcdPort({
    api,
    replica: withMethods(replica, {
      briefStatus: () => ({
        extraTimeoutMs: 0,
        clusterId: CLUSTER_ID,
        level: replica.level,
        leaderRound: 1,
      }),
      ...wrong?.(replica),
    }),
    limits: { ...DEFAULT_HTTP_LIMITS, leaderlessMs: 1_000 },
    clock: { nowMs: () => performance.now() },
    dataDir: tmpdir(),
    ownUrl: () => url,
    askPeer: (_peer, done) => done(undefined),
  });
  const url: string = `http://127.0.0.1:${await port.listen({ host: '127.0.0.1', port: 0 })}`;
  const clients = {
    grpc: new PortClient({ replica: 1, url, via: 'grpc' }),
    json: new PortClient({ replica: 1, url, via: 'json' }),
  };
  return {
    share,
    clientOf: (_replica, via) => clients[via],
    close: async () => {
      await Promise.all([clients.grpc.close(), clients.json.close()]);
      await port.close();
    },
  };
}

/** Leaves `target` as it is. */
export function withMethods<Target extends object, Methods extends object>(
  target: Target,
  methods: Methods,
): Target & Methods;
export function withMethods(target: object, methods: object): object {
  return new Proxy(target, {
    get: (_target, name) => {
      const member: unknown = Reflect.get(Object.hasOwn(methods, name) ? methods : target, name);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}
