import { expect, test } from 'vitest';
import { cgroupMemoryBytes } from '../../src/config/cgroup.ts';

const V2 = '30 25 0:26 / /cg rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate';
const CPU = '37 36 0:33 / /cpu rw - cgroup cgroup rw,cpu';
const v1 = (root: string): string => `40 36 0:36 ${root} /mem rw - cgroup cgroup rw,memory`;

test.each<[string, string, string[], Record<string, string>]>([
  ['v2: its own', '0::/a/b', [V2], { '/cg/a/b/memory.max': '100\n', '/cg/a/memory.max': '200\n' }],
  [
    'v2: of a parent',
    '0::/a/b',
    [V2],
    { '/cg/a/b/memory.max': 'max\n', '/cg/a/memory.max': '100\n' },
  ],
  [
    'v2: a lower one further up',
    '0::/a/b/c',
    [V2],
    { '/cg/a/b/c/memory.max': '200\n', '/cg/a/memory.max': '100\n' },
  ],
  [
    'v2: where throttling begins',
    '0::/a',
    [V2],
    { '/cg/a/memory.max': '200\n', '/cg/a/memory.high': '100\n' },
  ],
  ['v2: in a cgroup namespace', '0::/', [V2], { '/cg/memory.max': '100\n' }],
  [
    'v1 beside v2: of a parent',
    '4:memory:/a/b\n1:cpu:/\n0::/',
    [V2, CPU, v1('/')],
    {
      '/mem/a/b/memory.limit_in_bytes': '9223372036854771712\n',
      '/mem/a/memory.limit_in_bytes': '100\n',
    },
  ],
  [
    'v1: of a parent that is not mounted',
    '4:cpu,memory:/pod/a\\x2db',
    [v1('/other'), v1('/pod/a\\134x2db')],
    { '/mem/memory.stat': 'rss 5\nhierarchical_memory_limit 100\n' },
  ],
])('finds the limit, %s', (_, memberships, mounts, others) => {
  const files: Record<string, string> = {
    '/proc/self/cgroup': `${memberships}\n`,
    '/proc/self/mountinfo': `${mounts.join('\n')}\n`,
    ...others,
  };
  expect(cgroupMemoryBytes((path) => files[path] ?? '')).toBe(100);
});

test('finds no limit without cgroups', () => expect(cgroupMemoryBytes(() => '')).toBe(Infinity));
