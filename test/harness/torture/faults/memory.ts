/** Measures the memory of the replicas during a fault. */
import { residentMiB } from '../../processes/process-usage.ts';
import type { FaultContext } from '../fault.ts';

export interface Resident {
  readonly id: number;
  readonly mib: number;
}

const SAMPLE_MS = 250;

/** The highest value of any replica during this time, or until the run is over. */
export async function mostMemory(context: FaultContext, ms: number): Promise<Resident> {
  const until = performance.now() + ms;
  let most: Resident = { id: 0, mib: 0 };
  while (performance.now() < until && !context.isOver()) {
    for (const { child, id } of context.cluster.members()) {
      const mib = residentMiB(child.pid);
      if (mib > most.mib) most = { id, mib };
    }
    await context.lasts(SAMPLE_MS);
  }
  return most;
}

/** `undefined` if the memory stayed within the limit. */
export function memoryFinding({ id, mib }: Resident, limitMiB: number): string | undefined {
  return mib <= limitMiB
    ? undefined
    : `replica ${id} needed ${Math.round(mib)} MiB; the limit is ${limitMiB} MiB`;
}
