/**
 * Mirrors and registrations of the client library. Clients change several keys at once, and two
 * rivals register one key, which is deleted now and then. Each state that a mirror shows is compared
 * with a read at its revision, unless that history is gone.
 */
import {
  type Client,
  connect,
  HistoryGone,
  type Item,
  type Mirror,
  type Registration,
  SynodError,
} from '../../../../src/client/client.ts';
import { nodeFetch } from '../../../../src/client/tls.ts';
import { poll } from '../../../../src/dev/processes/wait.ts';
import type { Ending, Recorder } from '../recorder.ts';
import type { Workload, WorkloadContext } from '../workload.ts';
import { checkEnough, checkPromise } from './history-check.ts';
import { checkMirrors, type State } from './mirror-check.ts';
import { type Pace, USUAL_PACE } from './pace.ts';
import { change } from './revision-writes.ts';
import { runTogether } from './together.ts';
import { runWorkers } from './worker.ts';

const KEYS = ['a', 'b', 'c', 'd'];
const OWNER_DELETES = 0.01;
/** Each write also causes a read, and an event at every mirror. */
const WRITE_SHARE = 0.25;
const READS_AT_ONCE = 16;
const AGAIN_MS = 50;
const SETTLE_MS = 60_000;
const LEAST = { txn: 20, compared: 50 };

export function mirrorWorkload(pace: Pace = USUAL_PACE, ttlMs = 2_000): Workload {
  const name = `${pace.prefix}mirror`;
  const runs = new WeakMap<Recorder, Views>();
  return {
    name,
    id: 'W11',
    title: 'Mirrors show only states of the store, and registrations come back',
    prepare: (context) => {
      const views = new Views(context, `${name}/`, ttlMs);
      runs.set(context.recorder, views);
      return views.open();
    },
    run: (context) =>
      runTogether(context, (own) => [
        write(own, name, pace),
        ...(runs.get(own.recorder)?.run(own) ?? []),
      ]),
    finish: async ({ recorder }) => runs.get(recorder)?.settle(),
    close: async ({ recorder }) => runs.get(recorder)?.close(),
    check: (events, isLenient) => {
      const report = checkMirrors(events);
      return [
        checkPromise(`${name}: every view is a state of the store`, report),
        checkEnough(events, { name, least: LEAST, seen: report.counts, pace, isLenient }),
      ];
    },
  };
}

function write(context: WorkloadContext, name: string, pace: Pace): Promise<void> {
  const { random } = context;
  const callsPerSecond = pace.callsPerSecond * WRITE_SHARE;
  let values = 0;
  return runWorkers(context, { pace: { ...pace, callsPerSecond } }, async (worker) => {
    const keys = random.shuffle(KEYS).map((key) => `${name}/${key}`);
    const puts = Object.fromEntries(keys.slice(0, 2).map((key) => [key, `${values++}`]));
    const deletes = random.chance(OWNER_DELETES) ? [`${name}/owner`] : keys.slice(3);
    await change(worker, name, { puts, deletes });
  });
}

class Views {
  readonly #context: WorkloadContext;
  readonly #prefix: string;
  readonly #ttlMs: number;
  readonly #process: number;
  readonly #reader: Client;
  readonly #http = nodeFetch({});
  readonly #clients: Client[] = [];
  readonly #mirrors: Mirror[] = [];
  readonly #owners = new Map<string, Registration>();
  readonly #shown = new Set<number>();
  readonly #unread = new Set<number>();

  constructor(context: WorkloadContext, prefix: string, ttlMs: number) {
    this.#context = context;
    this.#prefix = prefix;
    this.#ttlMs = ttlMs;
    this.#process = context.recorder.newProcess();
    this.#reader = this.#connect();
  }

