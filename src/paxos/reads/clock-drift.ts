/** The margin for imperfect clocks, which the leader's lease and members' leases both keep. */
import type { CoreLimits } from '../core-limits.ts';

/** The longest pause of the machine that a lease tolerates. The driver must report any longer one. */
export function maxUnnoticedPauseMs({ leaseDriftPerMille }: CoreLimits, leaseMs: number): number {
  return (leaseMs * leaseDriftPerMille) / 1000;
}

/**
 * How long a holder may rely on a grant of `forMs`. With a drift of d and a pause of s, up to
 * L/(1-d) + s may pass while the holder's clock shows L. While the granter's clock shows `forMs`,
 * at least `forMs`/(1+d) passes. So L = `forMs`(1-2d) - s is short enough. `ownMs` is the length of
 * lease by which the holder's driver watches for pauses.
 */
export function countedMs(limits: CoreLimits, forMs: number, ownMs = limits.leaseGrantMs): number {
  const { leaseDriftPerMille } = limits;
  const pauseMs = maxUnnoticedPauseMs(limits, ownMs);
  return Math.floor((forMs * (1000 - 2 * leaseDriftPerMille)) / 1000 - pauseMs);
}
