/**
 * One simulated world, built from a seed: the product's own replicas on simulated clocks, disks and
 * a simulated network. First, faults strike at random while clients read and write. Then the world
 * heals and must make progress. The first violated invariant is thrown. Two runs of a seed are
 * identical.
 *
 * - `plan/`: what the seed decides: sizes, speeds, fault rates and the replicas' limits
 * - `time/`, `network/`, `disk/`, `replica/`: the simulated machines around the product's code
 * - `faults/`: what goes wrong; `choices.ts` numbers each fault, so that a run can leave some out
 * - `directed/`: worlds that a plan leads into one rare situation, step by step
 * - `old-epoch/`: worlds that start from the disks of a killed cluster of an old release
 * - `swarm/`: worlds with a random set of features, and an operator who trusts the replicas
 * - `forks/`: how some of those end: disks are reset unnoticed, so that there are two histories
 * - `backups/`: worlds of their own, in which `synod backup` runs beside a cluster
 * - `clients/`: what clients ask, and whether the answers are right
 * - `ghost/`: an observer that sees every replica and checks the safety invariants (I1, I2, ...)
 * - `liveness/`: what must happen after the world has healed (L1 to L5)
 * - `probes/`: rare branches that a long run must reach
 * - `trace/`, `shrinking/`: a failure as a story, and its smallest version
 */
import type { ReplicaId } from '../../../src/paxos/ballot.ts';
import type { Slot } from '../../../src/paxos/command.ts';
import { memberOf, SimulatedReplica } from './replica/simulated-replica.ts';
import { Audits } from './ghost/audits.ts';
import { Choices, type KeptChoices } from './choices.ts';
import { Clients } from './clients/clients.ts';
import { direct } from './directed/directed-worlds.ts';
import { Faults } from './faults/faults.ts';
import { Ghost } from './ghost/ghost.ts';
import { check, Unfinished, violationOf } from './ghost/invariant.ts';
import { holdersOfMissingSlot } from './liveness/log-gap.ts';
import { Liveness } from './liveness/liveness.ts';
import type { HealedWorld } from './liveness/healed-world.ts';
import { LivenessBounds } from './liveness/bounds.ts';
import { checkReadsOverLongLinks } from './liveness/long-links.ts';
import { checkQuietWrites } from './liveness/quiet-writes.ts';
import { upgradeAll } from './liveness/final-upgrade.ts';
import { checkElectionOnSlowDisks } from './liveness/slow-disks.ts';
import { checkMaintenanceEnds } from './liveness/state-maintenance.ts';
import { OldEpochStart } from './old-epoch/old-epoch-start.ts';
import { Partitions } from './faults/partitions.ts';
import { neededOf, type Plan } from './plan/plan.ts';
import { planOf } from './world-plan.ts';
import { watchPairs } from './swarm/activity.ts';
import type { Pair } from './swarm/features.ts';
import { SwarmWorld } from './swarm/swarm-world.ts';
import { faultsMade, type ProbeName, Probes } from './probes/probes.ts';
import { RandomStreams } from './random.ts';
import { SimulatedNetwork } from './network/simulated-network.ts';
import { Trace } from './trace/trace.ts';
import { VirtualTime } from './time/virtual-time.ts';

const MAX_EVENTS = 2_000_000;
/** Share of the worlds that heal while the log has a gap, if one appears within `GAP_EVENTS`. */
const HEALS_IN_GAP = 0.4;
const GAP_EVENTS = 500;
/** The planned events begin when an old epoch has ended, or after this many. */
const OLD_EPOCH_EVENTS = 3_000;
/** The trace hash sees times in these fractions of a millisecond. */
const PARTS_OF_MS = 2 ** 20;

