/** An operator sends membership orders to any replica while faults strike. */
import type { Host } from '../../../../src/host/host.ts';
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import { majorities, type Membership, namesHolders } from '../../../../src/paxos/membership.ts';
import type { Replica } from '../../../../src/replica/replica.ts';
import type {
  RequestedChange,
  MembershipOutcome,
} from '../../../../src/transport/membership-request.ts';
import { check } from '../ghost/invariant.ts';
import type { ProbeName } from '../probes/probes.ts';
import type { Random } from '../random.ts';
import { addressOf, type SimulatedReplica } from '../replica/simulated-replica.ts';

/** The share of dry runs. */
const DRY_RUNS = 0.1;

/** The other orders come from suspects, upgrades, `drawHolders` and directed worlds. */
export type OperatorOrder = Exclude<
  RequestedChange,
  { readonly type: 'readmit' | 'level' | 'readLease' | 'priority' }
>;

export interface DrawnOrder {
  readonly order: OperatorOrder;
  readonly dryRun: boolean;
}

/**
 * `ids` start with the founders, who may all be removed in the end. Many of the orders make no
 * sense and are refused: most of them as long as no replica has joined.
 */
export function drawOrder(random: Random, ids: readonly ReplicaId[]): DrawnOrder {
  const id = random.pick(ids);
  const newest = Math.max(...ids);
  const by = random.chance(0.7) ? newest : random.pick(ids);
  const role = random.chance(0.7) ? ('joining' as const) : ('nonVoting' as const);
  const quorums = { phase1: random.between(1, 3), phase2: random.between(1, 3) };
  const orders: readonly OperatorOrder[] = [
    { type: 'add', id, address: addressOf(id), role },
    { type: 'add', id: newest, address: addressOf(newest), role },
    { type: 'remove', id },
    { type: 'promote', id: by },
    { type: 'replace', id, by, address: addressOf(by) },
    { type: 'quorums', quorums },
    { type: 'move', id, address: addressOf(id + 100 * random.between(0, 1)) },
  ];
  return { order: random.pick(orders), dryRun: random.chance(DRY_RUNS) };
}

/** An order that ends the epoch, and changes nothing that the replicas use. */
export function drawMove(random: Random, id: ReplicaId): RequestedChange {
  const clientUrl = `http://replica-${id}:${random.between(10_000, 60_000)}`;
  return { type: 'move', id, address: { ...addressOf(id), clientUrl } };
}

/** The probe that an executed order reaches. */
export const ORDER_PROBES = {
  add: 'orderedAdd',
  remove: 'orderedRemove',
  promote: 'orderedPromote',
  replace: 'orderedReplace',
  move: 'orderedMove',
  quorums: 'orderedQuorums',
} as const satisfies Record<OperatorOrder['type'], ProbeName>;

type Ordered = Pick<Host, 'changeMembership'>;

/**
 * L2 for operators: each order gets exactly one answer, even if the replica is asked to shut down
 * meanwhile. A replica that crashes owes no answer, since its client sees the connection break.
 */
export class OpenMembershipRequests {
  readonly #owed = new WeakMap<Ordered, number>();

  give(
    host: Ordered,
    { dryRun, order }: { readonly order: RequestedChange; readonly dryRun: boolean },
    done: (outcome: MembershipOutcome) => void,
  ): void {
    this.#count(host, 1);
    let isAnswered = false;
    host.changeMembership(order, dryRun, (outcome) => {
      check(!isAnswered, 'L2: an order gets only one answer', order.type);
      isAnswered = true;
      this.#count(host, -1);
      done(outcome);
    });
  }

  /** Call when a replica that was asked to shut down reports that it has finished. */
  hasShutDown(host: Ordered | undefined): void {
    const owed = host === undefined ? 0 : this.#owed.get(host);
    check(
      (owed ?? 0) === 0,
      'L2: a replica answers its orders before it shuts down',
      `${owed} are not`,
    );
  }

