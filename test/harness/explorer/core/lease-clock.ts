/**
 * The end of a read lease as two events. Time stands still, except that all clocks jump twice. The
 * first jump may come at any moment, and ends the leases that have begun so far for their holders.
 * The second may come at any moment after it, and ends them for the leaders. Leases that begin
 * after the first jump outlast the run, so an old lease can end while its renewal is valid.
 */
import { DEFAULT_CORE_LIMITS } from '../../../../src/paxos/core-limits.ts';
import { finishEpoch } from '../../../../src/paxos/reconfiguration/epochs.ts';
import { tickLeader } from '../../../../src/paxos/leadership/ticks.ts';
import { countedMs } from '../../../../src/paxos/reads/clock-drift.ts';
import type { StepContext } from '../../../../src/paxos/step-context.ts';

export const LEASE_MS = 1000;
export const HOLDERS_END_MS = countedMs(DEFAULT_CORE_LIMITS, LEASE_MS, LEASE_MS);

/** Lets a leader deliver what no longer waits for a holder. This tick counts toward no timeout. */
export function tickWithoutTimeouts(context: StepContext): void {
  const { core } = context;
  const { role } = core;
  if (role.name !== 'leader' || role.holders.size === 0) return;
  core.extraTicks = Infinity;
  role.heartbeatIn += 1;
  tickLeader(context, role, false);
  finishEpoch(context);
  core.extraTicks = 0;
  for (const holder of role.holders.values()) holder.timed = undefined;
}
