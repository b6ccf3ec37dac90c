/** Warns about members that have their read lease on, but stay without it. */
import { type Notice, notice } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import type { MemberStatus } from '../../replica/peers/peers.ts';

/** Longer than a restart, an election or one slow write keeps a member without its lease. */
const PATIENCE_MS = 10_000;
/** Caps the time that is counted, so that a warning ends soon after the lease is back. */
const MAX_MISSED_MS = 13_000;

type Member = Pick<MemberStatus, 'holdsReadLease' | 'id' | 'reachable' | 'readLeaseMs'>;

interface View {
  readonly leader?: ReplicaId;
  readonly members: readonly Member[];
}

interface Balance {
  readonly member: Member;
  /** The recent time without the lease, minus the time with it. So a lease that flaps counts too. */
  readonly missedMs: number;
}

export class MissingLeases {
  warnings: readonly Notice[] = [];
  #balances: readonly Balance[] = [];
  #reviewedAtMs = 0;

  review({ leader, members }: View, nowMs: number): void {
    const elapsedMs = nowMs - this.#reviewedAtMs;
    this.#reviewedAtMs = nowMs;
    const named = leader === undefined ? [] : members.filter(({ readLeaseMs }) => readLeaseMs > 0);
    this.#balances = named.map((member) => {
      const before = this.#balances.find((one) => one.member.id === member.id);
      const wasMissing = before?.member.holdsReadLease === false && !member.holdsReadLease;
      const missedMs = (before?.missedMs ?? 0) + (wasMissing ? elapsedMs : -elapsedMs);
      return { member, missedMs: Math.min(MAX_MISSED_MS, Math.max(0, missedMs)) };
    });
    this.warnings = this.#balances
      .filter(({ missedMs }) => missedMs >= PATIENCE_MS)
      .map(({ member }) => warningOf(member));
  }
}

function warningOf({ id, reachable, readLeaseMs }: Member): Notice {
  const advice = reachable
    ? 'its reads ask a quorum. Check its disk, its lag and its link to the leader, lengthen the lease'
    : `it does not answer, so each change of leader or members stalls writes for ${readLeaseMs} ms. Bring it back`;
  const text = `replica ${id} stays without its read lease: ${advice}, or run "synod members read-lease ${id} off"`;
  return notice('read_lease_missing', { replica: id }, text);
}
