/** How much memory a replica may use, and how it is divided among keys, caches and buffers. */
import { totalmem } from 'node:os';
import { cgroupMemoryBytes } from './cgroup.ts';
import type { Config } from './settings-schema.ts';

const MIB = 1024 * 1024;
/** The lowest supported memory limit. Most of it is Node's own overhead, not our buffers. */
export const MIN_MEMORY_BYTES = 256 * MIB;
/** The memory limit at which caches and buffers reach their full size. */
const AMPLE_MEMORY_BYTES = 2048 * MIB;
/** Memory that a busy replica needs besides keys: code, caches, buffers and in-flight requests. */
const OTHER_BYTES = 384 * MIB;
const MIN_KEY_SHARE = 1 / 8;
/** By default, a port serves one watch for this much of the memory limit. An idle one takes less. */
const MEMORY_PER_WATCH = 16 * 1024;

/** The system's memory limit, cached so that every caller sees one value across config reloads. */
let systemBytes: number | undefined;

/** The memory limit: the setting if given, else the lower of the cgroup limit and total RAM. */
export function memoryLimitOf(setting: number | undefined): number {
  // Where there is no limit, Node reports 0 or a huge number.
  return (
    setting ??
    (systemBytes ??= Math.min(
      cgroupMemoryBytes(),
      process.constrainedMemory() || Infinity,
      totalmem(),
    ))
  );
}

/**
 * The memory budget for keys: half of the limit after fixed overhead, because a replica holds two
 * sets of keys while it fetches a snapshot.
 */
export function keyMemoryOf(limitBytes: number): number {
  return Math.floor(Math.max((limitBytes - OTHER_BYTES) / 2, limitBytes * MIN_KEY_SHARE));
}

/**
 * Computes cache and buffer sizes, which grow linearly with the memory limit up to a cap. Even the
 * minimum sizes fit the largest request. The sizes need not match across replicas.
 */
export function bufferSizesOf({ memoryBytes }: Pick<Config['limits'], 'memoryBytes'>) {
  const growth =
    (memoryLimitOf(memoryBytes) - MIN_MEMORY_BYTES) / (AMPLE_MEMORY_BYTES - MIN_MEMORY_BYTES);
  const between = (minMiB: number, maxMiB: number): number =>
    MIB * Math.floor(minMiB + (maxMiB - minMiB) * Math.min(1, Math.max(0, growth)));
  return {
    stateCacheBytes: between(8, 160),
    pendingBytes: between(8, 64),
    peerQueueBytes: between(8, 32),
    heldBodyBytes: between(16, 128),
    unsentBytes: between(16, 256),
    rangeBytes: between(16, 256),
    listBytes: between(1, 4),
    openBytes: between(16, 64),
    unflushedBytes: between(8, 32),
  };
}

function defaultWatchesOf({ memoryBytes }: Config['limits']): number {
  const bytes = Math.min(
    AMPLE_MEMORY_BYTES,
    Math.max(MIN_MEMORY_BYTES, memoryLimitOf(memoryBytes)),
  );
  return Math.floor(bytes / MEMORY_PER_WATCH);
}

export const SIZED_SETTINGS = ['stateCacheBytes', 'pendingBytes', 'peerQueueBytes'] as const;

/** Derives defaults from the memory limit for the settings that the operator left unset. */
export function withMemoryDefaults(
  config: Config,
  isGiven: (path: readonly string[]) => boolean,
): Config {
  const sizes = bufferSizesOf(config.limits);
  const limits = { ...config.limits };
  for (const name of SIZED_SETTINGS) if (!isGiven(['limits', name])) limits[name] = sizes[name];
  if (!isGiven(['limits', 'watches'])) limits.watches = defaultWatchesOf(limits);
  return { ...config, limits };
}
