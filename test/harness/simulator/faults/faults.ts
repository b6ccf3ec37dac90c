/**
 * The faults of the first phase. Each kind has its own random stream, and everything that a fault
 * needs is drawn before it is decided whether the fault strikes. So leaving one out does not change
 * the others.
 */
import type { MembershipOutcome } from '../../../../src/transport/membership-request.ts';
import {
  drawHolders,
  drawOrder,
  drawVoterChange,
  OpenMembershipRequests,
  type OperatorOrder,
  ORDER_PROBES,
  startVoterChange,
  toLaggard,
} from './membership-changes.ts';
import type { ChoiceKind, Choices } from '../choices.ts';
import { clockFaults, type DrawFault, leaseFaults } from './timing-faults.ts';
import { levelOf, NEWEST_LEVEL } from '../../../../src/paxos/cluster-level.ts';
import type { Ghost } from '../ghost/ghost.ts';
import { hasGap, needsState } from '../replica/replica-status.ts';
import type { Partitions } from './partitions.ts';
import { neededOf, type Plan } from '../plan/plan.ts';
import type { Probes } from '../probes/probes.ts';
import { Random, type RandomStreams } from '../random.ts';
import { Rollback } from './disk-rollback.ts';
import type { CrashKind } from '../disk/simulated-disk.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import { Turnover } from './turnover.ts';
import { isOld, Upgrades } from './upgrades.ts';
import type { VirtualTime } from '../time/virtual-time.ts';

/** The chance that a replica is missing at first. */
const LATE_START = 0.2;
/** The chance that a crash is followed by another one while the replica starts. */
const CRASH_AGAIN = 0.2;
const CRASH_AGAIN_MS = 10;
/** The chance that a failing disk fails several times and not once. */
const LASTING_ERROR = 0.3;
/** The chance that a hung disk hangs until the power is cut or the world heals. */
const ENDLESS_HANG = 0.2;
/** The chance that the replica is down when bits flip, so that it reads them on its next start. */
const FOUND_SOON = 0.5;
/** A crash comes during one of so many writes of a state, which covers a flush and its maintenance. */
const CUT_WRITES = 12;
/** The chance of another one during one of the first writes after it, which tidy up. */
const CUT_AGAIN = 0.3;
const START_WRITES = 3;
/** The chance of a crash before a replica runs on a snapshot that it has just fetched. */
const CRASH_IN_INSTALL = 0.15;
/** About so many operations of the disk come between the two. */
const INSTALL_STEPS = 4;
/** The chance that a stop makes a replica that has missed a ballot the only voter, if one has. */
const FOR_LAGGARD = 0.5;

export interface FaultsOptions {
  readonly plan: Plan;
  readonly streams: RandomStreams;
  readonly choices: Choices;
  readonly time: VirtualTime;
  readonly partitions: Partitions;
  readonly replicas: readonly SimulatedReplica[];
  readonly probes: Probes;
  readonly ghost: Ghost;
}

export class Faults {
  readonly #options: FaultsOptions;
  readonly #orders = new OpenMembershipRequests();
  #turnover: Turnover | undefined;
  #isOver = false;
  /** No fault strikes between the storms of a swarm world. */
  isPaused = false;

  constructor(options: FaultsOptions) {
    this.#options = options;
  }

  /** Also starts the replicas, some of them late or with a clock that runs at the wrong rate. */
  start(): void {
    const startAfter = this.#startAfter.bind(this);
    const upgrades = new Upgrades({ ...this.#options, startAfter });
    upgrades.begin();
    for (const replica of this.#options.replicas) this.#begin(replica);
    const { partitions, plan } = this.#options;
    this.#every('upgrade', plan.upgradeEveryMs, upgrades.draw.bind(upgrades));
    this.#every('crash', plan.crashEveryMs, (random) => this.#drawCrash(random));
    this.#every('cut', plan.cutEveryMs, (random) => partitions.draw(random, plan.cutEveryMs));
    this.#every('flap', plan.flapEveryMs, (random) => partitions.drawFlap(random));
    this.#every('pause', plan.pauseEveryMs, (random, replica) => {
      const forMs = random.next() * plan.pauseMs;
      return () => replica.pause(forMs);
    });
    for (const [kind, meanMs, draw] of [...clockFaults(plan), ...leaseFaults(this.#options)]) {
      this.#every(kind, meanMs, draw);
    }
    this.#every('close', plan.closeEveryMs, (random, replica) => this.#drawClose(random, replica));
    this.#every('transfer', plan.transferEveryMs, (random, replica) => {
      const to = random.pick(this.#options.replicas).id;
      return () => replica.host?.transferLeadership(to, () => undefined);
    });
    const laggards = this.#options.streams.of('laggards');
    this.#every('stop', plan.stopEveryMs, (random) =>
      this.#drawStop(random, laggards.chance(FOR_LAGGARD)),
    );
    this.#every('order', plan.orderEveryMs, this.#drawOrder.bind(this));
    this.#every('holders', plan.holdersEveryMs, (random) =>
      drawHolders(random, this.#options.replicas, plan.heldLeaseMs),
    );
    this.#startDiskFaults();
    this.#startStateFaults();
  }

  /** Stops new faults. What is broken stays broken. */
  end(): void {
    this.#isOver = true;
  }

  get #isCalm(): boolean {
    return this.#isOver || this.isPaused;
  }

