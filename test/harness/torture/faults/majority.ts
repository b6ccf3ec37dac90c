/** Checks that a majority continues while a fault separates it from the others. */
import type { FaultContext } from '../fault.ts';
import { type Probed, untilServed } from '../service-probe.ts';
import { namesOf } from './targets.ts';
import { expectAlone } from './recovery.ts';

/** A replica waits for a leader at most twice `timing.leaderTimeoutMs`, which is 300. */
const ELECTION_MS = 600;
/** The cluster must serve clients after this many elections, once a quorum has started. */
const ELECTIONS = 2;
/**
 * A broken connection between replicas is opened again after at most this time
 * (docs/internals/wire-format.md).
 */
const RECONNECT_MS = 1_000;
const SERVICE_BACK_MS = ELECTIONS * ELECTION_MS + RECONNECT_MS;
/** How long a write may take after an election: a few attempts, on a slow machine. */
const RESPONSE_MS = 2_000;

export interface Side {
  /** Healthy replicas that can reach each other. */
  readonly side: readonly number[];
  readonly members: number;
  readonly lastsMs: number;
}

/** Whether they are a majority, for long enough to elect a leader and to answer a write. */
export function mustContinue({ side, members, lastsMs }: Side): boolean {
  return 2 * side.length > members && lastsMs >= SERVICE_BACK_MS + RESPONSE_MS;
}

/** The part of a fault's context that is needed here. */
export interface Lasting extends Pick<FaultContext, 'expect' | 'isAlone' | 'isOver' | 'lasts'> {
  readonly cluster: { members(): readonly Probed[] };
}

/** Waits like `context.lasts`. If `side` is a majority, it must answer a write meanwhile. */
export async function lastsWhileServed(
  context: Lasting,
  lastsMs: number,
  side: readonly number[],
): Promise<void> {
  const members = context.cluster.members();
  if (!mustContinue({ side, members: members.length, lastsMs })) return context.lasts(lastsMs);
  await context.lasts(SERVICE_BACK_MS);
  if (context.isOver()) return;
  const asked = members.filter(({ id }) => side.includes(id));
  const rest = context.lasts(lastsMs - SERVICE_BACK_MS);
  const [servedMs] = await Promise.all([untilServed(asked, RESPONSE_MS), rest]);
  const sinceMs = SERVICE_BACK_MS + RESPONSE_MS;
  const finding = `${namesOf(side)} answered no write within ${sinceMs} ms of the fault`;
  expectAlone(context, 'the majority continues', servedMs === undefined ? finding : undefined);
}
