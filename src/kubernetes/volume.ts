/**
 * The volume of a replica's pod.
 *
 *   replica/             the data directory
 *   staged/              a new cluster that has never run
 *   replaced-ID-TIME/    the data directory of a cluster that a restore has replaced
 */
import { randomBytes } from 'node:crypto';
import { accessSync, constants, existsSync, renameSync, rmSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { dataWarnings } from '../cli/backup/new-member.ts';
import { levelPart, NEWEST_LEVEL } from '../paxos/cluster-level.ts';
import { type Address, majorities, type Membership } from '../paxos/membership.ts';
import { UsageError } from '../process/exit-status.ts';
import { messageOf } from '../runtime/errors.ts';
import { StorageError } from '../storage/database/storage-error.ts';
import { readGenesis, readIdentity, readLatest } from '../storage/directory/directory-reader.ts';
import { readFileIfThere } from '../storage/directory/optional-file.ts';
import { syncDirectory } from '../runtime/durable-directory.ts';
import type { NewReplica } from '../storage/directory/new-cluster.ts';
import type { ClusterRecord } from './cluster-record.ts';

export type Volume = Pick<PodVolume, keyof PodVolume>;

interface VolumeOptions {
  readonly root: string;
  readonly replicaId: number;
  readonly address: Address;
  /** The file with the key of an encrypted backup. */
  readonly identity: string | undefined;
  readonly shortRevisions?: boolean;
  readonly oldRights?: boolean;
  /** The file in which the kubelet keeps the pod's label `synod/serving`. */
  readonly servingFile: string;
  readonly say: (line: string) => void;
}

const CLUSTER_ID_BYTES = 16;
/** The name and the namespace of the release in the URL of a pod. */
const RELEASE_IN_URL = /[^.]+-replicas\.[^.]+\.svc/;

export class PodVolume {
  readonly #options: VolumeOptions;

  constructor(options: VolumeOptions) {
    this.#options = options;
  }

  /** `undefined` also for a damaged directory, which the replica reports when it opens it. */
  clusterIn(folder: 'replica' | 'staged'): string | undefined {
    return this.#membershipIn(folder)?.clusterId;
  }

  /** The address of the members that the data names, if they are the pods of another release. */
  copiedFrom(): string | undefined {
    const [own, ...stored] = [
      this.#options.address,
      ...(this.#membershipIn('replica')?.members ?? []),
    ].map(({ peerUrl }) => RELEASE_IN_URL.exec(peerUrl)?.[0]);
    return stored.includes(own) ? undefined : stored[0];
  }

  isServing(): boolean {
    return readFileIfThere(this.#options.servingFile) === 'true';
  }

  #membershipIn(folder: string): Membership | undefined {
    const path = join(this.#options.root, folder);
    refuseUnreadable(path);
    try {
      const identity = readIdentity(path, this.#options.replicaId);
      const genesis = identity && readGenesis(path, identity);
      return readLatest(path, genesis) ?? genesis;
    } catch (error) {
      if (error instanceof StorageError) return undefined;
      throw error;
    }
  }

  /** Whether a source is a path to which the operator has yet to copy a backup. */
  lacks(source: string): boolean {
    return isAbsolute(source) && !existsSync(source);
  }

  /** Returns the new path of the data directory. */
  setAside(): string {
    return this.#move('replica', `replaced-${this.clusterIn('replica') ?? 'none'}-${Date.now()}`);
  }

  useStaged(): void {
    if (existsSync(join(this.#options.root, 'replica'))) this.setAside();
    this.#move('staged', 'replica');
  }

  /** Builds a cluster of this one replica, and resolves with its id once it is durable. */
  async stage({
    archive,
    from,
    to,
  }: Pick<ClusterRecord, 'archive' | 'from' | 'to'>): Promise<
    Pick<ClusterRecord, 'cluster' | 'sourceCluster' | 'sourceRevision' | 'warning'>
  > {
    const { address, identity, oldRights, replicaId, root, say, shortRevisions } = this.#options;
    const replica = { dataDir: join(root, 'staged'), replicaId, address };
    rmSync(replica.dataDir, { recursive: true, force: true });
    if (from === '')
      return { cluster: await found(replica), sourceCluster: '', sourceRevision: '', warning: '' };
    // Loaded on demand, to keep every other start of a pod short.
    const { restoreReplicas } = await import('../cli/backup/restore.ts');
    const made = await restoreReplicas(
      from,
      { identity, oldRights, shortRevisions, to: to || undefined },
      replica,
    );
    say(`restored ${made.keys} keys of ${made.moment} from ${from}`);
    for (const warning of dataWarnings(made)) say(`warning: ${warning}`);
    const cluster = made.membership.clusterId;
    const source = { sourceCluster: made.head.clusterId, sourceRevision: `${made.head.revision}` };
    if (archive === '') return { cluster, ...source, warning: '' };
    const { newerArchive } = await import('./archives.ts');
    const warning = await newerArchive(archive, { ...made.head, wallMs: made.wallMs }).then(
      (newer) =>
        newer === undefined
          ? ''
          : `this cluster has started with ${made.moment}, but there is a newer archive: ${newer}. To use that, set restore.from to it, and restore.replaces=${cluster}`,
      (error: unknown) =>
        `${archive} may hold a newer archive than was restored: ${messageOf(error)}`,
    );
    if (warning !== '') say(`warning: ${warning}`);
    return { cluster, ...source, warning };
  }

  #move(from: string, to: string): string {
    const { root } = this.#options;
    renameSync(join(root, from), join(root, to));
    syncDirectory(root);
    return join(root, to);
  }
}

function refuseUnreadable(path: string): void {
  try {
    if (existsSync(path)) accessSync(path, constants.R_OK);
  } catch {
    throw new UsageError(
      `${path} belongs to another user than this pod runs as`,
      'after a change of runAsUser, podSecurityContext needs an fsGroup, and fsGroupChangePolicy: Always',
    );
  }
}

async function found({ address, dataDir, replicaId }: NewReplica): Promise<string> {
  const { openDataDirectory } = await import('../storage/directory/data-directory.ts');
  const directory = await openDataDirectory(dataDir, { replicaId });
  try {
    const clusterId = randomBytes(CLUSTER_ID_BYTES).toString('hex');
    const stored = directory.storeGenesis({
      clusterId,
      epoch: 1,
      members: [{ id: replicaId, incarnation: directory.incarnation, role: 'voter', ...address }],
      quorums: majorities(1),
      ...levelPart(NEWEST_LEVEL),
    });
    if (stored.type === 'refused') throw new StorageError(stored.reason);
    return clusterId;
  } finally {
    await directory.close();
  }
}
