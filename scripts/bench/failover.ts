/**
 * How long writes fail when the leader is lost: the time from the fault to the next acknowledged
 * write. The client tries one replica after another, including the lost leader, with a short
 * timeout.
 */
import { setTimeout as pause } from 'node:timers/promises';

import type { System, SystemReplica } from './system.ts';

/**
 * `ended` means SIGTERM, which lets the leader hand over. `killed` is SIGKILL, `stopped` is
 * SIGSTOP.
 */
export type Fault = 'ended' | 'killed' | 'stopped' | 'cut off' | 'transferred';

export interface FailoverTimes {
  readonly system: System['name'];
  readonly fault: Fault;
  readonly timesMs: readonly number[];
}

export interface FailoverPlan {
  readonly system: System;
  readonly fault: Fault;
  readonly repeats: number;
}

const ATTEMPT_LIMIT_MS = 100;
const BETWEEN_ATTEMPTS_MS = 2;
const GIVE_UP_MS = 30_000;
const SETTLED_WRITES = 20;
/** The fault happens at a random moment within a few heartbeats. */
const MAX_DELAY_MS = 500;

export async function timeFailovers(plan: FailoverPlan): Promise<FailoverTimes> {
  const timesMs: number[] = [];
  for (let repeat = 0; repeat < plan.repeats; repeat += 1) {
    await settle(plan.system);
    const leader = await plan.system.leader();
    await pause(Math.random() * MAX_DELAY_MS);
    const started = performance.now();
    await strike(plan.system, plan.fault, leader);
    await untilAcknowledged(plan.system, leader);
    timesMs.push(performance.now() - started);
    await heal(plan.system, plan.fault, leader);
    console.log(`${plan.system.name}: leader ${plan.fault}: ${timesMs.at(-1)?.toFixed(0)} ms`);
  }
  return { system: plan.system.name, fault: plan.fault, timesMs };
}

export async function strike(system: System, fault: Fault, leader: SystemReplica): Promise<void> {
  switch (fault) {
    case 'ended':
      return leader.child.signal('SIGTERM');
    case 'killed':
      return leader.child.signal('SIGKILL');
    case 'stopped':
      return leader.child.signal('SIGSTOP');
    case 'cut off':
      return system.isolate(leader.id);
    case 'transferred': {
      const replicas = system.replicas();
      return system.transfer(leader, replicas[leader.id % replicas.length] ?? leader);
    }
  }
}

export async function heal(system: System, fault: Fault, leader: SystemReplica): Promise<void> {
  switch (fault) {
    case 'ended':
    case 'killed':
      return system.restart(leader.id);
    case 'stopped':
      return leader.child.signal('SIGCONT');
    case 'cut off':
      return system.heal();
    case 'transferred':
      return undefined;
  }
}

/**
 * Waits until every replica is ready and takes writes, so that each fault hits a healthy cluster.
 */
export async function settle(system: System, limitMs = ATTEMPT_LIMIT_MS): Promise<void> {
  await system.ready(GIVE_UP_MS);
  const deadline = performance.now() + GIVE_UP_MS;
  let inARow = 0;
  while (inARow < SETTLED_WRITES) {
    if (performance.now() > deadline)
      throw new Error('the cluster did not recover from the last fault');
    const acknowledged = await Promise.all(
      system.replicas().map((replica) => attempt(system, replica, limitMs)),
    );
    inARow = acknowledged.every(Boolean) ? inARow + 1 : 0;
  }
}

async function untilAcknowledged(system: System, first: SystemReplica): Promise<void> {
  const replicas = system.replicas();
  const deadline = performance.now() + GIVE_UP_MS;
  let at = replicas.findIndex((replica) => replica.id === first.id);
  while (performance.now() < deadline) {
    const replica = replicas[at % replicas.length];
    if (replica !== undefined && (await attempt(system, replica))) return;
    at += 1;
    await pause(BETWEEN_ATTEMPTS_MS);
  }
  throw new Error(`no write was acknowledged within ${GIVE_UP_MS} ms`);
}

async function attempt(
  system: System,
  replica: SystemReplica,
  limitMs = ATTEMPT_LIMIT_MS,
): Promise<boolean> {
  try {
    return await system.put(replica, 'failover', limitMs);
  } catch {
    return false;
  }
}