  #count(host: Ordered, by: number): void {
    this.#owed.set(host, (this.#owed.get(host) ?? 0) + by);
  }
}

/** An operator changes the members and voters, through any replica that leads or believes so. */

const DEADLINE_MS = 2_000;
/** The chance that a change leaves out a replica. */
const LEFT_OUT = 0.12;
/** The chance that a member is a voter. */
const VOTES = 0.7;
/** The share of changes with quorums other than majorities. */
const FLEXIBLE = 0.3;

export interface VoterChange {
  readonly members: readonly ReplicaId[];
  readonly voters: readonly ReplicaId[];
  readonly quorums: Membership['quorums'];
}

/**
 * A replica that comes back much later may know no member any more that could tell it what it has
 * missed.
 */
export function drawVoterChange(random: Random, ids: readonly ReplicaId[]): VoterChange {
  const left = ids.filter(() => !random.chance(LEFT_OUT));
  const members = left.length > 0 ? left : [random.pick(ids)];
  const some = members.filter(() => random.chance(VOTES));
  const voters = some.length > 0 ? some : [random.pick(members)];
  const phase1 = random.between(1, voters.length);
  const flexible = { phase1, phase2: voters.length + 1 - phase1 };
  return {
    members,
    voters,
    quorums: random.chance(FLEXIBLE) ? flexible : majorities(voters.length),
  };
}

/**
 * Makes a replica that has not seen the highest round the only voter. If it catches up from a
 * snapshot, it begins the epoch with a lower ballot than the one before had reached.
 */
export function toLaggard(replicas: readonly SimulatedReplica[]): VoterChange | undefined {
  const highest = Math.max(...replicas.map(roundOf));
  const laggard = replicas.find((one) => one.isFounded && roundOf(one) < highest);
  if (laggard === undefined) return undefined;
  return { members: replicas.map(({ id }) => id), voters: [laggard.id], quorums: majorities(1) };
}

/** 0 while the replica is down. */
function roundOf({ host }: SimulatedReplica): number {
  return host?.replica?.core.election.highestRound ?? 0;
}

/** The outcome does not matter. */
export function startVoterChange(
  replica: Replica | undefined,
  genesis: Membership | undefined,
  { members, voters, quorums }: VoterChange,
): void {
  if (replica?.core.role.name !== 'leader' || replica.isInOldEpoch || genesis === undefined) return;
  const next = genesis.members
    .filter(({ id }) => members.includes(id))
    .map((member) => {
      const role = voters.includes(member.id) ? ('voter' as const) : ('nonVoting' as const);
      return { ...member, role };
    });
  const { intendedQuorums: _, ...membership } = replica.core.membership;
  const record = { ...membership, epoch: membership.epoch + 1, members: next, quorums };
  replica.members.change.start({
    membership: record,
    deadlineMs: DEADLINE_MS,
    done: () => undefined,
  });
}

/** The chance that a member is named as a holder, and that named holders are replaced. */
const HOLDS = 0.7;
const OTHER_HOLDERS = 0.05;

/** Names the holders of read leases, all in one change. */
export function drawHolders(
  random: Random,
  replicas: readonly SimulatedReplica[],
  readLeaseMs: number,
): () => void {
  const holders = new Set(replicas.filter(() => random.chance(HOLDS)).map(({ id }) => id));
  const isDue = random.chance(OTHER_HOLDERS);
  return () => {
    for (const replica of replicas.flatMap(({ host }) => host?.replica ?? [])) {
      const { membership, role } = replica.core;
      if (role.name !== 'leader' || replica.isInOldEpoch) continue;
      if (namesHolders(membership) && !isDue) continue;
      const members = membership.members.map((before) => {
        const { readLeaseMs: _, ...member } = before;
        return holders.has(member.id) ? { readLeaseMs, ...member } : member;
      });
      const next = { ...membership, epoch: membership.epoch + 1, members };
      replica.members.change.start({
        membership: next,
        deadlineMs: DEADLINE_MS,
        done: () => undefined,
      });
    }
  };
}
