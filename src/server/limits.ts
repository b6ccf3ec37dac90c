/** Turns the settings into the limits of each part of the server. */
import { DEFAULT_API_LIMITS } from '../api/limits.ts';
import { MAX_TTL_MS } from '../kv/lifetime.ts';
import type { Config } from '../config/config.ts';
import { LEADERLESS_TIMEOUTS } from '../etcd/limits.ts';
import type { EtcdPortOptions } from '../etcd/port.ts';
import type { HttpOptions } from '../http/context.ts';
import { DEFAULT_HTTP_LIMITS, type HttpLimits } from '../http/limits.ts';
import { DEFAULT_CORE_LIMITS } from '../paxos/core-limits.ts';
import { DEFAULT_REPLICA_LIMITS, type ReplicaLimits } from '../replica/limits.ts';
import { maxConnectionsOf } from '../config/connection-limit.ts';
import { bufferSizesOf, keyMemoryOf, memoryLimitOf } from '../config/memory-limit.ts';
import type { DiskMarks } from '../storage/directory/disk-monitor.ts';
import type { StateOptions } from '../storage/state/state-options.ts';

/**
 * The fractions of the shutdown timeout (`closeMs`) for draining requests and for closing the
 * replica. The rest is a safety margin.
 */
const DRAIN_SHARE = 0.5;
const STOP_SHARE = 0.25;

/** Flushes age the history, so a short one needs them sooner, and a small one without delay. */
const FLUSHES_PER_HISTORY = 10;
const SMALL_HISTORY = { revisions: 1_000, bytes: 16 * 1024 * 1024 };

function flushTimes(
  { historyMs, stateFlushMs }: Config['timing'],
  { historyBytes, historyRevisions }: Config['limits'],
): Pick<ReplicaLimits, 'flushMs' | 'quietFlushMs'> {
  const { flushMs, quietFlushMs } = DEFAULT_REPLICA_LIMITS;
  const isSmall = historyRevisions < SMALL_HISTORY.revisions || historyBytes < SMALL_HISTORY.bytes;
  if (stateFlushMs !== undefined || isSmall)
    return { flushMs: stateFlushMs ?? flushMs, quietFlushMs: 0 };
  return { flushMs, quietFlushMs: Math.min(quietFlushMs, historyMs / FLUSHES_PER_HISTORY) };
}

export function replicaLimits({ leaseReads, timing, limits }: Config): ReplicaLimits {
  const { openBytes, unflushedBytes } = bufferSizesOf(limits);
  const leaderTimeoutTicks = Math.ceil(timing.leaderTimeoutMs / timing.tickMs);
  return {
    ...DEFAULT_REPLICA_LIMITS,
    core: {
      ...DEFAULT_CORE_LIMITS,
      openBytes,
      heartbeatTicks: Math.max(1, Math.round(timing.heartbeatMs / timing.tickMs)),
      leaderTimeoutTicks,
      leaseGrantMs: leaseReads ? leaderTimeoutTicks * timing.tickMs : 0,
      leaseDriftPerMille: timing.leaseDriftPerMille,
      proposalWindow: limits.proposalWindow,
    },
    tickMs: timing.tickMs,
    restMs: timing.restMs,
    maxTimeoutFactor: timing.maxTimeoutFactor,
    noLeaderMs: Math.max(DEFAULT_REPLICA_LIMITS.noLeaderMs, 2 * timing.leaderTimeoutMs),
    slotBytes: limits.slotBytes,
    pendingBytes: limits.pendingBytes,
    unflushedBytes,
    keyMemoryBytes: keyMemoryOf(memoryLimitOf(limits.memoryBytes)),
    ...flushTimes(timing, limits),
    logMargins: {
      slots: limits.logSlots,
      bytes: limits.logBytes,
      ageMs: timing.logAgeMs,
      chainBytes: limits.logChainBytes,
      heldBytes: limits.logHeldBytes,
    },
    snapshots: {
      ...DEFAULT_REPLICA_LIMITS.snapshots,
      // After two seconds, a receiver abandons a chunk if the link was interrupted.
      chunkBytes: Math.min(limits.snapshotChunkBytes, 2 * limits.snapshotBytesPerSecond),
      bytesPerSecond: limits.snapshotBytesPerSecond,
      idleMs: timing.snapshotIdleMs,
    },
  };
}

/** The limits shown to clients, besides those of the HTTP port. */
export function limitsShown(config: Config): NonNullable<HttpOptions['otherLimits']> {
  return { ...settingsShown(config), ...replicaLimitsShown(DEFAULT_REPLICA_LIMITS) };
}

/**
 * Limits that are named like their settings. `clientConnections` is left out, because
 * the client port may have a lower limit.
 */
function settingsShown({ limits, timing }: Config) {
  const { clientConnections: _, ...others } = limits;
  return {
    ...others,
    memoryBytes: memoryLimitOf(limits.memoryBytes),
    historyMs: timing.historyMs,
    logAgeMs: timing.logAgeMs,
  };
}

/** The limits of the replica that clients can run into. */
function replicaLimitsShown(limits: ReplicaLimits): Readonly<Record<string, number>> {
  const { leases, idempotency, sampledMessagesPerSecond, tracedWrites, untakenEvents } = limits;
  const kept = { idempotencyEntries: idempotency.entries, idempotencyBytes: idempotency.bytes };
  const locks = { leases: leases.leases, lockWaiters: leases.waiters, ttlMs: MAX_TTL_MS };
  return { sampledMessagesPerSecond, tracedWrites, untakenEvents, ...kept, ...locks };
}

/** A port takes one request in flight for this much of its memory for bodies. */
const REQUEST_BYTES = 4096;

export function httpLimits(config: Config): HttpLimits {
  const { limits, timing } = config;
  const { heldBodyBytes, listBytes, unsentBytes } = bufferSizesOf(limits);
  return {
    ...DEFAULT_HTTP_LIMITS,
    heldBodyBytes,
    inFlightRequests: heldBodyBytes / REQUEST_BYTES,
    listBytes,
    unsentBytes,
    valueBytes: limits.valueBytes,
    listItems: limits.listItems,
    watches: limits.watches,
    listItemsByDefault: Math.min(DEFAULT_HTTP_LIMITS.listItemsByDefault, limits.listItems),
    connections: Math.min(limits.clientConnections, maxConnectionsOf(config)),
    requestMs: timing.requestMs,
    drainMs: DRAIN_SHARE * timing.closeMs,
  };
}

export function etcdLimits(config: Config): EtcdPortOptions['limits'] {
  return {
    ...httpLimits(config),
    headerBytes: DEFAULT_API_LIMITS.headerBytes,
    rangeBytes: bufferSizesOf(config.limits).rangeBytes,
    transactionOperations: config.limits.etcdTxnOperations,
    leaderlessMs: LEADERLESS_TIMEOUTS * config.timing.leaderTimeoutMs,
  };
}

export function stateLimits(config: Config): StateOptions {
  return {
    cacheBytes: config.limits.stateCacheBytes,
    historyMs: config.timing.historyMs,
    historyRevisions: config.limits.historyRevisions,
    historyBytes: config.limits.historyBytes,
  };
}

export function diskMarks({ limits }: Config): DiskMarks {
  return {
    softBytes: limits.diskSoftBytes,
    hardBytes: limits.diskHardBytes,
    reserveBytes: limits.diskReserveBytes,
  };
}

/** How long the replica may take to close. */
export function stopMsOf({ timing }: Config): number {
  return STOP_SHARE * timing.closeMs;
}