export interface WorldResult {
  readonly seed: number;
  readonly events: number;
  readonly operations: number;
  readonly applied: number;
  readonly reads: number;
  readonly slots: number;
  readonly leaders: number;
  /** False if the search for a valid order of all calls (I16) reached its limits first. */
  readonly isDecided: boolean;
  /** Covers everything that happened: two runs of one seed have the same hash. */
  readonly traceHash: string;
  readonly probes: readonly ProbeName[];
  /** In a swarm world, the features that were active together. */
  readonly pairs?: readonly Pair[];
}

export interface WorldOptions {
  readonly seed: number;
  readonly replicas?: number;
  /** The world heals after at least this many events. Default: as planned. */
  readonly minEvents?: number;
  /** Replaces what the seed draws. Used to find smaller versions of a failure. */
  readonly plan?: Partial<Plan>;
  /** Which of the drawn choices are made. Used to find smaller versions of a failure. */
  readonly kept?: KeptChoices;
  /** Throws `Unfinished` after this many events, for a search that only wants shorter failures. */
  readonly untilEvents?: number;
  /** Whether `trace` keeps events. Its hash is always computed. */
  readonly isRecording?: boolean;
}

export class World {
  readonly #plan: Plan;
  readonly #streams: RandomStreams;
  readonly #time: VirtualTime;
  readonly #network: SimulatedNetwork;
  readonly #partitions: Partitions;
  readonly #replicas: readonly SimulatedReplica[];
  readonly #clients: Clients;
  readonly #faults: Faults;
  readonly #audits: Audits;
  readonly #options: WorldOptions;
  readonly choices: Choices;
  readonly trace: Trace;
  readonly probes: Probes;
  readonly ghost: Ghost;

  constructor(options: WorldOptions) {
    this.#options = options;
    const streams = new RandomStreams(options.seed);
    const plan = planOf(streams, options);
    const choices = new Choices(options.kept);
    const isRecording = options.isRecording ?? false;
    const time = new VirtualTime((atMs, order) => trace.note(atMs * PARTS_OF_MS + order));
    const trace = new Trace({ isRecording, nowMs: () => time.nowMs() });
    const probes = new Probes();
    const onApplied = (id: ReplicaId, slot: Slot): void => {
      this.#audits.applied(id, slot);
      this.#clients.slotApplied(slot);
    };
    const { engine } = plan;
    const fastestMs = (): number =>
      replicas.reduce((ms, { clock }) => ms + clock.jumpedMs, time.nowMs() * (1 + plan.clockDrift));
    const ghost = new Ghost({ limits: plan.limits, engine, fastestMs, trace, probes, onApplied });
    const shared = { plan, streams, choices, trace, time, ghost, probes };
    const network = new SimulatedNetwork({ ...shared, watch: ghost });
    const all = Array.from({ length: plan.replicas + plan.strangers }, (_, at) => memberOf(at + 1));
    const founders = all.slice(0, plan.replicas);
    const replicas: readonly SimulatedReplica[] = all.map((self) => {
      const members = founders.includes(self) ? founders : [...founders, self];
      return new SimulatedReplica({ ...shared, id: self.id, members, network });
    });
    const partitions = new Partitions({ ...shared, ids: all.map(({ id }) => id), network });
    const random = streams.of('clients');
    this.#plan = plan;
    this.#streams = streams;
    this.#time = time;
    this.choices = choices;
    this.trace = trace;
    this.probes = probes;
    this.ghost = ghost;
    this.#network = network;
    this.#replicas = replicas;
    this.#partitions = partitions;
    this.#clients = new Clients({ ...shared, replicas, random });
    this.#audits = new Audits({ random: streams.of('audits'), time, replicas, ghost });
    this.#faults = new Faults({ ...shared, partitions, replicas });
  }

  get plan(): Plan {
    return this.#plan;
  }

  /** How many events have happened so far. */
  get events(): number {
    return this.#time.events;
  }

  run(): WorldResult {
    try {
      return this.#run();
    } catch (error) {
      throw violationOf(error);
    }
  }