  async open(): Promise<void> {
    for (let at = 0; at < this.#context.replicas; at += 1) {
      const name = `mirror ${at}`;
      const mirror: Mirror = await this.#connect().mirror(this.#prefix, {
        onChange: ({ revision }) => {
          this.#record('show', name, { type: 'ok', value: stateOf(revision, mirror.values()) });
          if (!this.#shown.has(revision)) this.#unread.add(revision);
          this.#shown.add(revision);
        },
        onStatus: (isCurrent) => this.#record(isCurrent ? 'current' : 'stale', name),
      });
      this.#mirrors.push(mirror);
    }
    await this.#register(this.#connect(), 'anna');
  }

  run(context: WorkloadContext): readonly Promise<void>[] {
    const rival = this.#connect();
    const compete = async () => this.#owners.has('bert') || this.#register(rival, 'bert');
    return [compete, () => this.#readShown()].map(async (work) => {
      while (!context.isOver()) {
        await work().catch(unlessRefused);
        await context.pause(AGAIN_MS);
      }
    });
  }

  async settle(): Promise<void> {
    let error = 'the store could not be read';
    const isSettled = async (): Promise<boolean> => {
      await this.#readShown();
      const { keys, owner } = stateOf(0, await this.#reader.list(this.#prefix).toArray());
      const views = this.#mirrors.map((one) => one.error?.message ?? stateOf(0, one.values()).keys);
      const owners = [...this.#owners].flatMap(([name, one]) => (one.isRegistered ? [name] : []));
      error = `the store has ${keys}, but the clients ${JSON.stringify({ views, owners })}`;
      return (
        this.#unread.size === 0 &&
        views.every((one) => one === keys) &&
        owners.join() === owner?.text
      );
    };
    const isDone = await poll(SETTLE_MS, () => isSettled().catch(unlessRefused), AGAIN_MS);
    this.#record('settle', this.#prefix, isDone ? { type: 'ok' } : { type: 'fail', error });
    await this.close();
  }

  async close(): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.close()));
    this.#http?.close();
  }

  /** Each client begins at another replica. Its endpoints stand for the members of the moment. */
  #connect(): Client {
    const first = this.#clients.length;
    const places = this.#context.clients().map((_, at) => `http://127.0.0.1/${first + at}`);
    const toMember = (_: string, place: string): string => {
      const members = this.#context.clients();
      return members[Number(place) % members.length]?.url ?? '';
    };
    const { fetch } = this.#http ?? globalThis;
    const client = connect(places, {
      fetch: (url, init) => fetch(url.replace(/^http:\/\/127\.0\.0\.1\/(\d+)/, toMember), init),
    });
    this.#clients.push(client);
    return client;
  }

  async #register(client: Client, name: string): Promise<void> {
    const registration = await client.register(`${this.#prefix}owner`, name, {
      ttlMs: this.#ttlMs,
      waitMs: 500,
      onLost: () => this.#record('lost', name),
      onRestored: () => this.#record('restored', name),
    });
    this.#owners.set(name, registration);
  }

  async #readShown(): Promise<void> {
    const reads = [...this.#unread].slice(0, READS_AT_ONCE).map(async (revision) => {
      try {
        const items = await this.#reader.list(this.#prefix, { revision }).toArray();
        this.#record('read', this.#prefix, { type: 'ok', value: stateOf(revision, items) });
      } catch (error) {
        if (!(error instanceof HistoryGone)) return unlessRefused(error);
      }
      return this.#unread.delete(revision);
    });
    await Promise.all(reads);
  }

  #record(f: string, key: string, ending: Ending = { type: 'ok' }): void {
    this.#context.recorder.invoke({ process: this.#process, f, key, value: null })(ending);
  }
}

function stateOf(revision: number, items: readonly Item[]): State {
  const keys = items.map((item) => `${item.key}=${item.text}@${item.revision}`).join(' ');
  const item = items.find(({ key }) => key.endsWith('/owner'));
  const owner =
    item === undefined ? null : { text: item.text, createRevision: item.createRevision };
  return { revision, keys, owner };
}

/** Under faults, any call may fail. A 400 means that a mirror showed a revision that never was. */
function unlessRefused(error: unknown): false {
  if (error instanceof SynodError && error.status !== 400) return false;
  throw error;
}
