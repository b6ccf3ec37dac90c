/** The cluster of a torture run: real replicas that reach each other through links. */
import { dirname, join, resolve } from 'node:path';
import { type ReplicaPlan, layOutReplicas } from '../../../src/dev/processes/cluster-layout.ts';
import type { ClusterStatus } from '../../../src/client/routes/cluster.ts';
import { leaderByVotes } from '../../../src/dev/processes/replica-status.ts';
import { waitFor } from '../../../src/dev/processes/wait.ts';
import { Links } from '../../../src/dev/links/links.ts';
import type { Credentials } from '../etcd-wire/credentials.ts';
import type { Needs } from './needs.ts';
import type { RunNetwork } from './network.ts';
import type { Site } from './production/site.ts';
import { TortureReplica } from './replica.ts';
import { canMount, SmallDisk } from './small-disk.ts';

export interface TortureClusterOptions {
  /** How many replicas found the cluster. */
  readonly replicas: number;
  /** The folder of the run, which gets the logs. */
  readonly folder: string;
  /** The folder for the data, which is deleted after a green run. */
  readonly dataFolder: string;
  readonly needs: Needs;
  readonly network: RunNetwork;
  /** Whether the replicas open their etcd ports. */
  readonly etcd?: boolean;
}

const ASK_EVERY_MS = 50;

export class TortureCluster {
  /** The founders first, then the spares that faults may add. */
  readonly replicas: readonly TortureReplica[];
  readonly founders: readonly TortureReplica[];
  readonly links: Links;
  readonly secret: string;
  /** Only a cluster that `synod init` has made has one. */
  readonly site: Site | undefined;

  private constructor(
    parts: Pick<TortureCluster, 'replicas' | 'founders' | 'links' | 'secret'>,
    site?: Site,
  ) {
    this.site = site;
    this.replicas = parts.replicas;
    this.founders = parts.founders;
    this.links = parts.links;
    this.secret = parts.secret;
  }

  /** Starts no replica. */
  static async create(options: TortureClusterOptions): Promise<TortureCluster> {
    const { needs, network, replicas: founders } = options;
    const { plans, links, secret } = await layOutReplicas({
      replicas: founders + (needs.spares ?? 0),
      founders,
      directory: options.dataFolder,
      logDirectory: options.folder,
      settings: needs.settings ?? {},
      hostOf: (id) => network.hostOf(id),
      linkHost: network.linkHost,
      etcd: options.etcd,
    });
    if (links === undefined) throw new Error('a torture run needs links');
    const main = resolve(needs.main ?? join('dist', 'src', 'main.js'));
    const command = [process.execPath, ...(needs.nodeArguments ?? []), main];
    const replicas = plans.map((plan) => {
      const wrapped = network.wrap(plan.id, [...command, '--config', plan.configFile]);
      const shimFolder = needs.shim === true ? join(folderAroundData(plan), 'shim') : undefined;
      return new TortureReplica(plan, wrapped, { shimFolder, disk: mountDisk(plan, needs) });
    });
    return new TortureCluster({ replicas, founders: replicas.slice(0, founders), links, secret });
  }

  /** Starts no replica. Its `links` carry nothing, because they cannot read TLS. */
  static async at(site: Site): Promise<TortureCluster> {
    const { replicas } = site;
    const links = await Links.open({ host: '127.0.0.1', targets: [] });
    return new TortureCluster(
      { replicas, founders: replicas, links, secret: site.read('secret') },
      site,
    );
  }

  get credentials(): Credentials {
    return this.site?.credentials ?? {};
  }

  replica(id: number): TortureReplica {
    const found = this.replicas.find((one) => one.id === id);
    if (found === undefined) throw new Error(`there is no replica ${id}`);
    return found;
  }

  /** Excludes removed replicas, and spares that were not started yet. */
  members(): readonly TortureReplica[] {
    return this.replicas.filter((replica) => replica.isMember);
  }

  /** Starts and resumes every member, and waits until each is ready. */
  async restore(limitMs: number): Promise<void> {
    for (const replica of this.members()) {
      replica.resume();
      replica.start();
    }
    await Promise.all(this.members().map((replica) => replica.becomeReady(limitMs)));
  }

  /** The leader that most members name now. */
  async leader(): Promise<TortureReplica | undefined> {
    const leader = leaderByVotes((await this.statuses()).values());
    return this.replicas.find(({ id }) => id === leader);
  }

  someLeader(limitMs: number): Promise<TortureReplica> {
    return waitFor(() => this.leader(), { what: 'leader', limitMs, everyMs: ASK_EVERY_MS });
  }

  /** What each member that responds says about the cluster, by replica id. */
  async statuses(): Promise<ReadonlyMap<number, ClusterStatus>> {
    const responses = await Promise.all(
      this.members().map(async (replica) => {
        const status = await replica.status();
        return status === undefined ? [] : [[replica.id, status] as const];
      }),
    );
    return new Map(responses.flat());
  }

  /** Kills all replicas, and closes their links and disks. */
  async close(): Promise<void> {
    await Promise.all(this.replicas.map((replica) => replica.kill()));
    await this.links.close();
    await this.site?.close();
    for (const { disk, shim } of this.replicas) {
      // The shim has files open on the disk.
      shim?.close();
      disk?.remove();
    }
  }
}

/** The folder that lies on the same disk as the replica's data. */
function folderAroundData({ directory }: ReplicaPlan): string {
  return dirname(directory);
}

/** `undefined` if this user may not mount one: faults of a full disk have another way then. */
function mountDisk(plan: ReplicaPlan, { diskBytes }: Needs): SmallDisk | undefined {
  if (diskBytes === undefined || !canMount()) return undefined;
  return new SmallDisk(folderAroundData(plan), diskBytes);
}
