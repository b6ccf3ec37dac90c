/**
 * The folder of a local cluster, `data/` by default:
 *
 *     cluster.json        how many replicas there are, their first port, whether they have etcd
 *                         ports and TLS, and whether they reach each other through link proxies
 *     secret              the cluster's secret (0600), generated once
 *     dev-admin-token     the admin token (0600) of a restored cluster that needs tokens
 *     launcher.sock       the socket of the running launcher, which also serves as its lock
 *     links.sock          the control socket of the link proxies, while they run
 *     replica-N/          the data of a replica, written only by its process
 *     founded/            the replicas' records that the cluster exists
 *     shim-N/             files that control its clock and disk while a fault affects them
 *     replica-N.json      its configuration, written at every start
 *     replica-N.pid       the id of its process
 *     replica-N.log       its log since the launcher started, as JSON lines
 *
 * The launcher never touches other files in the folder.
 */
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';
import type { CalledAs } from '../called-as.ts';
import { type ReplicaPlan, writeConfig } from '../processes/cluster-layout.ts';
import { drawSecret } from '../processes/secret-file.ts';
import { READABLE_BY_ALL, replaceFile } from '../../runtime/user-files.ts';

const MAX_LOG_BYTES = 67_108_864;
const HOST = '127.0.0.1';
const PORTS_APART = 10;
const FORMAT = 1;

/** The cluster's folder. Defaults to `data` in the working directory, or in a checkout's root. */
export function dataFolder(named: string | undefined, { isInstalled }: CalledAs): string {
  if (named !== undefined || isInstalled) return path.resolve(named ?? 'data');
  return fileURLToPath(new URL('../../../../data', import.meta.url));
}

export interface ClusterShape {
  readonly replicas: number;
  /** Replica 1's client port. Its peer port, etcd port (if any) and link port follow in order. */
  readonly port: number;
  readonly etcd?: true;
  /** The ports that use TLS, if any. */
  readonly tls?: readonly ('client' | 'peer')[];
}

export interface ReplicaAddress {
  readonly id: number;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly etcdPort?: number;
  readonly clientUrl: string;
  readonly peerUrl: string;
  /** The port of the replica's link proxy, which peers use during network fault injection. */
  readonly linkPort: number;
  readonly linkUrl: string;
}

const markerSchema = z.strictObject({
  format: z.literal(FORMAT),
  replicas: z.int().min(1).max(9),
  port: z.int().min(1).max(65_535),
  etcd: z.literal(true).exactOptional(),
  tls: z
    .array(z.enum(['client', 'peer']))
    .readonly()
    .exactOptional(),
  links: z.boolean().exactOptional(),
});

type Marker = z.infer<typeof markerSchema>;

export function addressesOf({
  etcd,
  replicas,
  port,
  tls,
}: ClusterShape): readonly ReplicaAddress[] {
  const schemeOf = (name: 'client' | 'peer') => (tls?.includes(name) === true ? 'https' : 'http');
  return Array.from({ length: replicas }, (_, index) => {
    const clientPort = port + index * PORTS_APART;
    const peerPort = clientPort + 1;
    const linkPort = clientPort + (etcd === true ? 3 : 2);
    return {
      id: index + 1,
      clientPort,
      peerPort,
      ...(etcd === true ? { etcdPort: clientPort + 2 } : {}),
      clientUrl: `${schemeOf('client')}://${HOST}:${clientPort}`,
      peerUrl: `${schemeOf('peer')}://${HOST}:${peerPort}`,
      linkPort,
      linkUrl: `http://${HOST}:${linkPort}`,
    };
  });
}

/** Reads `cluster.json`; `undefined` if there is none. Throws if another program wrote it. */
export function readShape(folder: string): ClusterShape | undefined {
  const marker = readMarker(folder);
  if (marker === undefined) return undefined;
  const { format: _, links: __, ...shape } = marker;
  return shape;
}

/** Whether the cluster's peer traffic may be routed through the link proxies. */
export function hasLinks(folder: string): boolean {
  return readMarker(folder)?.links === true;
}

/**
 * Records whether the link proxies are in use. Set the flag before routing the first member through
 * a proxy, and clear it once all members connect directly again.
 */
