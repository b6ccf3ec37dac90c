/// <reference lib="esnext.disposable" preserve="true" />
/** The caller's handle on a test cluster. The cluster itself runs in `cluster-main.ts`. */
import { type Client, connect } from '../client/client.ts';
import { isObject, listIn, numberIn, objectOf, textIn } from '../client/json.ts';
import { type Child, findProgram, type LogEntry, startChild } from './child-process.ts';

export interface ClusterOptions {
  /** The number of replicas; defaults to 1. Their ids start at 1. */
  readonly replicas?: number | undefined;
  /** Opens an etcd port on each replica. */
  readonly etcd?: boolean | undefined;
  /** Settings of every replica (docs/guide/configuration.md). */
  readonly timing?: Readonly<Record<string, number>> | undefined;
  readonly limits?: Readonly<Record<string, number>> | undefined;
  readonly leaseReads?: boolean | undefined;
  readonly defaultConsistency?: 'linearizable' | 'lease' | undefined;
  /** Called for each log line. The entry's `replica` field identifies its source. */
  readonly onLog?: ((entry: LogEntry) => void) | undefined;
}

export interface Cluster extends AsyncDisposable {
  /** A client connected to all replicas. */
  readonly client: Client;
  /** The replicas' URLs in id order, for creating your own clients. */
  readonly endpoints: readonly string[];
  /** The replicas' URLs for etcd clients; empty unless the `etcd` option is set. */
  readonly etcdEndpoints: readonly string[];
  /** Waits for a leader that is running and not isolated, and resolves to its id. */
  leader(): Promise<number>;
  /** Stops a replica gracefully. A leader hands over first. */
  stop(id: number): Promise<void>;
  /** Kills a replica immediately, to simulate a crash. */
  kill(id: number): Promise<void>;
  /** Starts a replica again, with its data and its address. */
  start(id: number): Promise<void>;
  /** Cuts a replica off from its peers. Clients still reach it. */
  isolate(id: number): Promise<void>;
  /** Reconnects all isolated replicas. */
  heal(): Promise<void>;
  /** Stops everything, and deletes the data. */
  close(): Promise<void>;
}

export type Action = 'open' | 'leader' | 'stop' | 'kill' | 'start' | 'isolate' | 'heal';

/** IPC to the cluster process. It handles requests serially, so replies arrive in order. */
class Channel {
  readonly child: Child;
  readonly #waiting: ((reply: unknown) => void)[] = [];

  constructor({ onLog, ...options }: ClusterOptions) {
    this.child = startChild(findProgram('cluster-main.js'), { argument: options, onLog });
    this.child.process.on('message', (reply) => {
      if (isObject(reply) && reply['type'] === 'reply') this.#waiting.shift()?.(reply);
    });
  }

  async ask(action: Action, id?: number): Promise<unknown> {
    const replied = new Promise((resolve) => this.#waiting.push(resolve));
    // Ignore send errors: they mean that the child has exited, and `ended` reports why.
    this.child.process.send({ action, id }, () => undefined);
    const ended = this.child.ended.then((why) => ({ error: why?.message ?? 'it was closed' }));
    const { error, result } = objectOf(await Promise.race([replied, ended]));
    if (typeof error !== 'string') return result;
    throw new Error(`${action === 'open' ? 'startCluster' : `cluster.${action}`}: ${error}`);
  }

  async close(): Promise<void> {
    this.child.process.kill();
    await this.child.ended;
  }
}

export class TemporaryCluster implements Cluster {
  readonly client: Client;
  readonly endpoints: readonly string[];
  readonly etcdEndpoints: readonly string[];
  readonly #channel: Channel;

  static async start(options: ClusterOptions): Promise<Cluster> {
    const channel = new Channel(options);
    try {
      return new TemporaryCluster(channel, await channel.ask('open'));
    } catch (error) {
      await channel.close();
      throw error;
    }
  }

  private constructor(channel: Channel, opened: unknown) {
    const replicas = listIn(objectOf(opened), 'replicas').map(objectOf);
    this.endpoints = replicas.map((replica) => textIn(replica, 'url'));
    this.etcdEndpoints = replicas.flatMap((one) => ('etcd' in one ? textIn(one, 'etcd') : []));
    this.client = connect(this.endpoints);
    this.#channel = channel;
  }

  async leader(): Promise<number> {
    return numberIn(objectOf(await this.#channel.ask('leader')), 'id');
  }

  stop(id: number): Promise<void> {
    return this.#do('stop', id);
  }

  kill(id: number): Promise<void> {
    return this.#do('kill', id);
  }

  start(id: number): Promise<void> {
    return this.#do('start', id);
  }

  isolate(id: number): Promise<void> {
    return this.#do('isolate', id);
  }

  async heal(): Promise<void> {
    await this.#channel.ask('heal');
  }

  async close(): Promise<void> {
    await this.client.close();
    await this.#channel.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #do(action: Action, id: number): Promise<void> {
    const { length } = this.endpoints;
    if (!Number.isInteger(id) || id < 1 || id > length) {
      const advice = Object(id).then === undefined ? '' : '; await the promise first';
      throw new TypeError(
        `cluster.${action}: the id must be a number from 1 to ${length}${advice}`,
      );
    }
    await this.#channel.ask(action, id);
  }
}
