/** The interface through which the benchmark uses a cluster of Synod or etcd. */
import type { Child } from '../../src/dev/processes/child.ts';
import {
  processorSeconds,
  residentMiB,
  threadsMs,
} from '../../test/harness/processes/process-usage.ts';

export interface SystemReplica {
  readonly id: number;
  readonly clientUrl: string;
  /** Speaks etcd's API. */
  readonly etcdUrl: string;
  /** The same over TLS, if the cluster has certificates. */
  readonly tlsUrl?: string;
  readonly child: Child;
}

/** One certificate for all ports. Replicas use only TLS; `etcdUrl` stays plain, for the set-up. */
export interface TlsFiles {
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
}

export const SYSTEM_NAMES = ['synod', 'etcd'] as const;
export type SystemName = (typeof SYSTEM_NAMES)[number];

export interface System {
  readonly name: SystemName;
  /** What clients need, if the cluster has TLS and access control. */
  readonly access?: { readonly ca: string; readonly token: string };
  replicas(): readonly SystemReplica[];
  leader(): Promise<SystemReplica>;
  /** Waits for the replica's process to end, and starts it again with its data. */
  restart(id: number): Promise<void>;
  /** Waits until each replica is ready. */
  ready(limitMs: number): Promise<void>;
  /** Returns whether the write was acknowledged. Rejects after `limitMs`. */
  put(replica: SystemReplica, key: string, limitMs: number): Promise<boolean>;
  /** The term, or the round of the ballot, in which the replica leads; `undefined` if it does not. */
  termLedBy(replica: SystemReplica): Promise<number | undefined>;
  /** Asks the leader to hand over. Rejects if it does not. */
  transfer(leader: SystemReplica, to: SystemReplica): Promise<void>;
  /** Cuts a replica off from the others, until `heal`. The cluster must have links. */
  isolate(id: number): void;
  heal(): void;
  stop(): Promise<void>;
}

export const STOP_LIMIT_MS = 10_000;

/** Of all replicas together, since they started. */
export function clusterCpuMs(system: System): number {
  return system.replicas().reduce((sum, { child }) => sum + 1_000 * processorSeconds(child.pid), 0);
}

/** The same for short measurements. It leaves out threads that have ended. */
export function exactCpuMs(system: System): number {
  return system.replicas().reduce((sum, { child }) => sum + threadsMs(child.pid), 0);
}

export async function leaderMiB(system: System): Promise<number> {
  return residentMiB((await system.leader()).child.pid);
}

/** Sends SIGTERM, and SIGKILL to processes that are still running after the limit. */
export async function stopAll(children: readonly Child[]): Promise<void> {
  for (const child of children) {
    child.signal('SIGCONT');
    child.signal('SIGTERM');
  }
  const timer = setTimeout(() => {
    for (const child of children) child.signal('SIGKILL');
  }, STOP_LIMIT_MS);
  await Promise.all(children.map((child) => child.ended));
  clearTimeout(timer);
}
