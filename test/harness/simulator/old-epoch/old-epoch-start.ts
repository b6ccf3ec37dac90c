/**
 * How a world begins from a killed old epoch (old-cluster.ts). An operator starts the new version on
 * one machine after the other, while the usual faults strike. Until then a machine is down, or runs
 * its old release. One may stay dead until the others have raised the level.
 *
 * - I33: a replica changes nothing on its disk before a quorum runs the new version.
 * - L9: once a quorum is up, the level is raised within T_bound (liveness/bounds.ts).
 */
import { levelOf, OLDEST_SERVED_LEVEL } from '../../../../src/paxos/cluster-level.ts';
import { check } from '../ghost/invariant.ts';
import { LivenessBounds } from '../liveness/bounds.ts';
import type { HealedWorld } from '../liveness/healed-world.ts';
import { neededOf } from '../plan/plan.ts';
import type { Random } from '../random.ts';
import { idsOf, reasonsOf } from '../replica/replica-status.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import { OldCluster } from './old-cluster.ts';
import { oldProcessOf } from './old-process.ts';
import type { StateKind } from './old-storage.ts';

/** The chance that a machine stays dead, if the quorums allow it. */
const ONE_DEAD = 0.5;
/** The chances that a machine runs its old release, has too little room, and loses power. */
const STILL_RUNS = 0.5;
const NO_ROOM = 0.25;
const POWER_CUT = 0.5;
/** A power cut comes during one of so many writes of the state, which covers a conversion. */
const CUT_WRITES = 12;
const MAX_CUTS = 3;
/** Replicas probe each other this often. */
const PROBE_MS = 200;

export class OldEpochStart {
  readonly #world: HealedWorld;
  readonly #random: Random;
  readonly #founders: readonly SimulatedReplica[];
  readonly #needed: number;
  /** What must stay as it is, for each replica that has to wait for a quorum. */
  readonly #untouched = new Map<SimulatedReplica, string>();
  #dead: SimulatedReplica | undefined;
  #areFaultsOver = false;

  constructor(world: HealedWorld) {
    const { plan, replicas, streams } = world;
    this.#world = world;
    this.#random = streams.of('old epoch');
    this.#founders = replicas.slice(0, plan.replicas);
    this.#needed = neededOf(plan.replicas, plan.quorums);
  }

  get isRaised(): boolean {
    return levelOf(this.#world.ghost.epochs.membershipOf() ?? {}) >= OLDEST_SERVED_LEVEL;
  }

  /** Call before any replica starts. */
  begin(): void {
    const [random, founders] = [this.#random, this.#founders];
    const { network, plan, record, time } = this.#world;
    const kinds = new OldCluster({ ...this.#world, random, founders }).runUntilPowerCut();
    record(
      'phase',
      `a cluster of level ${plan.oldLevel} was killed: ${[...kinds.values()].join(' ')}`,
    );
    if (founders.length > this.#needed && random.chance(ONE_DEAD))
      this.#dead = random.pick(founders);
    const withinMs = random.pick([0, 1, 5]) * PROBE_MS;
    for (const [replica, kind] of kinds) {
      const { latest } = replica.directory;
      const isOld = levelOf(latest ?? {}) < OLDEST_SERVED_LEVEL;
      replica.awaitsUpgrade = true;
      if (isOld || kind === 'legacy') this.#untouched.set(replica, traceOf(replica));
      if (isOld && latest && random.chance(STILL_RUNS))
        network.attach(replica.id, oldProcessOf(replica, latest));
      const upgrade = this.#drawUpgrade(replica, kind);
      if (replica === this.#dead) this.#afterRaise(upgrade);
      else time.after(random.next() * withinMs, upgrade);
    }
  }

  /** Call when the faults are over. Then all machines run the new version. */
  finish(): void {
    const { ghost, partitions, plan, network, record, runWhile, time } = this.#world;
    this.#areFaultsOver = true;
    const bounds = new LivenessBounds(plan);
    const living = this.#founders.filter((replica) => replica !== this.#dead);
    for (const replica of living) this.#upgrade(replica);
    if (!this.isRaised && bounds.canSettle) {
      record(
        'phase',
        `the old epoch has outlasted the faults, and ${idsOf(living).join(' ')} heal`,
      );
      partitions.mend();
      network.calm(idsOf(this.#founders));
      for (const replica of living) replica.heal();
      const untilMs = time.nowMs() + bounds.recoveryMs(ghost.chosen.size);
      runWhile(() => !this.isRaised && time.nowMs() < untilMs);
      check(this.isRaised, 'L9: a quorum ends an old epoch', reasonsOf(living));
    }
    if (this.#dead !== undefined) this.#upgrade(this.#dead);
  }

  #drawUpgrade(replica: SimulatedReplica, kind: StateKind): () => void {
    const { choices, plan, probes } = this.#world;
    const random = this.#random;
    const fullMs = random.chance(NO_ROOM) ? random.next() * 5 * PROBE_MS : 0;
    const cuts = Array.from({ length: random.between(1, MAX_CUTS) }, () => ({
      writes: random.between(1, CUT_WRITES),
      awayMs: random.next() * Math.min(plan.awayMs, PROBE_MS),
    }));
    const isCut = random.chance(POWER_CUT);
    return () => {
      if (!replica.awaitsUpgrade) return;
      if (kind === 'migrating') probes.reached('oldMigrationUnfinished');
      if (fullMs > 0 && choices.makes('noRoom')) replica.diskSpace.fill(fullMs);
      if (isCut && choices.makes('stateCut')) this.#cutPower(replica, cuts);
      this.#upgrade(replica);
    };
  }

  #cutPower(
    replica: SimulatedReplica,
    [cut, ...later]: readonly { readonly writes: number; readonly awayMs: number }[],
  ): void {
    if (cut === undefined) return;
    replica.disk.traffic.cutAt(cut.writes, () => {
      if (this.#areFaultsOver) return;
      replica.crash('power');
      this.#cutPower(replica, later);
      this.#world.time.after(cut.awayMs, () => replica.start());
    });
  }

  #afterRaise(upgrade: () => void): void {
    const { plan, time } = this.#world;
    time.after(this.#random.next() * 20 * plan.thinkMs, () => {
      if (this.#areFaultsOver) return;
      if (this.isRaised) upgrade();
      else this.#afterRaise(upgrade);
    });
  }

  #upgrade(replica: SimulatedReplica): void {
    const { network, probes } = this.#world;
    if (!replica.awaitsUpgrade) return;
    const upgraded = this.#founders.filter(({ awaitsUpgrade }) => !awaitsUpgrade).length;
    for (const [one, before] of upgraded < this.#needed ? this.#untouched : []) {
      const rule = 'I33: an old directory stays as it is until a quorum runs the new version';
      check(traceOf(one) === before, rule, `replica ${one.id}: ${traceOf(one)}, was ${before}`);
    }
    if (replica === this.#dead && this.isRaised) probes.reached('oldMachineJoinedLate');
    network.detach(replica.id);
    replica.awaitsUpgrade = false;
    replica.start();
  }
}

function traceOf({ directory, disk }: SimulatedReplica): string {
  return `level ${directory.level}, ${disk.writes} writes`;
}
