/** Clients that read possibly old values. Within a session, revisions must never go back. */
import {
  Connection,
  WrongResponse,
  type HttpResponse,
  type Outcome,
  type ReplicaClient,
  type Request,
} from '../client.ts';
import type { Ending } from '../recorder.ts';
import { endingOfWrite, kvPath, LOCAL, revisionOf } from './responses.ts';
import type { Worker } from './worker.ts';

export interface Reader {
  read(key: string): Promise<void>;
  close(): Promise<void>;
}

export interface StaleRead {
  readonly key: string;
  readonly session: string;
  readonly query: string;
  readonly minRevision?: number;
  readonly maxStalenessMs?: number;
}

const READS_EACH = 40;
const BOUNDED = 0.3;
const MAX_STALENESS_MS = 500;
const LINEARIZABLE = 0.3;
const PAST = 0.15;
const MAX_BACK = 30;
/** How long a replica may take to reach a revision. It may be cut off from the others. */
const TIMEOUT = 'timeout=1s';

/** Reads from one replica through one connection for a while. The revisions must never go back. */
export class ConnectedReader implements Reader {
  readonly #worker: Worker;
  readonly #name: string;
  #connection: Connection | undefined;
  #made = 0;
  #reads = 0;

  constructor(worker: Worker, name: string) {
    this.#worker = worker;
    this.#name = name;
  }

  async read(key: string): Promise<void> {
    const connection = this.#connection ?? this.#connect();
    const session = `${this.#name}/${this.#made}`;
    const isBounded = this.#worker.context.random.chance(BOUNDED);
    const bound = isBounded ? { maxStalenessMs: MAX_STALENESS_MS } : {};
    const read = { key, session, query: LOCAL, ...bound };
    const outcome = await readAt(this.#worker, connection.replica, read, connection);
    this.#reads += 1;
    const isBroken = outcome.type === 'unknown' || outcome.type === 'fail';
    if (isBroken || this.#reads >= READS_EACH) await this.close();
  }

  async close(): Promise<void> {
    await this.#connection?.close();
    this.#connection = undefined;
  }

  #connect(): Connection {
    const connection = new Connection(this.#worker.draw());
    this.#connection = connection;
    this.#made += 1;
    this.#reads = 0;
    return connection;
  }
}

/**
 * Reads from changing replicas, and demands at least the revision that it saw last or that was
 * written.
 */
export class Traveller implements Reader {
  readonly #worker: Worker;
  readonly #session: string;
  readonly #written: () => number;
  #seen = 0;
  #past = 0;

  constructor(worker: Worker, session: string, written: () => number) {
    this.#worker = worker;
    this.#session = session;
    this.#written = written;
  }

  async read(key: string): Promise<void> {
    const { random } = this.#worker.context;
    if (this.#seen > MAX_BACK && random.chance(PAST)) return this.#readPast(key);
    const minRevision = random.chance(BOUNDED) ? this.#written() : this.#seen;
    const consistency = random.chance(LINEARIZABLE) ? [] : [LOCAL];
    const query = [TIMEOUT, ...consistency].join('&');
    const session = this.#session;
    const least = Math.max(minRevision, this.#seen);
    const read = { key, session, query, minRevision: least };
    const outcome = await readAt(this.#worker, this.#worker.draw(), read);
    if (isAnswered(outcome)) this.#seen = claimOf(outcome);
  }

  /** Has a session of its own, because an older revision was requested. */
  async #readPast(key: string): Promise<void> {
    const { random } = this.#worker.context;
    const revision = this.#seen - random.between(0, MAX_BACK);
    const session = `${this.#session}/past/${this.#past++}`;
    const read = { key, session, query: `${TIMEOUT}&revision=${revision}` };
    const outcome = await readAt(this.#worker, this.#worker.draw(), read);
    if (!isAnswered(outcome) || claimOf(outcome) === revision) return;
    throw new WrongResponse(`got revision ${claimOf(outcome)} instead of ${revision}`);
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

export async function readAt(
  worker: Worker,
  replica: ReplicaClient,
  { key, session, query, minRevision, maxStalenessMs }: StaleRead,
  through: { ask(request: Request): Promise<Outcome> } = replica,
): Promise<Outcome> {
  const least = minRevision === undefined ? {} : { 'min-revision': String(minRevision) };
  const age = maxStalenessMs === undefined ? {} : { 'max-staleness': `${maxStalenessMs}ms` };
  const request = {
    method: 'GET',
    path: kvPath(key, query),
    headers: { ...least, ...age },
  } as const;
  const asked = { session, minRevision, maxStalenessMs };
  const end = worker.begin({ f: 'read', key, value: asked }, replica);
  const outcome = await through.ask(request);
  end(endingOf(outcome));
  if (isAnswered(outcome) && maxStalenessMs !== undefined) mustBeFresh(outcome, maxStalenessMs);
  return outcome;
}

type Answered = Exclude<Outcome, { type: 'fail' | 'unknown' }>;

/** Whether the response contains the content of the key. */
function isAnswered(outcome: Outcome): outcome is Answered {
  return outcome.type === 'ok' || (outcome.type === 'refused' && outcome.code === 'key_not_found');
}

/** If the history is deleted, the response says nothing about the key. */
function endingOf(outcome: Outcome): Ending {
  if (outcome.type === 'fail' || outcome.type === 'unknown') return endingOfWrite(outcome);
  if (!isAnswered(outcome)) return { type: 'fail', error: 'the history is deleted' };
  const revision = claimOf(outcome);
  if (outcome.type === 'refused') return { type: 'ok', value: { revision, value: null } };
  const keyRevision = revisionOf(outcome);
  return { type: 'ok', value: { revision, value: outcome.body, keyRevision } };
}

function claimOf({ headers, body }: HttpResponse): number {
  const revision = Number(headers['synod-revision']);
  if (Number.isSafeInteger(revision)) return revision;
  throw new WrongResponse(`the response has no Synod-Revision: ${body}`);
}

function mustBeFresh({ headers }: HttpResponse, maxStalenessMs: number): void {
  const told = headers['synod-staleness'] ?? '';
  if (Number.parseInt(told, 10) <= maxStalenessMs) return;
  throw new WrongResponse(
    `the limit was ${maxStalenessMs} ms, but the response has the age ${told}`,
  );
}
