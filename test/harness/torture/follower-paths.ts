/**
 * Runs in which followers do not wait for the leader: they collect their own quorums at a distance,
 * or hold read leases. Such a run proves nothing unless these paths were taken, so it counts them.
 */
import type { LinkMessage } from '../../../src/dev/links/link.ts';
import { LEASE_BY_DEFAULT } from '../processes/read-leases.ts';
import type { HttpResponse } from './client.ts';
import type { Needs } from './needs.ts';
import type { Check } from './run-record.ts';

export interface FollowerPlan {
  readonly replicas: number;
  /** Of every link, while it has no fault. */
  readonly roundTripMs?: number | undefined;
  /** All founders but the last may hold a read lease of this length. */
  readonly readLeaseMs?: number | undefined;
}

const BALLOT_LEADER = /"ballot":\{[^}]*"leader":(\d+)/;

/** Overrides the settings of faults, but leaves their bound on the drift of clocks. */
export function followerNeeds(plan: FollowerPlan): Needs {
  return {
    settings: {
      // With `leaseReads`, the leader of five shares no votes.
      ...(hasOwnQuorums(plan) ? { leaseReads: false } : {}),
      ...(plan.readLeaseMs === undefined ? {} : LEASE_BY_DEFAULT),
    },
  };
}

/** Among three replicas, a follower needs only the leader for a quorum. */
function hasOwnQuorums({ replicas, roundTripMs }: FollowerPlan): boolean {
  return replicas > 3 && roundTripMs !== undefined;
}

export class FollowerPaths {
  #votes = 0;
  #confirmations = 0;
  #leaseReads = 0;

  noteMessage({ from, line, to, type }: LinkMessage): void {
    if (type !== 'accepted' && type !== 'readConfirmed') return;
    const leader = BALLOT_LEADER.exec(line.toString('latin1'))?.[1];
    if (leader === undefined || [from, to].includes(Number(leader))) return;
    if (type === 'accepted') this.#votes += 1;
    else this.#confirmations += 1;
  }

  /** `url` is that of the replica that has responded. */
  noteResponse(url: string, { headers }: HttpResponse): void {
    const isFollower = (headers['synod-leader'] ?? url) !== url;
    if (isFollower && headers['synod-consistency'] === 'lease') this.#leaseReads += 1;
  }

  checks(plan: FollowerPlan): readonly Check[] {
    const votes = counted(
      'followers count votes',
      this.#votes,
      'votes went from follower to follower',
    );
    const confirmations = counted(
      'followers confirm reads',
      this.#confirmations,
      'confirmations went from follower to follower',
    );
    const leases = counted(
      'followers read from leases',
      this.#leaseReads,
      "reads of /v1 were served from a follower's lease",
    );
    // Holders need no confirmations, and all followers may be holders.
    if (plan.readLeaseMs !== undefined) return hasOwnQuorums(plan) ? [votes, leases] : [leases];
    return hasOwnQuorums(plan) ? [votes, confirmations] : [];
  }
}

function counted(name: string, count: number, what: string): Check {
  const text = `${count} ${what}`;
  if (count > 0) return { name, result: 'passed', text, findings: [] };
  return { name, result: 'failed', text, findings: [{ text }] };
}
