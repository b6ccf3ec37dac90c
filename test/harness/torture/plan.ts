/** Finds the requested workloads and faults by name, and defines the profiles. */
import type { Fault } from './fault.ts';
import type { Needs } from './needs.ts';
import { FAULTS, findFault } from './faults/catalogue.ts';
import { UsageError } from '../../../src/process/exit-status.ts';
import type { TortureOptions } from './options.ts';
import { findWorkload, WORKLOADS } from './workloads/catalogue.ts';
import { partsOf, type Workload } from './workload.ts';

export interface RequestedRun {
  readonly workloads: readonly Workload[];
  readonly faults: readonly Fault[];
  readonly minutes: number;
  readonly name: string;
  readonly needs: Needs;
}

const QUICK_MINUTES = 3;
const SOAK_MINUTES = 60;
const DEFAULT_MINUTES = 1;
const QUICK_FAULTS = ['kill', 'pause', 'partition', 'slow', 'disk-errors', 'damaged-files'];
/**
 * In an hour with all faults, the state grows. With the usual history and the low transfer rate of
 * `snapshot`, a snapshot would take longer than the time until the next fault. So history is kept for a
 * shorter time, and snapshots are sent faster.
 */
const SOAK_NEEDS: Needs = {
  settings: {
    timing: { historyMs: 30_000 },
    limits: { snapshotBytesPerSecond: 8_388_608, snapshotChunkBytes: 262_144 },
  },
};
const DEFAULT_WORKLOADS = ['register', 'counter'];
const DEFAULT_FAULTS = ['kill', 'pause', 'partition', 'slow'];

/** Throws a `UsageError` if a workload or fault does not exist. */
export function requestedRun(options: TortureOptions): RequestedRun {
  const { profile } = options;
  const isLong = profile === 'soak';
  const minutes = isLong ? SOAK_MINUTES : profile === 'quick' ? QUICK_MINUTES : DEFAULT_MINUTES;
  const usual = profile === undefined ? DEFAULT_WORKLOADS : ['all'];
  const usualFaults = isLong ? ['all'] : profile === 'quick' ? QUICK_FAULTS : DEFAULT_FAULTS;
  const workloads = workloadsOf(options.workloads ?? usual);
  const faults = faultsOf(options.faults ?? usualFaults);
  const asked = [...(options.workloads ?? usual), ...(options.faults ?? usualFaults)];
  return {
    workloads,
    faults,
    minutes: options.minutes ?? minutes,
    name: options.name ?? profile ?? asked.join('-').toLowerCase(),
    needs: isLong ? SOAK_NEEDS : {},
  };
}

/** `all` stands for `mix`. A mix is replaced by its parts. */
export function workloadsOf(names: readonly string[]): readonly Workload[] {
  return names.flatMap((name) => {
    const found = findWorkload(name === 'all' ? 'mix' : name);
    if (found === undefined) {
      throw new UsageError(`--workload: must be one of ${namesOf(WORKLOADS)}, not "${name}"`);
    }
    return partsOf(found);
  });
}

export function faultsOf(names: readonly string[]): readonly Fault[] {
  return names.flatMap((name) => {
    if (name === 'all') return FAULTS;
    if (name === 'none') return [];
    const found = findFault(name);
    if (found === undefined)
      throw new UsageError(`--fault: must be one of ${namesOf(FAULTS)}, not "${name}"`);
    return [found];
  });
}

/** Turns a number such as `N5` into the fault's name. Unknown strings are returned unchanged. */
export function faultName(nameOrId: string): string {
  return findFault(nameOrId)?.name ?? nameOrId;
}

export function workloadName(nameOrId: string): string {
  return findWorkload(nameOrId)?.name ?? nameOrId;
}

function namesOf(known: readonly { readonly name: string }[]): string {
  return known.map(({ name }) => name).join(', ');
}
