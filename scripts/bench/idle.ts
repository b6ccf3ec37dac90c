/** The CPU time that clusters use while no client asks for anything. */
import { setTimeout as pause } from 'node:timers/promises';

import { clusterCpuMs, type System } from './system.ts';

export interface IdleCost {
  readonly system: System['name'];
  /** Of all replicas together, in one round. */
  readonly msPerSecond: number;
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
  const beforeMs = clusterCpuMs(system);
  await pause(seconds * 1_000);
  return { system: system.name, msPerSecond: (clusterCpuMs(system) - beforeMs) / seconds };
}

/** The figures of one system, one for each round. */
export function idleCostsOf(costs: readonly IdleCost[], name: System['name']): readonly number[] {
  return costs.filter(({ system }) => system === name).map(({ msPerSecond }) => msPerSecond);
}
