/**
 * Gives Synod's first followers read leases, and fails a row that was measured without them. A
 * response of etcd's API does not say how a read was served, but the peer links do: a follower that
 * does not use a lease must ask its peers.
 */
import { giveReadLeases, holdsReadLease } from '../../../test/harness/processes/read-leases.ts';
import type { DelayedLinks } from '../delayed-links.ts';
import { callJson } from '../etcd.ts';
import type { System, SystemReplica } from '../system.ts';
import type { Workload } from './workloads.ts';

const READ_REQUESTS = ['"type":"readIndex"', '"type":"confirmRead"'];
const READ_LIMIT_MS = 10_000;

export class LeasedFollowers {
  readonly #count: number;
  #readRequests = 0;

  constructor(count: number, links: DelayedLinks) {
    this.#count = count;
    links.onBytes = (bytes) => {
      if (READ_REQUESTS.some((type) => bytes.includes(type))) this.#readRequests += 1;
    };
  }

  /** First makes sure that a read without a lease would be noticed. */
  async give(system: System, lengthMs: number): Promise<void> {
    if (system.name !== 'synod') return;
    const holders = await this.#holdersOf(system);
    for (const one of holders) await callJson(one, 'kv/range', { key: btoa('any') }, READ_LIMIT_MS);
    if (this.#readRequests === 0) throw new Error('the links show no read: update READ_REQUESTS');
    await giveReadLeases(holders, lengthMs);
  }

  /** The cost is `NaN` if a lease was missing or not used. */
  checked(workload: Workload): Workload {
    return async (run) => {
      if (run.system.name !== 'synod') return workload(run);
      const wereHeld = await this.#areHeld(run.system);
      this.#readRequests = 0;
      const cost = await workload(run);
      if (this.#readRequests > 0) return failed('a read was not served from the lease');
      return wereHeld && (await this.#areHeld(run.system)) ? cost : failed('a holder had no lease');
    };
  }

  async #areHeld(system: System): Promise<boolean> {
    const holders = await this.#holdersOf(system);
    return (await Promise.all(holders.map(holdsReadLease))).every(Boolean);
  }

  async #holdersOf(system: System): Promise<readonly SystemReplica[]> {
    const leader = await system.leader();
    const followers = system.replicas().filter(({ id }) => id !== leader.id);
    return followers.slice(0, this.#count);
  }
}

function failed(why: string): number {
  console.log(`FAILED: ${why}. If the machine is busy, measure this row on an idle one:`);
  return Number.NaN;
}
