import { totalmem } from 'node:os';
import { describe, expect, test } from 'vitest';
import { DEFAULT_HTTP_LIMITS } from '../../src/http/limits.ts';
import { cgroupMemoryBytes } from '../../src/config/cgroup.ts';
import { type Config, loadConfig } from '../../src/config/config.ts';
import { bufferSizesOf, keyMemoryOf, memoryLimitOf } from '../../src/config/memory-limit.ts';
import { memoryWarningsAtStart, type ProcessMemory } from '../../src/config/memory-warnings.ts';
import { configSchema } from '../../src/config/settings-schema.ts';
import { ETCD_LIMITS } from '../../src/etcd/limits.ts';
import { DEFAULT_REPLICA_LIMITS } from '../../src/replica/limits.ts';
import { replicaLimits } from '../../src/server/limits.ts';

const MIB = 1024 * 1024;
const MEMBER = { id: 1, peerUrl: 'http://127.0.0.1:7601', clientUrl: 'http://127.0.0.1:7600' };
const REQUIRED = { replicaId: 1, dataDir: 'data', members: [MEMBER] };

function limitsOf(limitMiB: number, others: object = {}): Config['limits'] {
  const settings = { ...REQUIRED, limits: { memoryBytes: limitMiB * MIB, ...others } };
  const loaded = loadConfig({ flags: [], env: {}, settings });
  if (loaded.type !== 'config') throw new Error(JSON.stringify(loaded));
  return loaded.config.limits;
}

test('the limit is the setting, or else what the system allows', () => {
  expect(memoryLimitOf(64 * MIB)).toBe(64 * MIB);
  expect(memoryLimitOf(undefined)).toBe(Math.min(cgroupMemoryBytes(), totalmem()));
});

test('the keys get the share that the docs give', () => {
  const shares = [256, 512, 1024, 2048].map((limit) => keyMemoryOf(limit * MIB) / MIB);
  expect(shares).toEqual([32, 64, 320, 832]);
});

test('the cache grows with the limit, unless its size is given', () => {
  const sizes = [4, 256, 512, 1024, 2048, 9999].map(
    (limit) => limitsOf(limit).stateCacheBytes / MIB,
  );
  expect(sizes).toEqual([8, 8, 29, 73, 160, 160]);
  expect(limitsOf(256, { stateCacheBytes: 160 * MIB })).toMatchObject({
    stateCacheBytes: 160 * MIB,
    pendingBytes: 8 * MIB,
    peerQueueBytes: 8 * MIB,
  });
});

test('the watch limit grows with the memory limit, unless it is given', () => {
  const watches = [4, 256, 512, 1024, 2048, 9999].map((limit) => limitsOf(limit).watches);
  expect(watches).toEqual([16_384, 16_384, 32_768, 65_536, 131_072, 131_072]);
  expect(limitsOf(256, { watches: 200_000 }).watches).toBe(200_000);
});

test('with ample memory, each buffer has the default size of its part', () => {
  const sizes = bufferSizesOf({ memoryBytes: 2048 * MIB });
  const { core, unflushedBytes } = DEFAULT_REPLICA_LIMITS;
  const { limits } = configSchema.parse(REQUIRED);
  expect({
    ...DEFAULT_HTTP_LIMITS,
    ...ETCD_LIMITS,
    ...core,
    unflushedBytes,
    ...limits,
  }).toMatchObject(sizes);
});

test.each([
  [1_000, 2_000],
  [200_000, 400_000],
  [100 * MIB, MIB],
])('at %i bytes a second, a chunk of a snapshot has %i', (snapshotBytesPerSecond, chunkBytes) => {
  const config = configSchema.parse({ ...REQUIRED, limits: { snapshotBytesPerSecond } });
  expect(replicaLimits(config).snapshots.chunkBytes).toBe(chunkBytes);
});

function allowing(allowedMiB: number, assumedMiB = allowedMiB, nodeOptions = ''): ProcessMemory {
  return { allowedBytes: allowedMiB * MIB, assumedBytes: assumedMiB * MIB, nodeOptions };
}

describe('the start', () => {
  const { memoryBytes: _, ...unset } = limitsOf(256);
  const OPTIONS = '--max-semi-space-size=2 --max-old-space-size=256';

  test.each([
    [
      'a small cgroup',
      unset,
      allowing(128),
      /128 MiB is below the minimum of 256 MiB.*more memory/,
    ],
    [
      'a small setting',
      limitsOf(32),
      allowing(8192),
      /below the minimum.*raise limits.memoryBytes/,
    ],
    ['a setting above the cgroup', limitsOf(1024), allowing(512), /allows only 512 MiB/],
    [
      'a large cache',
      limitsOf(256, { stateCacheBytes: 160 * MIB }),
      allowing(256),
      /^limits.stateCacheBytes/,
    ],
    ['a cgroup that Node does not see', unset, allowing(256, 8192), OPTIONS],
    ['a setting that Node does not see', limitsOf(256), allowing(8192), OPTIONS],
  ])('warns of %s', (_name, limits, memory, warning) => {
    expect(memoryWarningsAtStart(limits, memory)).toEqual([expect.stringMatching(warning)]);
  });

  test.each([
    ['the minimum', allowing(256)],
    ['a heap that the operator has sized', allowing(256, 8192, OPTIONS)],
    ['a limit with room for any heap', allowing(1024, 8192)],
  ])('does not warn of %s', (_name, memory) => {
    expect(memoryWarningsAtStart(unset, memory)).toEqual([]);
  });
});
