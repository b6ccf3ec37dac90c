/**
 * Handles nearly full disks. Each replica reports its capacity level to the others.
 *
 * - While the voters with enough space are a quorum by themselves, writes continue.
 * - A leader with a full disk hands leadership to a replica with space. It proposes nothing during
 *   an attempt, so it tries each candidate once and then stays leader for a while.
 * - When a quorum needs a replica with a full disk, writes that add data are refused. Deletes are
 *   still accepted, since they free space. Writes are accepted again as soon as there is space.
 *
 * A peer that has been silent for a while does not count as having space. So with one of three
 * replicas down, a single full disk stops writes that add data.
 */
import { type Notice, notice } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import { leaderOf } from '../../paxos/core-state.ts';
import { isPhase2Quorum } from '../../paxos/membership.ts';
import type { CapacityLevel } from '../../paxos/messages.ts';
import type { Operation } from '../../kv/operation.ts';
import type { State } from '../../storage/state/state.ts';
import { outgrowsDisk } from './delete-capacity.ts';
import type { Loop } from '../loop.ts';
import type { ElectionCheck } from '../membership/election-check.ts';
import { bestSuccessor, hasVoted, needsSnapshot } from '../membership/successor-rules.ts';
import type { MemberStatus, Peers } from '../peers/peers.ts';
import type { DiskSpace, ReplicaEvent } from '../ports.ts';

/** Status intervals that a leader with a full disk waits to retry after all handovers failed. */
const LEADS_ON_STATUSES = 50;

export interface DiskPressureOptions {
  readonly loop: Loop;
  readonly peers: Peers;
  readonly electionCheck: ElectionCheck;
  readonly diskSpace: DiskSpace;
  readonly observe: (event: ReplicaEvent) => void;
}

export class DiskPressure {
  readonly #options: DiskPressureOptions;
  #isGrowthRefused = false;
  #isVoterFull = false;
  #reported: CapacityLevel = 'ok';
  /** Replicas that this leader has already asked to take over. */
  readonly #asked = new Set<ReplicaId>();
  #leadsOnFor = 0;

  constructor(options: DiskPressureOptions) {
    this.#options = options;
    this.#report();
  }

  /** Whether this leader refuses commands that add data at the moment. */
  get isGrowthRefused(): boolean {
    const { diskSpace, loop } = this.#options;
    if (loop.core.role.name !== 'leader') return false;
    // Recheck now: writes could fill the rest of this disk before the next status interval.
    if (diskSpace.level === 'full') {
      this.#report();
      this.#checkVoters();
    }
    return this.#isGrowthRefused;
  }

  /** The operator's warning about low disk space; `undefined` if there is enough. */
  get warning(): Notice | undefined {
    return diskWarning(this.#options.diskSpace.level);
  }

  /** Whether this leader refuses the operation because it deletes too many keys at once. */
  refusesDelete(operation: Operation, store: State): boolean {
    const { diskSpace, loop } = this.#options;
    if (operation.type !== 'deleteRange' && operation.type !== 'transaction') return false;
    const isLeader = loop.core.role.name === 'leader';
    return isLeader && outgrowsDisk(operation, store, diskSpace, this.#isVoterFull);
  }

  /** Rechecks disk space, and hands over leadership if needed. Called once per status interval. */
  tick(): void {
    const { diskSpace, loop } = this.#options;
    this.#report();
    const { core } = loop;
    this.#isGrowthRefused = false;
    // A failed handover may re-elect this replica, so remember whom it asked until another leads.
    const hasSuccessor = (leaderOf(core) ?? core.self) !== core.self;
    if (hasSuccessor || diskSpace.level !== 'full') this.#asked.clear();
    if (core.role.name !== 'leader') return;
    this.#checkVoters();
    if (diskSpace.level === 'full' && !this.#isGrowthRefused) this.#handOver();
  }

  #checkVoters(): void {
    const { loop, peers } = this.#options;
    const voters = peers.members(loop.core).filter(({ role }) => role === 'voter');
    const withRoom = voters.filter(hasRoom).map(({ id }) => id);
    const isFull = voters.some(({ disk }) => disk === 'full');
    this.#isVoterFull = isFull;
    this.#isGrowthRefused = isFull && !isPhase2Quorum(loop.core.membership, new Set(withRoom));
  }

  #handOver(): void {
    const { electionCheck, loop, peers } = this.#options;
    const { role } = loop.core;
    if (role.name !== 'leader' || role.transfer !== undefined || !electionCheck.isIdle) return;
    if (this.#leadsOnFor > 0) {
      this.#leadsOnFor -= 1;
      return;
    }
    const isCandidate = (member: MemberStatus): boolean =>
      hasRoom(member) &&
      hasVoted(loop.core, member) &&
      !needsSnapshot(loop.core, member) &&
      !this.#asked.has(member.id);
    const to = bestSuccessor(loop.core, peers.members(loop.core).filter(isCandidate));
    if (to !== undefined) {
      electionCheck.whenElectable(() => {
        this.#asked.add(to);
        loop.input({ type: 'transfer', to });
      });
    } else if (this.#asked.size > 0) {
      this.#asked.clear();
      this.#leadsOnFor = LEADS_ON_STATUSES;
    }
  }

  #report(): void {
    const { diskSpace, observe } = this.#options;
    const { level } = diskSpace;
    if (level === this.#reported) return;
    this.#reported = level;
    observe({ type: 'disk', level });
  }
}

function hasRoom({ disk, reachable }: MemberStatus): boolean {
  return reachable && disk !== 'full';
}

/** The warning about low disk space; `undefined` if there is enough space. */
export function diskWarning(level: CapacityLevel): Notice | undefined {
  return level === 'ok' ? undefined : notice(`disk_${level}`);
}
