/**
 * The memory limit that Linux enforces on this process. `process.constrainedMemory` reads only the
 * process's own cgroup, but the limit is often on an ancestor, such as a systemd slice or a pod.
 */
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';

/** Reads a text file, returning an empty string if it is unreadable. */
type ReadFile = (path: string) => string;

export interface MemoryCgroup {
  readonly version: 1 | 2;
  /** The directory of the process's cgroup, then those of its ancestors that are mounted. */
  readonly directories: readonly string[];
}

/** The lowest memory limit of the cgroup and its ancestors. Huge or `Infinity` if unlimited. */
export function cgroupMemoryBytes(read: ReadFile = readIfPossible): number {
  const cgroup = memoryCgroup(read);
  if (cgroup === undefined) return Infinity;
  const limits = cgroup.directories.flatMap((directory) =>
    cgroup.version === 1
      ? // This figure includes the ancestors that a container cannot see.
        [
          /^hierarchical_memory_limit (\d+)$/m.exec(read(`${directory}/memory.stat`))?.[1],
          read(`${directory}/memory.limit_in_bytes`),
        ]
      : // Above `memory.high`, Linux throttles the process until it misses its heartbeats.
        [read(`${directory}/memory.max`), read(`${directory}/memory.high`)],
  );
  return Math.min(...limits.map(Number).filter((bytes) => bytes > 0));
}

/** Finds the process's memory cgroup. Prefers cgroup v1 if that has the memory controller. */
export function memoryCgroup(read: ReadFile = readIfPossible): MemoryCgroup | undefined {
  const memberships = read('/proc/self/cgroup');
  const inVersion1 = /^\d+:(?:\w+,)*memory(?:,\w+)*:(.+)$/m.exec(memberships)?.[1];
  const path = inVersion1 ?? /^0::(.+)$/m.exec(memberships)?.[1];
  if (path === undefined) return undefined;
  const version = inVersion1 === undefined ? 2 : 1;
  const fileSystem = version === 1 ? / - cgroup \S+ \S*\bmemory\b/ : / - cgroup2 /;
  for (const mount of read('/proc/self/mountinfo').split('\n')) {
    if (!fileSystem.test(mount)) continue;
    // A container may mount only part of the cgroup hierarchy: the subtree at `root`.
    const [root = '', mountPoint = ''] = mount.split(' ').slice(3).map(unescaped);
    const names = posix.relative(root, path).split('/').filter(Boolean);
    if (names[0] === '..') continue;
    const below = names.map((_, depth) => posix.join(mountPoint, ...names.slice(0, depth + 1)));
    return { version, directories: [mountPoint, ...below].toReversed() };
  }
  return undefined;
}

/** `mountinfo` writes spaces and backslashes in octal. */
function unescaped(field: string): string {
  return field.replaceAll(/\\([0-7]{3})/g, (_, code: string) =>
    String.fromCodePoint(Number.parseInt(code, 8)),
  );
}

function readIfPossible(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    // The file may be missing: this is not Linux, or the cgroup has no memory controller.
    return '';
  }
}
