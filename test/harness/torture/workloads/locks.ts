/**
 * Locks and leases. Half of the clients use locks, and half of them leases with keys. Each
 * holder of a lock must get a higher fence than all before it. Leases and locks that are renewed in
 * time must not expire. When all faults are healed, those that are not renewed must expire.
 */
import { checkLock } from '../../checkers/locks/lock.ts';
import { UNDISTURBED, type Workload } from '../workload.ts';
import { checkEnough, checkPromise } from './history-check.ts';
import { useLease } from './lease-clients.ts';
import { lockNames, useLock } from './lock-clients.ts';
import { untilAllEnds } from './lock-ends.ts';
import { USUAL_PACE, type Pace } from './pace.ts';
import { runWorkers } from './worker.ts';

/** More clients than usual, because they mostly wait. */
const CLIENTS_PER_REPLICA = 6;
const END_LIMIT_MS = 30_000;
const LEAST = { acquire: 10, write: 20, renew: 5, grant: 10, present: 20 };

/** `endLimitMs`: the time in which all leases must expire after the run. */
export function locksWorkload(pace: Pace = USUAL_PACE, endLimitMs = END_LIMIT_MS): Workload {
  const name = `${pace.prefix}locks`;
  return {
    name,
    id: 'W6',
    title: 'Fences rise, and leases live while they are renewed',
    run: (context) => {
      let leases = 0;
      const options = { pace, clientsPerReplica: CLIENTS_PER_REPLICA };
      return runWorkers(context, options, async (worker) => {
        if (worker.index % 2 === 0) await useLock(worker, name, pace);
        else await useLease(worker, `${name}/lease-${leases++}`, pace);
      });
    },
    finish: (context) => {
      const [prefix, locks] = [`${name}/lease-`, lockNames(name)];
      return untilAllEnds(context, { prefix, locks, limitMs: endLimitMs });
    },
    check: (events, isLenient, circumstances = UNDISTURBED) => [
      checkPromise(
        `${name}: fences rise, and nothing expires early`,
        checkLock(events, circumstances),
      ),
      checkEnough(events, { name, least: LEAST, pace, isLenient }),
    ],
  };
}
