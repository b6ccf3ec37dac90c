/**
 * One client of a workload. It makes one call at a time, at a random replica, always at the same
 * one, or through the client library, and records it. For each piece of work it draws anew whether
 * it uses the etcd port. After a call with an unknown outcome it continues under another process
 * number.
 */
import type { EtcdApi } from '../../etcd-wire/wire.ts';
import type { Outcome, ReplicaClient, Request, Respondent } from '../client.ts';
import type { PortClient } from '../etcd/port-client.ts';
import { drawApi } from '../etcd/share.ts';
import { LibraryClient } from '../library-client.ts';
import type { Call, Ending } from '../recorder.ts';
import type { WorkloadContext } from '../workload.ts';
import type { Pace } from './pace.ts';
import { runTogether } from './together.ts';

export type CallDescription = Omit<Call, 'process' | 'replica' | 'via'>;

const CLIENTS_PER_REPLICA = 2;
/** Every third client always uses the same replica. */
const STAYS_EACH = 3;
/** Every sixth client, the first one included, uses the client library, unless all use the etcd port. */
const LIBRARY_EACH = 6;
const MS_PER_S = 1000;

export class Worker {
  readonly context: WorkloadContext;
  /** The number of this client in its workload, from 0. */
  readonly index: number;
  /** `undefined` if this client does not use it. */
  readonly library: LibraryClient | undefined;
  readonly #meanPauseMs: number;
  #process: number;
  #via: EtcdApi | undefined;

  constructor(context: WorkloadContext, index: number, meanPauseMs = 0, library?: LibraryClient) {
    this.context = context;
    this.index = index;
    this.library = library;
    this.#meanPauseMs = meanPauseMs;
    this.#process = context.recorder.newProcess();
    this.drawApi();
  }

  get process(): number {
    return this.#process;
  }

  /** The API of the etcd port for the current piece of work; `undefined` for `/v1`. */
  get via(): EtcdApi | undefined {
    return this.#via;
  }

  /** Begins a piece of work, such as a single write, or the use of a lease until its end. */
  drawApi(): void {
    if (this.library === undefined) this.#via = drawApi(this.context.random, this.context.etcd);
  }

  /** Whether it may begin no further call. */
  get isOver(): boolean {
    return this.context.isOver();
  }

  /** The replica for the next call. */
  draw(): ReplicaClient {
    const { context, index } = this;
    const clients = context.clients();
    const stays = index % STAYS_EACH === STAYS_EACH - 1;
    const client = stays ? clients[index % clients.length] : context.random.pick(clients);
    if (client === undefined) throw new Error('there is no replica to ask');
    return client;
  }

  /** Who gets the next request. */
  respondent(): Respondent {
    if (this.#via !== undefined) return this.portOf(this.#via);
    return this.library ?? this.draw();
  }

  /** The etcd port for the next call. */
  portOf(via: EtcdApi, { replica } = this.draw()): PortClient {
    const { etcd } = this.context;
    if (etcd === undefined) throw new Error('this run has no etcd ports');
    return etcd.clientOf(replica, via);
  }

  /** Waits between calls: from no time up to twice the mean. */
  pause(): Promise<void> {
    return this.context.pause(this.context.random.next() * 2 * this.#meanPauseMs);
  }

  /** Makes a call that consists of a single request. */
  async call(
    what: CallDescription,
    request: Request,
    endingOf: (outcome: Outcome) => Ending,
    respondent = this.respondent(),
  ): Promise<Outcome> {
    const end = this.begin(what, respondent);
    const outcome = await respondent.ask(request);
    end(endingOf(outcome));
    return outcome;
  }

  /** Begins a call that may take several requests. Returns a function that records its end. */
  begin(what: CallDescription, { replica, via }: Respondent): (ending: Ending) => void {
    const { recorder } = this.context;
    const first = replica === undefined ? {} : { replica };
    const api = via === undefined ? {} : { via };
    const end = recorder.invoke({ ...what, process: this.#process, ...first, ...api });
    return (ending) => {
      end(ending);
      if (ending.type === 'info') this.#process = recorder.newProcess();
    };
  }
}

export interface WorkerOptions {
  readonly pace: Pace;
  readonly clientsPerReplica?: number;
}

/** Runs the clients. Each repeats `work`, with pauses in between, until the run is over. */
export async function runWorkers(
  context: WorkloadContext,
  { pace, clientsPerReplica = CLIENTS_PER_REPLICA }: WorkerOptions,
  work: (worker: Worker) => Promise<void>,
): Promise<void> {
  const clients = clientsPerReplica * context.replicas;
  const meanPauseMs = (clients * MS_PER_S) / pace.callsPerSecond;
  const one = async (worker: Worker): Promise<void> => {
    for (;;) {
      await worker.pause();
      if (worker.isOver) return;
      worker.drawApi();
      await work(worker);
    }
  };
  const library = new LibraryClient(context);
  const libraryOf = (index: number) =>
    index % LIBRARY_EACH === 0 && context.etcd?.share !== 'all' ? library : undefined;
  try {
    await runTogether(context, (own) =>
      Array.from({ length: clients }, (_, index) =>
        one(new Worker(own, index, meanPauseMs, libraryOf(index))),
      ),
    );
  } finally {
    await library.close();
  }
}