  #startDiskFaults(): void {
    const { plan, probes } = this.#options;
    this.#every('hungDisk', plan.hungDiskEveryMs, (random, replica) => {
      const forMs = random.next() * 3 * plan.limits.diskTimeoutMs;
      const isEndless = random.chance(ENDLESS_HANG);
      return () => replica.hangDisk(isEndless ? Number.POSITIVE_INFINITY : forMs);
    });
    this.#every('diskError', plan.diskErrorEveryMs, (random, replica) => {
      const code = random.pick(['EIO', 'ENOSPC'] as const);
      const operations = random.chance(LASTING_ERROR) ? random.between(2, 6) : 1;
      return () => {
        if (code === 'EIO' && !this.#mayDamage(replica)) return;
        probes.reached(code === 'EIO' ? 'faultDiskError' : 'faultDiskFull');
        replica.failDisk(operations, code);
      };
    });
    this.#every('noRoom', plan.noRoomEveryMs, (random, replica) => {
      const forMs = random.next() * plan.noRoomMs;
      return () => replica.diskSpace.fill(forMs);
    });
    this.#every('flippedBit', plan.flippedBitEveryMs, (random, replica) => {
      const isFoundSoon = random.chance(FOUND_SOON);
      const awayMs = random.next() * plan.awayMs;
      return () => {
        if (!this.#mayDamage(replica)) return;
        if (isFoundSoon && replica.isUp) this.#crash(replica, 'power', awayMs);
        replica.flipBit();
        if (replica.isDamaged) probes.reached('faultFlippedBit');
      };
    });
    this.#every('rolledBackDisk', plan.rolledBackDiskEveryMs, (random, replica) => {
      const awayMs = random.next() * plan.awayMs;
      const withWitness = random.chance(0.5);
      return () => this.#rollBack(replica, withWitness, awayMs);
    });
    this.#every('lostState', plan.lostStateEveryMs, (random, replica) => {
      const awayMs = random.next() * plan.awayMs;
      return () => {
        const { replicas } = this.#options;
        const loser = replicas.find(hasGap) ?? replica;
        if (!needsState(loser) || !this.#mayDamage(loser)) return;
        loser.loseState();
        probes.reached('faultLostState');
        this.#startAfter(awayMs, loser);
      };
    });
    this.#every('misplacedRecord', plan.misplacedRecordEveryMs, (random, replica) => {
      const awayMs = random.next() * plan.awayMs;
      const other = random.pick(this.#options.replicas.filter((one) => one !== replica));
      const seed = random.integer(32);
      return () => {
        if (!this.#mayDamage(replica)) return;
        const isDone = replica.misplaceRecord(other, new Random(seed));
        if (isDone) probes.reached('faultMisplacedRecord');
        this.#startAfter(awayMs, replica);
      };
    });
    this.#every('turnover', plan.turnoverEveryMs, (_, last) => () => this.#turnOver(last));
    this.#every('lostDisk', plan.lostDiskEveryMs, (random, replica) => {
      const awayMs = random.next() * plan.awayMs;
      return () => {
        if (!this.#mayDamage(replica)) return;
        probes.reached('faultLostDisk');
        replica.loseDisk();
        this.#startAfter(awayMs, replica);
      };
    });
  }

  #startStateFaults(): void {
    const { plan, probes, replicas, streams } = this.#options;
    this.#every('stateCut', plan.stateCutEveryMs, (random, replica) => {
      const writes = random.between(1, CUT_WRITES);
      const again = random.chance(CUT_AGAIN) ? random.between(1, START_WRITES) : undefined;
      const kind = random.pick(['power', 'power', 'kill'] as const);
      const awayMs = random.next() * Math.min(plan.awayMs, plan.stateCutEveryMs);
      const cutAt = (number: number, next?: number): void => {
        replica.disk.traffic.cutAt(number, () => {
          if (this.#isCalm || !replica.isUp) return;
          this.#crash(replica, kind, awayMs);
          if (next !== undefined) cutAt(next);
        });
      };
      return () => cutAt(writes, again);
    });
    this.#every('damagedFile', plan.damagedFileEveryMs, (random, replica) => {
      const awayMs = random.chance(FOUND_SOON) ? random.next() * plan.awayMs : undefined;
      const [other, seed] = [random.pick(replicas), random.integer(32)];
      return () => {
        if (!this.#mayDamage(replica) || !replica.damageFile(other, new Random(seed))) return;
        probes.reached('faultDamagedFile');
        if (awayMs !== undefined && replica.isUp) this.#crash(replica, 'power', awayMs);
      };
    });
    for (const replica of plan.crashEveryMs > 0 ? replicas : []) {
      const random = streams.of(`install ${replica.id}`);
      replica.onInstalled = () => this.#crashInInstall(random, replica);
    }
  }

  /** An install is over too soon for crashes at random times to hit it. */
  #crashInInstall(random: Random, replica: SimulatedReplica): void {
    const { choices, plan } = this.#options;
    const [afterMs, kind] = [
      random.next() * INSTALL_STEPS * plan.diskMs,
      random.pick(['kill', 'power'] as const),
    ];
    if (this.#isCalm || !random.chance(CRASH_IN_INSTALL)) return;
    if (choices.makes('crash')) this.#crashAfter(afterMs, replica, kind);
  }

  #begin(replica: SimulatedReplica): void {
    const { choices, plan, streams } = this.#options;
    const random = streams.of(`begin ${replica.id}`);
    const rate = 1 + plan.clockDrift * (2 * random.next() - 1);
    const isLate = random.chance(LATE_START);
    const lateMs = random.next() * random.pick([100, 2_000]);
    if (plan.clockDrift > 0 && choices.makes('clockRate')) replica.clock.setRate(rate);
    if (isLate && choices.makes('lateStart')) this.#startAfter(lateMs, replica);
    else replica.start();
  }

  #startAfter(delayMs: number, replica: SimulatedReplica): void {
    this.#options.time.after(delayMs, () => replica.start());
  }

  #every(kind: ChoiceKind, meanMs: number, draw: DrawFault): void {
    if (meanMs === 0) return;
    const { choices, replicas, streams, time } = this.#options;
    const random = streams.of(`fault ${kind}`);
    const again = (): void => {
      time.after(random.next() * 2 * meanMs, () => {
        if (this.#isOver) return;
        const strike = draw(random, random.pick(replicas));
        if (!this.isPaused && choices.makes(kind)) strike();
        again();
      });
    };
    again();
  }

  /** Crashes one replica, some, or all at once. Each restarts after a while. */
  #drawCrash(random: Random): () => void {
    const { plan, replicas } = this.#options;
    const share = random.pick([0, 0, 0, 0, 0, 0.5, 1]);
    const one = random.pick(replicas);
    const crashes = replicas.map((replica) => ({
      replica,
      isMeant: random.chance(share) || replica === one,
      kind: random.pick(['kill', 'power'] as const),
      awayMs: random.next() * plan.awayMs,
      again: random.chance(CRASH_AGAIN),
      againMs: random.next() * CRASH_AGAIN_MS,
    }));
    return () => {
      for (const { replica, isMeant, kind, awayMs, again, againMs } of crashes) {
        if (!isMeant || !replica.isUp) continue;
        this.#crash(replica, kind, awayMs);
        if (again) this.#crashAfter(awayMs + againMs, replica, kind);
      }
    };
  }

  #crash(replica: SimulatedReplica, kind: CrashKind, awayMs: number): void {
    const isStarting = replica.isFounded && replica.isUp && replica.host?.replica === undefined;
    if (isStarting) this.#options.probes.reached('crashedWhileStarting');
    replica.crash(kind);
    this.#startAfter(awayMs, replica);
  }

  #crashAfter(delayMs: number, replica: SimulatedReplica, kind: CrashKind): void {
    this.#options.time.after(delayMs, () => {
      if (!this.#isCalm && replica.isUp) this.#crash(replica, kind, CRASH_AGAIN_MS);
    });
  }

  /** A graceful shutdown, followed by a restart. */
  #drawClose(random: Random, replica: SimulatedReplica): () => void {
    const withinMs = random.pick([100, 2_000]);
    const awayMs = random.next() * 1_000;
    return () => {
      const { host } = replica;
      replica.close(withinMs, () => {
        this.#orders.hasShutDown(host);
        this.#options.probes.reached('closedWell');
        this.#startAfter(this.#isOver ? 0 : awayMs, replica);
      });
    };
  }

  /** Sends the order to a replica that is ready, if there is one. */
  #drawOrder(random: Random, replica: SimulatedReplica): () => void {
    const { replicas } = this.#options;
    const drawn = drawOrder(
      random,
      replicas.map(({ id }) => id),
    );
    return () => {
      const ready = [replica, ...replicas].find(({ host }) => host?.status().ready === true)?.host;
      if (ready === undefined) return;
      this.#orders.give(ready, drawn, (outcome) => this.#ordered(drawn.order, outcome));
    };
  }

  #ordered({ type }: OperatorOrder, outcome: MembershipOutcome): void {
    const { probes } = this.#options;
    if (outcome.type === 'refused') probes.reached('orderRefused');
    if (outcome.type !== 'changed') return;
    probes.reached(ORDER_PROBES[type]);
  }

  #drawStop(random: Random, isForLaggard: boolean): () => void {
    const { ghost, replicas } = this.#options;
    const ids = replicas.map(({ id }) => id);
    const drawn = drawVoterChange(random, ids);
    return () => {
      const change = (isForLaggard ? toLaggard(replicas) : undefined) ?? drawn;
      // An operator's order to add a replica that does not know the cluster's level is refused.
      const level = levelOf(ghost.epochs.membershipOf() ?? {});
      const isOldNamed = replicas.some((one) => isOld(one) && change.members.includes(one.id));
      if (level === NEWEST_LEVEL && isOldNamed) return;
      for (const { host } of replicas)
        startVoterChange(host?.replica, ghost.epochs.membershipOf(1), change);
    };
  }

  #rollBack(replica: SimulatedReplica, withWitness: boolean, awayMs: number): void {
    const { plan, probes, replicas, time } = this.#options;
    const mayStrike = (): boolean => !this.#isOver && this.#mayDamage(replica);
    const onDone = (): void => {
      probes.reached('faultRolledBackDisk');
      this.#startAfter(awayMs, replica);
    };
    const rollback = { plan, time, replica, replicas, withWitness, mayStrike, onDone };
    new Rollback(rollback).start();
  }

  #turnOver(last: SimulatedReplica): void {
    this.#turnover ??= new Turnover({
      ...this.#options,
      last,
      isOver: () => this.#isOver,
      mayDamage: (replica) => this.#mayDamage(replica),
      rollBack: (replica) => this.#rollBack(replica, false, 0),
    });
    this.#turnover.start();
  }

  /**
   * Whether a fault may damage this disk for good. Enough undamaged replicas must remain for every
   * quorum, and a damaged one does not count again until it votes. All replicas must have the
   * genesis: before that, a lost disk looks like one that was always empty. And all others must be
   * in the latest epoch, since a replica that only votes in that epoch cannot vouch for anything
   * before it.
   */
  #mayDamage(replica: SimulatedReplica): boolean {
    const { ghost, plan, replicas } = this.#options;
    const joining = ghost.epochs.joining();
    const atRisk = replicas.filter(
      (one) => one.isAtRisk || one.awaitsUpgrade || joining.includes(one.id),
    ).length;
    const isFounded = replicas.every((each) => each.isFounded || each.isDamaged);
    const isAffordable = replicas.length - atRisk > neededOf(replicas.length, plan.quorums);
    const isFree = !replica.isAtRisk && !replica.awaitsUpgrade && !joining.includes(replica.id);
    return isFounded && isAffordable && isFree && this.#areInLatestEpoch(replica);
  }

  /** Ignores this replica and damaged ones. */
  #areInLatestEpoch(replica: SimulatedReplica): boolean {
    const { ghost, replicas } = this.#options;
    const { epoch = 1 } = ghost.epochs.membershipOf() ?? {};
    const isThere = (one: SimulatedReplica): boolean =>
      one.host?.replica?.core.membership.epoch === epoch;
    const others = replicas.filter((one) => one !== replica && !one.isDamaged);
    return epoch === 1 || others.every(isThere);
  }
}
