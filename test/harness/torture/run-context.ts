/**
 * Everything that a run uses while it lasts: the cluster, clients, workloads, and the journal of
 * faults.
 */
import { RandomStreams, type Random } from '../simulator/random.ts';
import { ClientPool } from './client-pool.ts';
import { TortureCluster } from './cluster.ts';
import type { EtcdPorts, EtcdShare } from './etcd/share.ts';
import type { Fault, FaultContext } from './fault.ts';
import { followerNeeds, FollowerPaths, type FollowerPlan } from './follower-paths.ts';
import { mergeNeeds, type Needs } from './needs.ts';
import { Journal } from './journal.ts';
import { LiveWorkload } from './live-workload.ts';
import type { RunNetwork } from './network.ts';
import { Site } from './production/site.ts';
import { throttledPause } from './production/throttle.ts';
import { pauseUnless } from './pauses.ts';
import type { RunLog } from './run-log.ts';
import { Recorder, RunClock } from './recorder.ts';
import type { RunFolder } from './run-folder.ts';
import { Sampler } from './sampler.ts';
import { lanesOf } from './schedule.ts';
import type { Workload } from './workload.ts';

export interface RunPlan extends FollowerPlan {
  readonly workloads: readonly Workload[];
  readonly faults: readonly Fault[];
  readonly minutes: number;
  readonly seed: number;
  /** How many of the calls go through the etcd port. */
  readonly etcd: EtcdShare;
  readonly sabotage: ReadonlySet<string>;
  /** Added to the needs of the faults. Its settings take precedence. */
  readonly needs: Needs;
  /** Whether `synod init` makes the cluster, and an operator looks after it. */
  readonly isProduction?: boolean;
}

export interface RunOptions {
  readonly plan: RunPlan;
  readonly folder: RunFolder;
  readonly network: RunNetwork;
  readonly log: RunLog;
}

export class RunContext {
  readonly plan: RunPlan;
  readonly clock = new RunClock();
  readonly followerPaths = new FollowerPaths();
  readonly cluster: TortureCluster;
  readonly workloads: readonly LiveWorkload[];
  readonly journal: Journal;
  readonly log: RunLog;
  /** When this is set, no new call and no new fault begins. */
  isOver = false;
  readonly #pool: ClientPool;
  readonly #streams: RandomStreams;
  readonly #folder: RunFolder;

  private constructor({ plan, folder, log }: RunOptions, cluster: TortureCluster) {
    this.plan = plan;
    this.cluster = cluster;
    this.log = log;
    this.#folder = folder;
    this.#streams = new RandomStreams(plan.seed);
    this.#pool = new ClientPool(cluster, this.followerPaths);
    if (plan.roundTripMs !== undefined) {
      cluster.links.latencyMs = plan.roundTripMs / 2;
      cluster.links.watch((message) => {
        this.followerPaths.noteMessage(message);
        return 'pass';
      });
    }
    this.journal = new Journal({
      clock: this.clock,
      onMark: (mark) => {
        folder.addFault(mark);
        log.mark(mark);
      },
    });
    const { etcd: share, replicas, sabotage } = plan;
    const clients = () => this.#pool.now();
    const etcd: EtcdPorts | undefined =
      share === 'none' ? undefined : { share, clientOf: (id, via) => this.#pool.portOf(id, via) };
    const pause = plan.isProduction === true ? throttledPause : pauseUnless;
    this.workloads = plan.workloads.map((workload) => {
      const recorder = new Recorder(this.clock, folder.historyFile(workload.name));
      const random = this.random(`workload ${workload.id}`);
      return new LiveWorkload(
        workload,
        { recorder, random, replicas, sabotage, clients, etcd },
        pause,
      );
    });
  }

  static async open(options: RunOptions): Promise<RunContext> {
    const { plan, folder, network } = options;
    const { replicas, faults } = plan;
    if (plan.isProduction === true) {
      const { settings = {} } = mergeNeeds([followerNeeds(plan), plan.needs]);
      return new RunContext(options, await TortureCluster.at(await Site.create(folder, settings)));
    }
    // Lease reads are off by default, so half of the runs enable them.
    const drawn: Needs = { settings: { leaseReads: plan.seed % 2 === 0 } };
    const ofFaults = faults.map((fault) => fault.needs ?? {});
    const needs = mergeNeeds([drawn, ...ofFaults, followerNeeds(plan), plan.needs]);
    const { path, dataFolder } = folder;
    const cluster = await TortureCluster.create({
      replicas,
      folder: path,
      dataFolder,
      needs,
      network,
      etcd: plan.etcd !== 'none',
    });
    return new RunContext(options, cluster);
  }

  /** A random stream with this name, derived from the seed of the run. */
  random(name: string): Random {
    return this.#streams.of(name);
  }

  contextOf(fault: Fault, random: Random, isOver: () => boolean): FaultContext {
    return {
      cluster: this.cluster,
      links: this.cluster.links,
      random,
      clients: () => this.#pool.now(),
      isOver,
      isAlone: lanesOf(this.plan.faults).length === 1,
      lasts: (ms) => pauseUnless(isOver, ms),
      ...this.journal.reporterFor(fault.name),
    };
  }

  sample(): Sampler {
    const { cluster, clock } = this;
    return new Sampler({ cluster, clock, onSample: (sample) => this.#folder.addSample(sample) });
  }

  /** Resolves when all processes and clients have ended. */
  async close(): Promise<void> {
    for (const workload of this.workloads) workload.end();
    await this.cluster.close();
    await this.#pool.close();
    await Promise.all(this.workloads.map((workload) => workload.close()));
  }
}
