/**
 * The entry point of `synod/server` and `synod`: starts replicas from a Node program, and
 * re-exports the client.
 *
 * Each replica is a separate process, so it and the program cannot block or crash each other. It
 * always exits when the program does. This module prints nothing and installs no signal handlers.
 */
/// <reference lib="esnext.disposable" preserve="true" />
import { checkOptions, FUNCTION, isRecord, kind, oneOf, TEXT } from '../client/arguments.ts';
import { type Cluster, type ClusterOptions, TemporaryCluster } from './cluster.ts';
import { LastingReplica, type Replica, type ReplicaSettings } from './replica.ts';
import type { LogEntry } from './child-process.ts';

export * from '../client/client.ts';
export type { Cluster, ClusterOptions, LogEntry, Replica, ReplicaSettings };

const MAX_REPLICAS = 9;
const OBJECT = kind('an object', isRecord);
const FLAG = kind('true or false', (value) => typeof value === 'boolean');

/** Starts a test cluster on free ports, with temporary data. Resolves once it accepts writes. */
export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  checkOptions('startCluster', options, {
    replicas: kind(
      `a whole number from 1 to ${MAX_REPLICAS}`,
      (count) => Number.isInteger(count) && Number(count) >= 1 && Number(count) <= MAX_REPLICAS,
    ),
    etcd: FLAG,
    timing: OBJECT,
    limits: OBJECT,
    leaseReads: FLAG,
    defaultConsistency: oneOf('linearizable', 'lease'),
    onLog: FUNCTION,
  });
  return TemporaryCluster.start(options);
}

/**
 * Starts a replica with persistent data, and restarts it whenever it fails. Resolves once its ports
 * are open, without waiting for its peers.
 */
export async function startReplica(settings: ReplicaSettings): Promise<Replica> {
  if (!isRecord(settings)) {
    throw new TypeError('startReplica: expected an object with replicaId, dataDir and members');
  }
  const { adminToken, client, onFailure, onLog, secret } = settings;
  checkOptions(
    'startReplica',
    { adminToken, client, onFailure, onLog, secret },
    { adminToken: TEXT, client: OBJECT, onFailure: FUNCTION, onLog: FUNCTION, secret: TEXT },
  );
  return LastingReplica.start(settings);
}
