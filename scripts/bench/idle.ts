/** The CPU time and the wake-ups of clusters while no client asks for anything. */
import { setTimeout as pause } from 'node:timers/promises';

import { wakeUps } from '../../test/harness/processes/process-usage.ts';
import { clusterCpuMs, type System } from './system.ts';

export interface IdleCost {
  readonly system: System['name'];
  /** Of all replicas together, in one round. */
  readonly msPerSecond: number;
  /** Of the main threads together. Absent for etcd, which works on any of its threads. */
  readonly wakeUpsPerSecond?: number;
}

/** Measures all systems at the same time. The round after their start does not count. */
export async function measureIdle(
  systems: readonly System[],
  { rounds, seconds }: { readonly rounds: number; readonly seconds: number },
): Promise<readonly IdleCost[]> {
  const costs: IdleCost[] = [];
  await pause(seconds * 1_000);
  for (let round = 0; round < rounds; round += 1) {
    costs.push(...(await Promise.all(systems.map((system) => idleRound(system, seconds)))));
  }
  return costs;
}

async function idleRound(system: System, seconds: number): Promise<IdleCost> {
  const woken = (): number =>
    system.replicas().reduce((sum, { child }) => sum + wakeUps(child.pid), 0);
  const [beforeMs, wokenBefore] = [clusterCpuMs(system), woken()];
  await pause(seconds * 1_000);
  const cost = { system: system.name, msPerSecond: (clusterCpuMs(system) - beforeMs) / seconds };
  if (system.name === 'etcd') return cost;
  return { ...cost, wakeUpsPerSecond: (woken() - wokenBefore) / seconds };
}

/** Synod's figures, one for each round. */
export function idleWakeUpsOf(costs: readonly IdleCost[]): readonly number[] {
  return costs.flatMap(({ wakeUpsPerSecond }) => wakeUpsPerSecond ?? []);
}

/** The figures of one system, one for each round. */
export function idleCostsOf(costs: readonly IdleCost[], name: System['name']): readonly number[] {
  return costs.filter(({ system }) => system === name).map(({ msPerSecond }) => msPerSecond);
}
