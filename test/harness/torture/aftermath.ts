/**
 * Checks of the replicas after the faults: they serve clients again, and all hold the same state.
 */
import type { ClusterStatus } from '../../../src/client/routes/cluster.ts';
import { clusterStatus } from '../../../src/dev/processes/replica-status.ts';
import { waitFor } from '../../../src/dev/processes/wait.ts';
import type { TortureCluster } from './cluster.ts';
import type { Check, Counts } from './run-record.ts';

/**
 * The longest time for a replica to catch up after a crash, a partition or the loss of its disk.
 */
export const CATCH_UP_MS = 60_000;

const POLL_MS = 50;
const MIN_PER_MINUTE = 100;

export interface Equality {
  /** How long it took; `undefined` if longer than the limit. */
  readonly afterMs: number | undefined;
  readonly check: Check;
}

/** Waits until all members have applied the same slots and report the same hash. */
export async function waitForEqualHashes(cluster: TortureCluster): Promise<Equality> {
  const started = performance.now();
  try {
    const { slot, hash } = await waitFor(() => equalState(cluster), {
      what: 'equal states',
      limitMs: CATCH_UP_MS,
      everyMs: POLL_MS,
    });
    const text = `${cluster.members().length} replicas, slot ${slot}, hash ${hash}`;
    const afterMs = Math.round(performance.now() - started);
    return { afterMs, check: { name: 'hashes equal', result: 'passed', text, findings: [] } };
  } catch {
    const findings = [...(await cluster.statuses())].map(([id, status]) => ({
      text: `replica ${id} reports:  ${JSON.stringify(progressOf(status))}`,
    }));
    const text = `not within ${CATCH_UP_MS / 1000} s after all faults were healed`;
    return {
      afterMs: undefined,
      check: { name: 'hashes equal', result: 'failed', text, findings },
    };
  }
}

async function equalState(
  cluster: TortureCluster,
): Promise<{ readonly slot: number; readonly hash: string } | undefined> {
  const members = cluster.members();
  const responses = await Promise.all(members.map(({ clientUrl }) => clusterStatus(clientUrl)));
  const own = responses.map((status) =>
    status?.members.find(({ id }) => id === status.replica && status.role !== 'starting'),
  );
  const [first] = own;
  const hash = first?.stateHash ?? undefined;
  if (first === undefined || hash === undefined) return undefined;
  const isSame = own.every(
    (one) => one?.appliedUpTo === first.appliedUpTo && one.stateHash === first.stateHash,
  );
  return isSame ? { slot: first.appliedUpTo, hash } : undefined;
}

function progressOf({ role, leader, chosenUpTo, appliedUpTo, members }: ClusterStatus) {
  const hashes = members.map(({ id, stateHash }) => `${id}: ${stateHash}`);
  return { role, leader, chosenUpTo, appliedUpTo, hashes };
}

/** `backMs`: from the end of the faults until a write was answered. It is reported, not judged. */
export function checkService(backMs: number | undefined): Check {
  const name = 'service is back';
  if (backMs === undefined) {
    const text = 'no write was answered after all faults were healed';
    return { name, result: 'failed', text, findings: [{ text }] };
  }
  const text = `a write was answered ${backMs} ms after all faults were healed`;
  return { name, result: 'passed', text, findings: [] };
}

/** A run proves nothing if hardly any call was answered. */
export function checkResponses({ ok }: Counts, minutes: number): Check {
  const least = Math.ceil(MIN_PER_MINUTE * minutes);
  const text = `${ok} calls were answered; at least ${least} are needed`;
  const isEnough = ok >= least;
  const result = isEnough ? 'passed' : 'failed';
  return { name: 'enough calls were answered', result, text, findings: isEnough ? [] : [{ text }] };
}
