/**
 * A cluster for `members apply`, on the real `planChange`. A seed decides on elections, lost
 * requests and responses, and how long replicas take to start and to catch up.
 */
import assert from 'node:assert/strict';
import type { Cluster } from '../../src/cli/cluster/apply/steps.ts';
import { connect } from '../../src/client/client.ts';
import { errorOf } from '../../src/client/errors.ts';
import type {
  ChangeOptions,
  ChangeReport,
  ClusterStatus,
} from '../../src/client/routes/cluster.ts';
import { isNotice, notice, warningFields } from '../../src/notices/notice.ts';
import { ZERO_BALLOT } from '../../src/paxos/ballot.ts';
import { NEWEST_LEVEL } from '../../src/paxos/cluster-level.ts';
import { majorities, type Membership, votersOf } from '../../src/paxos/membership.ts';
import { reportOf } from '../../src/replica/membership/change-rules.ts';
import { planChange } from '../../src/replica/membership/membership-plan.ts';
import type { RequestedChange } from '../../src/transport/membership-request.ts';
import { randomFrom } from '../harness/checkers/tests/stories.ts';

const INCARNATION = 'a'.repeat(32);
const SLOT = 100;

export function memberAt(id: number, base = 1000) {
  const url = `http://127.0.0.1:${base + id}`;
  return { id, peerUrl: `${url}1`, clientUrl: `${url}0` };
}

function refusal(detail: string): Error {
  const code = 'membership_refused';
  return errorOf({ code, detail, outcome: 'not_applied', retryable: false, status: 409 });
}

function outage(outcome: 'unknown' | 'not_applied'): Error {
  return errorOf({ code: 'no_leader', detail: 'no leader', outcome, retryable: true, status: 503 });
}

export class ModelCluster {
  readonly random: (below: number) => number;
  readonly dead = new Set<number>();
  readonly full = new Set<number>();
  readonly starting = new Set<number>();
  readonly behind = new Set<number>();
  /** The ids whose new address is that of a replica of another cluster. */
  readonly foreign = new Set<number>();
  readonly #founding: Membership;
  membership: Membership;
  leader = 1;
  /** Called before a client's change takes effect. */
  onChange: (order: RequestedChange) => void = () => undefined;

  constructor(seed: number, ids: readonly number[]) {
    this.random = randomFrom(seed);
    this.membership = {
      clusterId: 'c'.repeat(32),
      epoch: 1,
      level: NEWEST_LEVEL,
      members: ids.map((id) => ({ incarnation: INCARNATION, role: 'voter', ...memberAt(id) })),
      quorums: majorities(ids.length),
    };
    this.#founding = this.membership;
  }

  /** The calls of a client whose only endpoint is replica `at`. */
  client(at: number): Cluster {
    const send = async (order: RequestedChange, options?: ChangeOptions) => {
      this.#arrive(at);
      return this.#change(order, options?.dryRun === true);
    };
    return {
      ...connect([memberAt(at).clientUrl], {
        fetch: () => assert.fail('the model lacks this call'),
      }).cluster,
      status: async (options) => {
        if (options?.linearizable !== true) return this.#view(this.#founding, at);
        this.#arrive(at);
        return this.#view(this.membership, at);
      },
      memberAdd: ({ id, role, ...address }, options) =>
        send({ type: 'add', id, address, role: role === 'nonVoting' ? role : 'joining' }, options),
      memberUpdate: (id, address, options) => send({ type: 'move', id, address }, options),
      memberPromote: (id, options) => send({ type: 'promote', id }, options),
      memberRemove: (id, options) => send({ type: 'remove', id }, options),
      setPriority: (id, priority, options) => send({ type: 'priority', id, priority }, options),
      setReadLease: (id, options) =>
        send({ type: 'readLease', id, readLeaseMs: options?.lengthMs ?? 0 }, options),
      removeReadLease: (id, options) => send({ type: 'readLease', id, readLeaseMs: 0 }, options),
      moveLeader: async (to) => {
        this.#arrive(at);
        assert.ok(this.liveVoters.includes(to), 'only a live voter can lead');
        this.leader = to;
        return { leader: to };
      },
    };
  }

  get liveVoters(): readonly number[] {
    return votersOf(this.membership).flatMap(({ id }) => (this.dead.has(id) ? [] : id));
  }

  /** Lets time pass before a request, which may then fail. */
  #arrive(at: number): void {
    for (const ids of [this.starting, this.behind]) {
      for (const id of ids) if (this.random(12) === 0) ids.delete(id);
    }
    for (const { id, role } of this.membership.members) {
      const isDue = role === 'joining' && !this.behind.has(id) && this.random(4) === 0;
      if (isDue) this.#enter(this.#plan({ type: 'promote', id }));
    }
    const isMember = this.membership.members.some(({ id }) => id === at);
    if (!isMember || this.random(12) === 0) throw outage('not_applied');
  }

  #plan(order: RequestedChange): Membership {
    const next = planChange(this.membership, order, INCARNATION);
    if (isNotice(next)) throw refusal(next.text);
    return next;
  }

  #change(order: RequestedChange, dryRun: boolean): ChangeReport {
    const next = this.#plan(order);
    const probed = 'address' in order ? order.id : 0;
    if (this.foreign.has(probed)) throw refusal(`replica ${probed} belongs to another cluster`);
    const isSilent = this.starting.has(probed) || this.dead.has(probed);
    // Its own wording, so that only the code can tell the CLI to wait.
    const silent = notice(
      'member_silent',
      { replica: probed, peerUrl: '' },
      `replica ${probed} did not answer`,
    );
    const warnings = warningFields(isSilent ? [silent] : []);
    const [before, after] = [reportOf(this.membership, []), reportOf(next, [])];
    const report = { dryRun, epoch: next.epoch, before, after, ...warnings };
    if (dryRun) return report;
    assert.ok(!isSilent, 'a silent replica is neither added nor moved');
    if (this.random(8) === 0) throw refusal('another membership change came first; try again');
    if (this.random(8) === 0) throw outage('unknown');
    this.onChange(order);
    if (order.type === 'add') this.behind.add(order.id);
    this.#enter(next);
    if (this.random(4) === 0) throw outage('unknown');
    return report;
  }

  #enter(next: Membership): void {
    this.membership = next;
    const live = this.liveVoters;
    assert.ok(live.length >= next.quorums.phase1, 'a quorum is alive');
    this.leader = live[this.random(live.length)] ?? 0;
  }

  #view({ clusterId, epoch, members, quorums }: Membership, replica: number): ClusterStatus {
    const log = { ballot: ZERO_BALLOT, chosenUpTo: SLOT, appliedUpTo: SLOT, floor: 0 };
    const well = { memory: 'ok', lag: 0, stateHash: null, version: '' } as const;
    const own = {
      role: 'follower',
      ready: true,
      reasons: [],
      warnings: [],
      transfers: [],
    } as const;
    const cluster = { clusterId, epoch, quorums, level: NEWEST_LEVEL, revision: 0 };
    return {
      ...log,
      ...own,
      ...cluster,
      replica,
      leader: this.leader,
      leaderUrl: null,
      members: members.map((member) => ({
        ...log,
        ...well,
        ...member,
        appliedUpTo: this.behind.has(member.id) ? 0 : SLOT,
        reachable: !this.dead.has(member.id),
        disk: this.full.has(member.id) ? 'full' : 'ok',
      })),
    };
  }
}
