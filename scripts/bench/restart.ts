/** How long replicas need to restart with their data after SIGKILL. */
import { setTimeout as pause } from 'node:timers/promises';

import type { System } from './system.ts';

export interface RestartTimes {
  readonly system: System['name'];
  readonly what: 'one follower, to ready' | 'all at once, to ready' | 'all at once, to a write';
  readonly timesMs: readonly number[];
}

const REPEATS = 3;
const LIMIT_MS = 120_000;
const ATTEMPT_LIMIT_MS = 500;
const BETWEEN_ATTEMPTS_MS = 5;

export async function timeFollowerRestarts(system: System): Promise<RestartTimes> {
  const timesMs: number[] = [];
  for (let repeat = 0; repeat < REPEATS; repeat += 1) timesMs.push(await restartFollower(system));
  return { system: system.name, what: 'one follower, to ready', timesMs };
}

export async function timeClusterRestarts(system: System): Promise<readonly RestartTimes[]> {
  const all: { readyMs: number; writeMs: number }[] = [];
  for (let repeat = 0; repeat < REPEATS; repeat += 1) all.push(await restartAll(system));
  const { name } = system;
  return [
    { system: name, what: 'all at once, to ready', timesMs: all.map(({ readyMs }) => readyMs) },
    { system: name, what: 'all at once, to a write', timesMs: all.map(({ writeMs }) => writeMs) },
  ];
}

async function restartFollower(system: System): Promise<number> {
  const leader = await system.leader();
  const follower = system.replicas().find((replica) => replica.id !== leader.id);
  if (follower === undefined) return Number.NaN;
  follower.child.signal('SIGKILL');
  await follower.child.ended;
  const started = performance.now();
  await system.restart(follower.id);
  await system.ready(LIMIT_MS);
  return performance.now() - started;
}

async function restartAll(system: System): Promise<{ readyMs: number; writeMs: number }> {
  const replicas = system.replicas();
  for (const replica of replicas) replica.child.signal('SIGKILL');
  await Promise.all(replicas.map((replica) => replica.child.ended));
  const started = performance.now();
  for (const replica of replicas) await system.restart(replica.id);
  const [writeMs, readyMs] = await Promise.all([
    firstWrite(system).then(() => performance.now() - started),
    system.ready(LIMIT_MS).then(() => performance.now() - started),
  ]);
  return { readyMs, writeMs };
}

async function firstWrite(system: System): Promise<void> {
  const deadline = performance.now() + LIMIT_MS;
  for (;;) {
    for (const replica of system.replicas()) {
      if (performance.now() > deadline) throw new Error(`no write within ${LIMIT_MS} ms`);
      try {
        if (await system.put(replica, 'restart', ATTEMPT_LIMIT_MS)) return;
      } catch {
        await pause(BETWEEN_ATTEMPTS_MS);
      }
    }
  }
}
