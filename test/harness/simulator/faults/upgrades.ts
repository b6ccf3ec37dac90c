/**
 * Replicas of two versions in one cluster. An operator upgrades them one by one, downgrades some
 * again, and at some time raises the level of the cluster (paxos/cluster-level.ts).
 *
 * As docs/guide/upgrading.md requires, no replica is downgraded once the level may have been
 * raised, or before the cluster has its genesis: the founders' versions determine its first level.
 */
import { levelOf, NEWEST_LEVEL } from '../../../../src/paxos/cluster-level.ts';
import type { Ghost } from '../ghost/ghost.ts';
import type { Plan } from '../plan/plan.ts';
import type { Probes } from '../probes/probes.ts';
import type { Random, RandomStreams } from '../random.ts';
import { RELEASED_VERSION } from '../replica/released-shapes.ts';
import { NEW_VERSION, type SimulatedReplica } from '../replica/simulated-replica.ts';
import { isReady } from '../replica/replica-status.ts';

/** The share of the operator's actions that try to raise the level. */
const ORDERS = 0.3;

export interface UpgradesOptions {
  readonly plan: Plan;
  readonly streams: RandomStreams;
  readonly ghost: Ghost;
  readonly replicas: readonly SimulatedReplica[];
  readonly probes: Probes;
  readonly startAfter: (delayMs: number, replica: SimulatedReplica) => void;
}

export function isOld({ version }: SimulatedReplica): boolean {
  return version !== NEW_VERSION;
}

export class Upgrades {
  readonly #options: UpgradesOptions;
  #isOrdered = false;

  constructor(options: UpgradesOptions) {
    this.#options = options;
  }

  /**
   * Call before any replica starts. At least one founder gets the old version, or there would be
   * nothing to upgrade.
   */
  begin(): void {
    const { plan, replicas, streams } = this.#options;
    if (plan.oldShare === 0) return;
    const random = streams.of('versions begin');
    const one = random.between(1, plan.replicas);
    for (const replica of replicas) {
      const isMeant = random.chance(plan.oldShare) || replica.id === one;
      if (isMeant) replica.version = RELEASED_VERSION;
    }
  }

  draw(random: Random, replica: SimulatedReplica): () => void {
    const isOrder = random.chance(ORDERS);
    const dryRun = random.chance(0.3);
    const awayMs = random.next() * this.#options.plan.awayMs;
    return () => {
      if (isOrder) this.#order(replica, dryRun);
      else this.#change(replica, awayMs);
    };
  }

  #change(replica: SimulatedReplica, awayMs: number): void {
    const { probes, startAfter } = this.#options;
    if (!isOld(replica) && !this.#mayGoBack()) return;
    replica.crash('kill');
    replica.version = isOld(replica) ? NEW_VERSION : RELEASED_VERSION;
    probes.reached(isOld(replica) ? 'wentBack' : 'upgraded');
    startAfter(awayMs, replica);
  }

  #mayGoBack(): boolean {
    const { ghost, plan } = this.#options;
    const membership = ghost.epochs.membershipOf();
    return (
      plan.goesBack &&
      !this.#isOrdered &&
      membership !== undefined &&
      levelOf(membership) < NEWEST_LEVEL
    );
  }

  /**
   * In most worlds this is too early, so the order is refused. If downgrades are planned, the
   * operator waits until all replicas are upgraded.
   */
  #order(replica: SimulatedReplica, dryRun: boolean): void {
    const { plan, probes, replicas } = this.#options;
    if (plan.goesBack && replicas.some(isOld)) return;
    const asked = [replica, ...replicas].find((one) => !isOld(one) && isReady(one));
    if (asked?.host === undefined) return;
    this.#isOrdered ||= !dryRun;
    asked.host.changeMembership({ type: 'level', level: NEWEST_LEVEL }, dryRun, ({ type }) => {
      if (type === 'refused') probes.reached('levelRefused');
      if (type === 'changed') probes.reached('levelRaised');
    });
  }
}
