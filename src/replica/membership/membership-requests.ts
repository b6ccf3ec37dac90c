/**
 * An operator's requests that change the membership. Any replica accepts them and passes them to
 * the leader. The leader asks a replica that is to join for its identity, plans the next
 * membership, reports the quorums before and after, and refuses a change that would leave the
 * cluster without a reachable quorum of voters. Then it ends the epoch.
 */
import { isNotice, type Notice, notice, refusal, warningFields } from '../../notices/notice.ts';
import type { ReplicaId } from '../../paxos/ballot.ts';
import { leaderOf } from '../../paxos/core-state.ts';
import { answersLeader } from '../../paxos/leadership/election.ts';
import { type Level, levelOf } from '../../paxos/cluster-level.ts';
import {
  type Incarnation,
  isHarderToElect,
  memberOf,
  type Membership,
} from '../../paxos/membership.ts';
import type { Network } from '../../transport/network.ts';
import type {
  ChangeReport,
  RequestedChange,
  MembershipOutcome,
  MembershipRequest,
  Probed,
} from '../../transport/membership-request.ts';
import { checkChange, levelProblem } from './change-report.ts';
import { absentVoters, mayLack, needsRollCall, reportOf } from './change-rules.ts';
import type { Distances } from '../peers/distances.ts';
import type { ElectionCheck } from './election-check.ts';
import type { Loop } from '../loop.ts';
import type { MembershipChange } from './membership-change.ts';
import { planChange } from './membership-plan.ts';
import type { MemberStatus, Peers } from '../peers/peers.ts';
import type { Clock } from '../../runtime/clock.ts';
import type { RollCall, RollCalls } from './roll-calls.ts';

/** Time subtracted from a forwarded request's deadline, to let the response travel back. */
const RELAY_MS = 250;

type Done = (outcome: MembershipOutcome) => void;

const CLOSING: MembershipOutcome = { type: 'notApplied', reason: 'closing' };
const LOST: MembershipOutcome = { type: 'unknown', reason: 'leaderLost' };

/** Placeholder data directory id for a replica that has not responded yet. Never a real id. */
const UNKNOWN: Incarnation = '0'.repeat(32);

/** The probe response of the joining or moving replica, or the reason that there is none. */
interface ProbeResult {
  readonly probed?: Probed;
  readonly missing?: Notice;
  /** Member statuses with freshly probed versions. Set only if all members were probed. */
  readonly members?: readonly MemberStatus[];
  /** The voters that have missed a roll call. Set only after one. */
  readonly silent?: readonly ReplicaId[];
}

/** Says why an operator may not give a member a read lease of this length, if there is a reason. */
export type ReadLeaseCheck = (lengthMs: number, roundTripMs: number) => Notice | undefined;

export interface MembershipRequestsOptions {
  readonly self: ReplicaId;
  readonly loop: Loop;
  readonly change: MembershipChange;
  readonly distances: Distances;
  readonly electionCheck: ElectionCheck;
  readonly rollCalls: RollCalls;
  readonly peers: Peers;
  readonly network: Network;
  readonly clock: Clock;
  readonly version: string;
  /** Wall clock time, in ms since 1970. */
  readonly wallMs: () => number;
  readonly checkReadLease?: ReadLeaseCheck | undefined;
}

export class MembershipRequests {
  readonly #options: MembershipRequestsOptions;
  /** Requests waiting for a peer, each with the outcome to report if this replica shuts down. */
  readonly #waiting = new Map<Done, MembershipOutcome>();

  constructor(options: MembershipRequestsOptions) {
    this.#options = options;
  }

