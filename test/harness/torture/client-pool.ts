/** Creates a client for each member of the cluster when it is first needed. */
import type { EtcdApi } from '../etcd-wire/wire.ts';
import type { TortureCluster } from './cluster.ts';
import { ReplicaClient } from './client.ts';
import { PortClient } from './etcd/port-client.ts';
import type { FollowerPaths } from './follower-paths.ts';

export class ClientPool {
  readonly #cluster: TortureCluster;
  readonly #paths: FollowerPaths;
  readonly #clients = new Map<number, ReplicaClient>();
  readonly #ports = new Map<string, PortClient>();

  constructor(cluster: TortureCluster, paths: FollowerPaths) {
    this.#paths = paths;
    this.#cluster = cluster;
  }

  /** In the order of the replicas, including those that are down. */
  now(): readonly ReplicaClient[] {
    return this.#cluster.members().map(({ id, clientUrl }) => {
      const known = this.#clients.get(id);
      if (known !== undefined) return known;
      const client = new ReplicaClient(id, clientUrl, { credentials: this.#cluster.credentials });
      client.onResponse = (response) => this.#paths.noteResponse(clientUrl, response);
      this.#clients.set(id, client);
      return client;
    });
  }

  /** A client of the replica's etcd port. */
  portOf(replica: number, via: EtcdApi): PortClient {
    const { etcdUrl: url } = this.#cluster.replica(replica);
    const name = `${replica} ${via}`;
    const client =
      this.#ports.get(name) ??
      new PortClient({ replica, url, via, credentials: this.#cluster.credentials });
    this.#ports.set(name, client);
    return client;
  }

  async close(): Promise<void> {
    const clients = [...this.#clients.values(), ...this.#ports.values()];
    await Promise.all(clients.map((client) => client.close()));
  }
}
