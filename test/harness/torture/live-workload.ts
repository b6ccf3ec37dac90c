/** A workload that is part of a run, with its recorded history. */
import type { Random } from '../simulator/random.ts';
import type { HistoryEvent } from '../checkers/history.ts';
import type { Circumstances } from '../checkers/watch/watch.ts';
import type { ReplicaClient } from './client.ts';
import type { EtcdPorts } from './etcd/share.ts';
import type { Recorder } from './recorder.ts';
import type { Check, Counts } from './run-record.ts';
import { pauseUnless } from './pauses.ts';
import type { Workload, WorkloadContext } from './workload.ts';

export interface LiveWorkloadOptions {
  readonly recorder: Recorder;
  readonly random: Random;
  readonly replicas: number;
  readonly sabotage: ReadonlySet<string>;
  readonly clients: () => readonly ReplicaClient[];
  readonly etcd: EtcdPorts | undefined;
}

export class LiveWorkload {
  readonly name: string;
  readonly #workload: Workload;
  readonly #recorder: Recorder;
  readonly #context: WorkloadContext;
  #isOver = false;

  constructor(workload: Workload, options: LiveWorkloadOptions, pause = pauseUnless) {
    this.name = workload.name;
    this.#workload = workload;
    this.#recorder = options.recorder;
    const isOver = (): boolean => this.#isOver;
    this.#context = { ...options, isOver, pause: (ms) => pause(isOver, ms) };
  }

  get events(): readonly HistoryEvent[] {
    return this.#recorder.events;
  }

  get counts(): Counts {
    return this.#recorder.counts;
  }

  async prepare(): Promise<void> {
    await this.#workload.prepare?.(this.#context);
  }

  run(): Promise<void> {
    return this.#workload.run(this.#context);
  }

  /** No further call may begin. */
  end(): void {
    this.#isOver = true;
  }

  async finish(): Promise<void> {
    await this.#workload.finish?.(this.#context);
  }

  check(isLenient: boolean, circumstances: Circumstances): readonly Check[] {
    return this.#workload.check(this.events, isLenient, circumstances);
  }

  async close(): Promise<void> {
    await this.#workload.close?.(this.#context);
    await this.#recorder.close();
  }
}