export function noteLinks(folder: string, links: boolean): void {
  const shape = readShape(folder);
  if (shape !== undefined) writeMarker(folder, { format: FORMAT, ...shape, links });
}

function readMarker(folder: string): Marker | undefined {
  const file = path.join(folder, 'cluster.json');
  if (!existsSync(file)) return undefined;
  const marker = markerSchema.safeParse(parseJson(readFileSync(file, 'utf8')));
  if (!marker.success) throw new Error(`${file} was not written by this version of the launcher`);
  return marker.data;
}

/** Writes `cluster.json` atomically, so that a crash cannot leave a partial file. */
function writeMarker(folder: string, marker: Marker): void {
  const file = path.join(folder, 'cluster.json');
  replaceFile({
    path: file,
    content: `${JSON.stringify(marker, undefined, 2)}\n`,
    mode: READABLE_BY_ALL,
  });
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/**
 * Creates the folder, `cluster.json` and the secret if they are missing, and writes the
 * configuration.
 */
export function prepareFolder(folder: string, shape: ClusterShape, adminTokenFile?: string): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const existing = readShape(folder);
  if (existing === undefined) {
    const other = readdirSync(folder).find(isClusterFile);
    if (other !== undefined) {
      throw new Error(`${path.join(folder, other)} belongs to another cluster: use another --data`);
    }
  }
  if (existing === undefined || existing.etcd !== shape.etcd)
    writeMarker(folder, { format: FORMAT, ...shape });
  const secretFile = path.join(folder, 'secret');
  drawSecret(secretFile);
  const addresses = addressesOf(shape);
  for (const address of addresses) {
    const plan = planOf(folder, address);
    writeConfig(plan, addresses, { secretFile, settings: { adminTokenFile } });
    rmSync(plan.logFile, { force: true });
  }
}

export function adminTokenFileOf(folder: string): string {
  return path.join(folder, 'dev-admin-token');
}

export function planOf(folder: string, address: ReplicaAddress): ReplicaPlan {
  const { id } = address;
  return {
    ...address,
    host: HOST,
    directory: path.join(folder, `replica-${id}`),
    configFile: fileOf(folder, id, 'json'),
    logFile: fileOf(folder, id, 'log'),
  };
}

/** Deletes only what a launcher created in the folder. */
export function deleteCluster(folder: string): void {
  if (!existsSync(folder)) return;
  if (readShape(folder) === undefined) {
    if (!readdirSync(folder).some(isClusterFile)) return;
    throw new Error(`no launcher created the cluster in ${folder}: nothing was deleted`);
  }
  const ours =
    /^replica-\d+(\.json|\.pid|\.log)?$|^shim-\d+$|^secret$|^dev-admin-token$|^links\.sock$|^cluster\.json\.tmp$/;
  for (const name of readdirSync(folder)) {
    if (ours.test(name)) rmSync(path.join(folder, name), { recursive: true });
  }
  deleteRecords(path.join(folder, 'founded'));
  // Delete `cluster.json` last, so that an interrupted deletion can be retried.
  rmSync(path.join(folder, 'cluster.json'));
}

function deleteRecords(founded: string): void {
  if (!existsSync(founded)) return;
  for (const name of readdirSync(founded)) {
    if (/^replica-\d+\.id/.test(name)) rmSync(path.join(founded, name));
  }
  if (readdirSync(founded).length === 0) rmdirSync(founded);
}

function isClusterFile(name: string): boolean {
  return /^replica-\d+$|^secret$/.test(name);
}

export function fileOf(folder: string, id: number, kind: 'json' | 'pid' | 'log'): string {
  return path.join(folder, `replica-${id}.${kind}`);
}

/** Appends to a replica's log. A full log is truncated, since it is not meant as an archive. */
export function appendLog(folder: string, id: number, line: string): void {
  const file = fileOf(folder, id, 'log');
  const bytes = statSync(file, { throwIfNoEntry: false })?.size ?? 0;
  if (bytes > MAX_LOG_BYTES) {
    const msg = 'this file was full: the lines before this one were deleted';
    writeFileSync(file, `${JSON.stringify({ level: 40, time: new Date(), replica: id, msg })}\n`);
  }
  appendFileSync(file, `${line}\n`);
}
