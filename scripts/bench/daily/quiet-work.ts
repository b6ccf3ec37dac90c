/** What a cluster costs that has little to do: puts that come one at a time. */
import { setTimeout as sleep } from 'node:timers/promises';
import { drawValue } from '../requests.ts';
import { exactCpuMs } from '../system.ts';
import type { Client } from './client.ts';
import type { Rows } from './costs.ts';
import { atRate, medianMs, type Workload } from './workloads.ts';

const VALUE_BYTES = 256;
const KEYS = 1_000;

export const QUIET_ROWS: Rows = {
  'CPU per second at 2 puts a second': cpuAtRate(2),
  'CPU per second at 20 puts a second': cpuAtRate(20),
  'lone put at the leader': (run) => medianMs(run, () => put(run.leader)),
  'lone put at a follower': (run) => medianMs(run, () => put(run.follower)),
  'CPU for a lone put at the leader': cpuOfPut('leader'),
  'CPU for a lone put at a follower': cpuOfPut('follower'),
};

/** The keys are apart from those of daily work, whose values must keep their size. */
function put(client: Client): Promise<unknown> {
  const key = Buffer.from(`quiet/${Math.floor(Math.random() * KEYS)}`);
  return client.ask('Put', { key, value: drawValue(VALUE_BYTES) });
}

/** The puts go to each replica in turn. The pause after the last one counts too. */
function cpuAtRate(perSecond: number): Workload {
  return async (run) => {
    const [beforeMs, startMs] = [exactCpuMs(run.system), performance.now()];
    await Promise.all([atRate(run, perSecond, put), sleep(1_000 * run.seconds)]);
    return (1_000 * (exactCpuMs(run.system) - beforeMs)) / (performance.now() - startMs);
  };
}

function cpuOfPut(replica: 'leader' | 'follower'): Workload {
  return async (run) => {
    const beforeMs = exactCpuMs(run.system);
    let puts = 0;
    await medianMs(run, () => put(run[replica]).then(() => (puts += 1)));
    return (exactCpuMs(run.system) - beforeMs) / puts;
  };
}
