/**
 * Gives a process a scheduling group of its own, as a container has. Linux makes one for each
 * session ("autogroup"), which needs no privileges, but ignores it inside a CPU control group.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { startChild } from '../../src/dev/processes/child.ts';
import { UsageError } from '../../src/process/exit-status.ts';
import { mainThreadMs, unlessGone } from '../../test/harness/processes/process-usage.ts';
import { BUSY_LOOP } from './busy-machine.ts';
import { median } from './latency.ts';

/** Goes before a command, whose process keeps its id. */
export const IN_OWN_GROUP = ['setsid'] as const;
const RIVALS = 6;
const RACE_MS = 1_000;

/**
 * Lets loops compete for one core. One with a group of its own should get as much time as all the
 * others together. Rejects unless it gets half of that.
 */
export async function expectGroupsWork(prefix: readonly string[] = IN_OWN_GROUP): Promise<void> {
  const status = unlessGone(() => readFileSync('/proc/self/status', 'utf8')) ?? '';
  const core = /^Cpus_allowed_list:\s+(\d+)/m.exec(status)?.[1] ?? '0';
  const loops = [prefix, ...Array.from({ length: RIVALS }, () => [])].map((before) =>
    startChild('taskset', ['-c', core, ...before, 'sh', '-c', BUSY_LOOP], {
      output: console.error,
    }),
  );
  await pause(RACE_MS);
  const [ownMs = 0, ...othersMs] = loops.map(({ pid }) => mainThreadMs(pid));
  for (const loop of loops) loop.signal('SIGKILL');
  await Promise.all(loops.map(({ ended }) => ended));
  if (ownMs > (RIVALS / 2) * median(othersMs)) return;
  throw new UsageError(
    'the part "grouped" of "calm" needs a scheduling group for each session, which is not in effect',
    'Run it on Linux with kernel.sched_autogroup_enabled=1, outside any CPU control group, or leave it out with --calm.',
  );
}

/** Throws if two of these processes share a group, or one shares that of this process. */
export function expectOwnGroups(pids: readonly number[]): void {
  const groups = [process.pid, ...pids].map((pid) =>
    readFileSync(`/proc/${pid}/autogroup`, 'utf8'),
  );
  if (new Set(groups).size < groups.length)
    throw new Error('a replica shares its scheduling group');
}