  /** Takes a request from a client of this replica. `done` is called once. */
  start(request: MembershipRequest, done: Done): void {
    const { clock, loop, self } = this.#options;
    const leader = leaderOf(loop.core);
    if (loop.isStopped || leader === self) return this.execute(request, done);
    if (leader === undefined) {
      return done({ type: 'notApplied', reason: loop.core.isNamed ? 'noLeader' : 'removed' });
    }
    const level = this.#higherLevel(request.order);
    if (level === undefined) return this.#relay(leader, request, done);
    // Check versions before forwarding: a leader on an old version cannot parse the request.
    const deadlineAtMs = clock.nowMs() + request.remainingMs;
    this.#askVersions(done, (members) => {
      const problem = levelProblem(members, level);
      if (problem !== undefined) return done(refusal(problem));
      // If the leader was removed meanwhile, the check above has not covered its version.
      if (!members.some(({ id }) => id === leader)) {
        return done({ type: 'notApplied', reason: 'noLeader' });
      }
      this.#relay(leader, { ...request, remainingMs: deadlineAtMs - clock.nowMs() }, done);
    });
  }

  #relay(leader: ReplicaId, request: MembershipRequest, done: Done): void {
    const remainingMs = Math.max(0, request.remainingMs - RELAY_MS);
    this.#waiting.set(done, LOST);
    this.#options.network.sendMembershipRequest(leader, { ...request, remainingMs }, (outcome) => {
      if (this.#waiting.delete(done)) done(outcome ?? LOST);
    });
  }

  /** Executes a request at the leader. Any other replica refuses. `done` is called once. */
  execute(request: MembershipRequest, done: Done): void {
    const { clock, loop, network } = this.#options;
    if (loop.isStopped) return done(CLOSING);
    if (loop.core.role.name !== 'leader') return done({ type: 'notApplied', reason: 'noLeader' });
    const deadlineAtMs = clock.nowMs() + request.remainingMs;
    if (this.#higherLevel(request.order) !== undefined) {
      return this.#askVersions(done, (members) => {
        this.#decide(request, { members }, deadlineAtMs, done);
      });
    }
    const asked = replicaToAsk(request.order);
    if (asked === undefined) return this.#decide(request, {}, deadlineAtMs, done);
    const plan = planChange(loop.core.membership, request.order, UNKNOWN);
    if (isNotice(plan)) return done(refusal(plan));
    this.#waiting.set(done, CLOSING);
    network.probe(asked, (probed) => {
      loop.post(() => {
        if (!this.#waiting.delete(done)) return;
        if (probed !== undefined) return this.#decide(request, { probed }, deadlineAtMs, done);
        const { id, peerUrl } = asked;
        const missing = notice('member_silent', { replica: id, peerUrl });
        // An unreachable replica need not fail a dry run or an address change: it may start later.
        const canWait = request.dryRun || request.order.type === 'move';
        if (canWait) this.#decide(request, { missing }, deadlineAtMs, done);
        else done(refusal(missing));
      });
    });
  }

  /** Like `execute`, for a caller that has just probed the replica that is to join. */
  executeProbed(request: MembershipRequest, probed: Probed, done: Done): void {
    this.#decide(request, { probed }, this.#options.clock.nowMs() + request.remainingMs, done);
  }

  /** Answers pending membership requests at shutdown, since they would otherwise never complete. */
  close(): void {
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const [done, outcome] of waiting) done(outcome);
  }

  #decide(request: MembershipRequest, result: ProbeResult, deadlineAtMs: number, done: Done): void {
    const { dryRun, order } = request;
    const { missing, probed } = result;
    const { change, clock, loop } = this.#options;
    const { core } = loop;
    if (core.role.name !== 'leader') return done({ type: 'notApplied', reason: 'noLeader' });
    if (isInEffect(core.membership, order)) {
      return done({ type: dryRun ? 'planned' : 'changed', report: this.#unchanged(order) });
    }
    const incarnation = missing === undefined ? probed?.incarnation : UNKNOWN;
    const next = planChange(core.membership, order, incarnation);
    if (isNotice(next)) return done(refusal(next));
    const checked = this.#leaseProblem(order) ?? this.#check(order, next, result);
    if (isNotice(checked)) return done(refusal(checked));
    const warnings = [...(missing === undefined ? [] : [missing]), ...checked.warningCodes];
    const report = { ...checked, ...warningFields(warnings) };
    if (result.silent === undefined && needsRollCall(core.membership, next)) {
      return this.#callRoll({ role: core.role, deadlineAtMs }, order, next, done, (silent) => {
        this.#decide(request, { ...result, silent }, deadlineAtMs, done);
      });
    }
    if (dryRun) return done({ type: 'planned', report });
    const deadlineMs = Math.max(0, deadlineAtMs - clock.nowMs());
    change.start({
      membership: next,
      deadlineMs,
      done: (outcome) => {
        done(outcome.type === 'changed' ? { type: 'changed', report } : outcome);
      },
    });
  }

  /** Passes on which voters of the next epoch do not vote, once the others suffice or time is up. */
  #callRoll(
    call: Pick<RollCall, 'role' | 'deadlineAtMs'>,
    order: RequestedChange,
    next: Membership,
    done: Done,
    then: (silent: readonly ReplicaId[]) => void,
  ): void {
    const { clock, loop, peers, rollCalls } = this.#options;
    const { core } = loop;
    const { chosenUpTo } = core.learner;
    // A replica that has moved can vote only when the leader uses its new address.
    const hasMoved = (id: ReplicaId): boolean =>
      order.type === 'move' && order.id === id && !answersLeader(core, id);
    const silentOf = (voted: ReadonlySet<ReplicaId>): readonly ReplicaId[] =>
      absentVoters(next, { voted, chosenUpTo, members: peers.members(core) }).filter(
        (id) => !hasMoved(id),
      );
    this.#waiting.set(done, CLOSING);
    rollCalls.start({
      ...call,
      isEnough: (voted) => mayLack(core.membership, next, silentOf(voted)),
      done: (voted) => {
        if (!this.#waiting.delete(done)) return;
        if (loop.core.membership.epoch >= next.epoch) done(refusal(notice('change_overtaken')));
        else if (voted === undefined) done({ type: 'notApplied', reason: 'noLeader' });
        else if (voted.size === 0 || clock.nowMs() >= call.deadlineAtMs)
          done({ type: 'notApplied', reason: 'deadline' });
        else then(silentOf(voted));
      },
    });
  }

  /** The requested cluster level if it is above the current one; otherwise `undefined`. */
  #higherLevel(order: RequestedChange): Level | undefined {
    const present = levelOf(this.#options.loop.core.membership);
    return order.type === 'level' && order.level > present ? order.level : undefined;
  }

  /**
   * Asks the members which versions they run now. Their last status is not enough: it may come from
   * a process that has ended, or that an older version has replaced.
   */
  #askVersions(done: Done, then: (members: readonly MemberStatus[]) => void): void {
    const { loop, network, peers, self, version } = this.#options;
    const versions = new Map([[self, version]]);
    const asked = peers.members(loop.core).filter(({ id, reachable }) => id !== self && reachable);
    const finish = (): void =>
      then(
        peers.members(loop.core).map((member) => ({
          ...member,
          reachable: versions.has(member.id),
          version: versions.get(member.id) ?? '',
        })),
      );
    let open = asked.length;
    if (open === 0) return finish();
    this.#waiting.set(done, CLOSING);
    for (const { id, peerUrl } of asked) {
      network.probe({ id, peerUrl }, (probed) => {
        loop.post(() => {
          if (probed !== undefined) versions.set(id, probed.version);
          open -= 1;
          if (open === 0 && this.#waiting.delete(done)) finish();
        });
      });
    }
  }

  /** Reports a no-op for a change that is already in effect, so that retries succeed. */
  #unchanged(order: RequestedChange): ChangeReport {
    const { loop, peers } = this.#options;
    const { core } = loop;
    const report = reportOf(core.membership, peers.members(core));
    const problem = this.#leaseProblem(order);
    const warnings = problem === undefined ? [] : [problem];
    return {
      epoch: core.membership.epoch,
      before: report,
      after: report,
      ...warningFields(warnings),
    };
  }

  #leaseProblem(order: RequestedChange): Notice | undefined {
    if (order.type !== 'readLease' || order.readLeaseMs === 0) return undefined;
    const { checkReadLease, distances, loop, self } = this.#options;
    const roundTripMs =
      order.id === self ? distances.roundTripMs(loop.core) : distances.toFollowerMs(order.id);
    return checkReadLease?.(order.readLeaseMs, roundTripMs ?? 0);
  }

  #check(
    order: RequestedChange,
    next: Membership,
    { members, probed, silent = [] }: ProbeResult,
  ): ReturnType<typeof checkChange> {
    const { electionCheck, loop, peers, version, wallMs } = this.#options;
    // The next epoch begins with an election, which may need voters that writes do without.
    const needsMore = isHarderToElect(next) || order.type === 'promote' || order.type === 'readmit';
    return checkChange({
      core: loop.core,
      order,
      next,
      members: members ?? (needsMore ? electionCheck.electors : peers.members(loop.core)),
      stalled: [...electionCheck.stalled, ...silent],
      probed,
      version,
      wallMs: wallMs(),
    });
  }
}

function isInEffect(membership: Membership, order: RequestedChange): boolean {
  if (order.type === 'level') return order.level === levelOf(membership);
  const member = 'id' in order ? memberOf(membership, order.id) : undefined;
  if (member === undefined) return false;
  if (order.type === 'priority') return (member.priority ?? 0) === order.priority;
  return order.type === 'readLease' && (member.readLeaseMs ?? 0) === order.readLeaseMs;
}

/** The replica whose identity is needed before the change; `undefined` if none joins or moves. */
function replicaToAsk(
  order: RequestedChange,
): { readonly id: ReplicaId; readonly peerUrl: string } | undefined {
  switch (order.type) {
    case 'add':
      return { id: order.id, peerUrl: order.address.peerUrl };
    case 'replace':
      return { id: order.by, peerUrl: order.address.peerUrl };
    case 'move':
      return { id: order.id, peerUrl: order.address.peerUrl };
    default:
      return undefined;
  }
}