  #run(): WorldResult {
    if (this.#plan.features !== undefined) {
      const world = this.#ending([]);
      this.#audits.end();
      const pairs = watchPairs(world);
      return { ...this.#result(new SwarmWorld(world, this.#faults).run()), pairs: [...pairs] };
    }
    const { minEvents = this.#plan.events } = this.#options;
    const { directed } = this.#plan;
    const oldEpoch = this.#plan.oldLevel > 0 ? new OldEpochStart(this.#ending([])) : undefined;
    oldEpoch?.begin();
    this.#record('phase', 'faults begin');
    this.#faults.start();
    this.#clients.start();
    this.#runWhile(() => oldEpoch?.isRaised === false && this.#time.events < OLD_EPOCH_EVENTS);
    const untilEvents = this.#time.events + minEvents;
    this.#runWhile(() => this.#time.events < untilEvents);
    const gapHolders = directed === undefined ? this.#findGap(untilEvents) : [];
    this.#faults.end();
    this.#clients.stop();
    this.#audits.end();
    oldEpoch?.finish();
    const ending = this.#ending(gapHolders);
    if (directed !== undefined) direct(directed, ending);
    new Liveness(ending).run();
    const bounds = new LivenessBounds(this.#plan);
    if (bounds.canSettle) upgradeAll(ending, bounds.recoveryMs(this.ghost.chosen.size));
    if (bounds.canSettle) checkMaintenanceEnds(ending, bounds.recoveryMs(this.ghost.chosen.size));
    const isOver =
      checkReadsOverLongLinks(ending, bounds) ||
      !bounds.canSettle ||
      checkElectionOnSlowDisks(ending, bounds);
    if (!isOver) checkQuietWrites(ending);
    const isDecided = this.#clients.checkAll();
    return this.#result(isDecided);
  }

  /** Some worlds continue for a while until the log has a gap that can be kept open. */
  #findGap(minEvents: number): readonly SimulatedReplica[] {
    if (!this.#streams.of('gap').chance(HEALS_IN_GAP)) return [];
    const { quorums, replicas } = this.#plan;
    const needed = neededOf(replicas, quorums);
    let gapHolders: readonly SimulatedReplica[] | undefined;
    this.#runWhile(() => {
      gapHolders = holdersOfMissingSlot(this.#replicas, needed);
      return gapHolders === undefined && this.#time.events < minEvents + GAP_EVENTS;
    });
    return gapHolders ?? [];
  }

  #ending(gapHolders: readonly SimulatedReplica[]): HealedWorld {
    return {
      gapHolders,
      plan: this.#plan,
      streams: this.#streams,
      choices: this.choices,
      time: this.#time,
      network: this.#network,
      partitions: this.#partitions,
      replicas: this.#replicas,
      clients: this.#clients,
      ghost: this.ghost,
      probes: this.probes,
      runWhile: (isWanted) => this.#runWhile(isWanted),
      record: (what, text) => this.#record(what, text),
    };
  }

  #record(what: 'phase' | 'fault', text: string): void {
    this.ghost.note(text);
    if (this.trace.isRecording) this.trace.record({ type: 'world', what, text });
  }

  #runWhile(isWanted: () => boolean): void {
    const { untilEvents = MAX_EVENTS } = this.#options;
    while (isWanted()) {
      check(
        this.#time.events < MAX_EVENTS,
        'L1: every world comes to an end',
        `${MAX_EVENTS} events`,
      );
      if (this.#time.events >= untilEvents) throw new Unfinished(`${untilEvents} events`);
      if (!this.#time.step()) return;
    }
  }

  #result(isDecided: boolean): WorldResult {
    const { operations, applied, reads } = this.#clients;
    faultsMade(this.probes, this.choices);
    return {
      seed: this.#options.seed,
      events: this.#time.events,
      operations,
      applied,
      reads,
      slots: this.ghost.chosen.size,
      leaders: this.ghost.leaders,
      isDecided,
      traceHash: this.trace.hash,
      probes: this.probes.names,
    };
  }
}
