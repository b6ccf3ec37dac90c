/** Gives read leases to real replicas, for the benchmark and for torture. */
import { clusterStatus } from '../../../src/dev/processes/replica-status.ts';
import { waitFor } from '../../../src/dev/processes/wait.ts';

interface Holder {
  readonly id: number;
  readonly clientUrl: string;
}

/** With these settings, both ports use a lease for reads that name no consistency. */
export const LEASE_BY_DEFAULT = { defaultConsistency: 'lease' } as const;
const LIMIT_MS = 30_000;

/** Resolves when each replica holds its lease. */
export async function giveReadLeases(holders: readonly Holder[], lengthMs: number): Promise<void> {
  // Each change begins an epoch, and a replica refuses the next one until it knows the new leader.
  // The last holder does, once it has its lease.
  for (const [at, holder] of holders.entries()) {
    const { id } = holder;
    const { clientUrl } = holders[at - 1] ?? holder;
    const response = await fetch(`${clientUrl}/v1/cluster/members/${id}/read-lease`, {
      method: 'PUT',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify({ lengthMs }),
      signal: AbortSignal.timeout(LIMIT_MS),
    });
    const text = await response.text();
    if (!response.ok)
      throw new Error(`replica ${id} got no read lease: ${response.status} ${text}`);
    await untilHeld(holder);
  }
  await Promise.all(holders.map(untilHeld));
}

async function untilHeld(holder: Holder): Promise<void> {
  const wait = { what: `read lease at replica ${holder.id}`, limitMs: LIMIT_MS, everyMs: 50 };
  await waitFor(async () => (await holdsReadLease(holder)) || undefined, wait);
}

export async function holdsReadLease({ clientUrl, id }: Holder): Promise<boolean> {
  const status = await clusterStatus(clientUrl);
  return status?.members.find((member) => member.id === id)?.holdsReadLease === true;
}
