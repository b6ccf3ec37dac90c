/**
 * Rolls back the disks of all replicas but one, each as soon as the previous one votes again. So
 * all peers of the last replica rejoin in new incarnations while it keeps running. Then it loses
 * its state, and has to fetch it from peers that its first membership record does not know.
 */
import type { Incarnation } from '../../../../src/paxos/membership.ts';
import type { Plan } from '../plan/plan.ts';
import type { Probes } from '../probes/probes.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import { needsState } from '../replica/replica-status.ts';
import type { VirtualTime } from '../time/virtual-time.ts';

export interface TurnoverOptions {
  readonly plan: Plan;
  readonly time: VirtualTime;
  readonly probes: Probes;
  readonly replicas: readonly SimulatedReplica[];
  /** The replica that keeps running. */
  readonly last: SimulatedReplica;
  readonly isOver: () => boolean;
  readonly mayDamage: (replica: SimulatedReplica) => boolean;
  readonly rollBack: (replica: SimulatedReplica) => void;
}

const POLL_MS = 50;
/**
 * The pause between two attempts: an empty log cannot be rolled back, and a replica that was just
 * hit needs time.
 */
const TRY_TICKS = 20;

export class Turnover {
  readonly #options: TurnoverOptions;
  readonly #first: ReadonlyMap<SimulatedReplica, Incarnation>;
  #againAtMs = 0;
  #isStarted = false;

  constructor(options: TurnoverOptions) {
    this.#options = options;
    const peers = options.replicas.filter((replica) => replica !== options.last);
    this.#first = new Map(peers.map((peer) => [peer, peer.directory.incarnation]));
  }

  /** Only the first call has an effect. */
  start(): void {
    if (this.#isStarted) return;
    this.#isStarted = true;
    this.#look();
  }

  #look(): void {
    const { isOver, last, mayDamage, time } = this.#options;
    if (isOver()) return;
    const next = [...this.#first].find(
      ([peer, incarnation]) => peer.directory.incarnation === incarnation,
    )?.[0];
    if (next === undefined && mayDamage(last) && needsState(last)) return this.#finish();
    if (next !== undefined) this.#strike(next);
    time.after(POLL_MS, () => this.#look());
  }

  #strike(next: SimulatedReplica): void {
    const { mayDamage, plan, rollBack, time } = this.#options;
    if (time.nowMs() < this.#againAtMs || !mayDamage(next)) return;
    this.#againAtMs = time.nowMs() + TRY_TICKS * plan.limits.tickMs;
    rollBack(next);
  }

  #finish(): void {
    const { last, probes } = this.#options;
    last.loseState();
    probes.reached('faultTurnover');
    last.start();
  }
}
