/** Warns about members that have their read lease on, but stay without it. */
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { MemberStatus } from '../../replica/peers.ts';

/** Longer than a restart, an election or one slow write keeps a member without its lease. */
const PATIENCE_MS = 10_000;

type Member = Pick<MemberStatus, 'holdsReadLease' | 'id' | 'reachable' | 'readLeaseMs'>;

interface View {
  readonly leader?: ReplicaId;
  readonly members: readonly Member[];
}

export class MissingLeases {
  warnings: readonly string[] = [];
  #sinceMs = new Map<ReplicaId, number>();

  review({ leader, members }: View, nowMs: number): void {
    const missing = members.filter(
      ({ holdsReadLease, readLeaseMs }) =>
        leader !== undefined && readLeaseMs > 0 && !holdsReadLease,
    );
    const sinceMs = (id: ReplicaId): number => this.#sinceMs.get(id) ?? nowMs;
    this.warnings = missing.filter(({ id }) => nowMs - sinceMs(id) >= PATIENCE_MS).map(warningOf);
    this.#sinceMs = new Map(missing.map(({ id }) => [id, sinceMs(id)]));
  }
}

function warningOf({ id, reachable, readLeaseMs }: Member): string {
  const advice = reachable
    ? 'its reads ask a quorum. Check its disk, its lag and its link to the leader, lengthen the lease'
    : `it is down, so each change of leader or members stalls writes for ${readLeaseMs} ms. Start it`;
  return `replica ${id} stays without its read lease: ${advice}, or run "synod members read-lease ${id} off"`;
}
