/** `--profile production`: the cluster of `synod init`, with every feature in use at once. */
import type { Cell } from '../cell.ts';
import type { TortureOptions } from '../options.ts';
import { counterWorkload } from '../workloads/counter.ts';
import { registerWorkload } from '../workloads/register.ts';
import { watchWorkload } from '../workloads/watch.ts';
import { READ_LEASE_MS } from './features.ts';
import { GROWTH_MINUTES } from './growth.ts';
import { outages } from './outages.ts';
import { VISITORS } from './visitors.ts';

const MIB = 1024 * 1024;
/** Together with the visitors, a run takes about half a core. */
const PACE = { prefix: 'mix-', callsPerSecond: 2, isSkewed: true };
/** With their defaults, these take hours to fill, and until then look like a leak. */
const LIMITS = {
  stateCacheBytes: MIB,
  historyBytes: 16 * MIB,
  logBytes: 32 * MIB,
  logChainBytes: 32 * MIB,
};

export function productionCell({
  keepsData,
  minutes = GROWTH_MINUTES,
  name,
  seed,
}: TortureOptions): Cell {
  return {
    name: name ?? 'production',
    isProduction: true,
    workloads: [
      registerWorkload({ ...PACE, callsPerSecond: 8 }),
      counterWorkload(PACE),
      watchWorkload(PACE),
      VISITORS,
    ],
    faults: outages(Math.min(1, minutes / GROWTH_MINUTES)),
    minutes,
    seed,
    replicas: 3,
    readLeaseMs: READ_LEASE_MS,
    network: 'loopback',
    etcd: 'some',
    needs: { settings: { limits: LIMITS } },
    keepsData,
  };
}
