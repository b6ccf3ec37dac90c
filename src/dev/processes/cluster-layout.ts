/**
 * Lays out a cluster on this machine: addresses, directories, a secret, and configuration files.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isLoopback } from '../../config/loopback.ts';
import { Links } from '../links/links.ts';
import { freePorts } from './ports.ts';
import { drawSecret } from './secret-file.ts';

/** Where a replica runs and keeps its files. */
export interface ReplicaPlan {
  readonly id: number;
  /** The address that the replica listens on. */
  readonly host: string;
  readonly clientPort: number;
  readonly peerPort: number;
  /** Absent if the replica does not have an etcd port. */
  readonly etcdPort?: number | undefined;
  readonly clientUrl: string;
  /** The URL that peers use to reach the replica: its link proxy, or its own peer port. */
  readonly peerUrl: string;
  readonly directory: string;
  readonly configFile: string;
  readonly logFile: string;
}

export interface LayoutOptions {
  readonly replicas: number;
  /** How many replicas are initial members; defaults to all. The rest can be added later. */
  readonly founders?: number;
  /** The directory for the cluster's data, secret and configuration files. */
  readonly directory: string;
  /** Where the log files go. Defaults to `directory`. */
  readonly logDirectory?: string;
  /** Added to the configuration of each replica, such as `limits`. */
  readonly settings?: object;
  /** Whether each replica opens an etcd port. */
  readonly etcd?: boolean | undefined;
  /** Where a replica listens; 127.0.0.1 by default. Any other is open, so it must be private. */
  readonly hostOf?: (id: number) => string;
  /** If given, the replicas reach each other through link proxies that listen on this address. */
  readonly linkHost?: string | undefined;
}

export interface Layout {
  readonly plans: readonly ReplicaPlan[];
  readonly secret: string;
  readonly links: Links | undefined;
}

const LOOPBACK = '127.0.0.1';

export async function layOutReplicas(options: LayoutOptions): Promise<Layout> {
  const { directory, founders: founderCount = options.replicas, settings } = options;
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const secretFile = join(directory, 'secret');
  drawSecret(secretFile);
  const { links, plans } = await planReplicas(options);
  const founders = plans.slice(0, founderCount);
  for (const plan of plans) {
    const members = founders.includes(plan) ? founders : [...founders, plan];
    writeConfig(plan, members, { secretFile, settings });
  }
  return { plans, links, secret: readFileSync(secretFile, 'utf8').trim() };
}

async function planReplicas(options: LayoutOptions): Promise<Omit<Layout, 'secret'>> {
  const { directory, logDirectory = directory, hostOf = () => LOOPBACK, linkHost } = options;
  const ids = Array.from({ length: options.replicas }, (_, index) => index + 1);
  const ports = await freePorts((options.etcd === true ? 3 : 2) * ids.length);
  const targets = ids.map((id) => ({ id, host: hostOf(id), port: ports[id - 1] ?? 0 }));
  const links = linkHost === undefined ? undefined : await Links.open({ host: linkHost, targets });
  const plans = targets.map(({ id, host, port: peerPort }) => {
    const clientPort = ports[ids.length + id - 1] ?? 0;
    const peerHost =
      links === undefined ? `${host}:${peerPort}` : `${linkHost}:${links.portTo(id)}`;
    return {
      id,
      host,
      clientPort,
      peerPort,
      etcdPort: ports[2 * ids.length + id - 1],
      clientUrl: `http://${host}:${clientPort}`,
      peerUrl: `http://${peerHost}`,
      directory: join(directory, `data-${id}`, 'replica'),
      configFile: join(directory, `replica-${id}.json`),
      logFile: join(logDirectory, `replica-${id}.log`),
    };
  });
  return { plans, links };
}

/** Writes a replica's configuration file. The schema is in `src/config/settings-schema.ts`. */
export function writeConfig(
  plan: ReplicaPlan,
  members: readonly Pick<ReplicaPlan, 'id' | 'peerUrl' | 'clientUrl'>[],
  { secretFile, settings }: { readonly secretFile: string; readonly settings?: object | undefined },
): void {
  const { host } = plan;
  const config = {
    ...settings,
    replicaId: plan.id,
    dataDir: plan.directory,
    listen: {
      client: { host, port: plan.clientPort, ...(isLoopback(host) ? {} : { open: true }) },
      peer: { host, port: plan.peerPort },
      ...(plan.etcdPort === undefined ? {} : { etcd: { port: plan.etcdPort } }),
    },
    members: members.map(({ id, peerUrl, clientUrl }) => ({ id, peerUrl, clientUrl })),
    secretFile,
    log: { format: 'json' },
  };
  writeFileSync(plan.configFile, `${JSON.stringify(config, undefined, 2)}\n`);
}
