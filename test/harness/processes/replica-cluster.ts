/** A cluster of real replicas on this machine, for the benchmark and the tests. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Links } from '../../../src/dev/links/links.ts';
import {
  layOutReplicas,
  type LayoutOptions,
  type ReplicaPlan,
} from '../../../src/dev/processes/cluster-layout.ts';
import { ReplicaProcess } from '../../../src/dev/processes/replica-process.ts';
import { waitFor } from '../../../src/dev/processes/wait.ts';

export interface ClusterOptions extends Omit<LayoutOptions, 'hostOf' | 'logDirectory'> {
  /** The built `main.js`; by default the one of this project. */
  readonly main?: string;
  /** Runs a replica's command under another program, such as a tracer. */
  readonly wrap?: (id: number, command: readonly string[]) => readonly string[];
  /** Gives the members `https://` URLs. The certificates belong in `settings`. */
  readonly https?: boolean;
}

export const READY_LIMIT_MS = 20_000;
/** Each question takes CPU time that a starting replica needs. */
const ASK_EVERY_MS = 25;

export class ReplicaCluster {
  readonly replicas: readonly ReplicaProcess[];
  readonly #links: Links | undefined;

  private constructor(replicas: readonly ReplicaProcess[], links: Links | undefined) {
    this.replicas = replicas;
    this.#links = links;
  }

  /** Starts no replica. */
  static async create(options: ClusterOptions): Promise<ReplicaCluster> {
    const { plans, links } = await layOutReplicas(options);
    const main = resolve(options.main ?? join('dist', 'src', 'main.js'));
    const replicas = plans.map((plan) => {
      const command = [process.execPath, main, '--config', plan.configFile];
      return new ReplicaProcess(
        options.https === true ? withHttps(plan) : plan,
        options.wrap?.(plan.id, command) ?? command,
      );
    });
    return new ReplicaCluster(replicas, links);
  }

  /** The links between the replicas, if the cluster was created with a `linkHost`. */
  get links(): Links {
    if (this.#links === undefined) throw new Error('this cluster has no links');
    return this.#links;
  }

  replica(id: number): ReplicaProcess {
    const found = this.replicas.find((one) => one.id === id);
    if (found === undefined) throw new Error(`there is no replica ${id}`);
    return found;
  }

  /** Starts the replicas that are down, and waits until all are ready. */
  async start(limitMs = READY_LIMIT_MS): Promise<void> {
    for (const replica of this.replicas) replica.start();
    await this.ready(limitMs);
  }

  /** Starts these replicas, and waits until they are ready. */
  async startOnly(ids: readonly number[], limitMs = READY_LIMIT_MS): Promise<void> {
    const replicas = ids.map((id) => this.replica(id));
    for (const replica of replicas) replica.start();
    await Promise.all(replicas.map((replica) => replica.becomeReady(limitMs)));
  }

  /** Waits until all replicas are ready. */
  async ready(limitMs = READY_LIMIT_MS): Promise<void> {
    await Promise.all(this.replicas.map((replica) => replica.becomeReady(limitMs)));
  }

  /** Waits for a replica that says that it leads. */
  async leader(limitMs = READY_LIMIT_MS): Promise<ReplicaProcess> {
    const find = async (): Promise<ReplicaProcess | undefined> => {
      for (const replica of this.replicas) {
        if ((await replica.status())?.role === 'leader') return replica;
      }
      return undefined;
    };
    return waitFor(find, { what: 'leader', limitMs, everyMs: ASK_EVERY_MS });
  }

  async followers(): Promise<readonly ReplicaProcess[]> {
    const leader = await this.leader();
    return this.replicas.filter((replica) => replica !== leader);
  }

  /** Kills all replicas at once. They can be started again. */
  async kill(): Promise<void> {
    await Promise.all(this.replicas.map((replica) => replica.kill()));
  }

  async close(): Promise<void> {
    await this.kill();
    await this.#links?.close();
  }

  logTails(): string {
    return this.replicas.map((one) => `--- replica ${one.id}\n${one.logTail()}`).join('\n');
  }
}

function withHttps(plan: ReplicaPlan): ReplicaPlan {
  writeFileSync(plan.configFile, toHttps(readFileSync(plan.configFile, 'utf8')));
  return { ...plan, clientUrl: toHttps(plan.clientUrl), peerUrl: toHttps(plan.peerUrl) };
}

export function toHttps(text: string): string {
  return text.replaceAll('http://', 'https://');
}
