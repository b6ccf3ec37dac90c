/**
 * Reads through the etcd port, on one connection for a while. Most reads are serializable, and
 * their revisions must never go back. Linearizable reads must also have every acknowledged write,
 * and reads of an older revision what the key held then.
 */
import { type EtcdApi, toBytes } from '../../etcd-wire/wire.ts';
import { PortClient } from '../etcd/port-client.ts';
import type { Reply } from '../etcd/translation.ts';
import type { Responses } from '../etcd/responses.ts';
import type { Ending } from '../recorder.ts';
import { endingOfWrite } from './responses.ts';
import type { Reader } from './stale-readers.ts';
import type { Worker } from './worker.ts';

export interface PortReaderOptions {
  readonly name: string;
  readonly via: EtcdApi;
  /** The highest revision that a write was acknowledged with. */
  readonly written: () => number;
}

interface Read {
  /** What the history has of it. */
  readonly asked: { readonly session: string; readonly minRevision?: number };
  readonly range: { readonly serializable?: true; readonly revision?: number };
}

const READS_EACH = 40;
const LINEARIZABLE = 0.2;
const PAST = 0.15;
const MAX_BACK = 30;

export class PortReader implements Reader {
  readonly #worker: Worker;
  readonly #options: PortReaderOptions;
  #port: PortClient | undefined;
  #connections = 0;
  #reads = 0;

  constructor(worker: Worker, options: PortReaderOptions) {
    this.#worker = worker;
    this.#options = options;
  }

  async read(key: string): Promise<void> {
    const port = this.#port ?? this.#connect();
    const { asked, range } = this.#draw();
    const end = this.#worker.begin({ f: 'read', key, value: asked }, port);
    const reply = await port.call('range', { key: toBytes(key), ...range });
    end(endingOf(reply, range.revision));
    this.#reads += 1;
    const isBroken = reply.type === 'unknown' || reply.type === 'fail';
    if (isBroken || this.#reads % READS_EACH === 0) await this.close();
  }

  async close(): Promise<void> {
    await this.#port?.close();
    this.#port = undefined;
  }

  #connect(): PortClient {
    this.#port = new PortClient(this.#worker.portOf(this.#options.via), { connectsOnce: true });
    this.#connections += 1;
    return this.#port;
  }

  #draw(): Read {
    const { random } = this.#worker.context;
    const session = `${this.#options.name}/${this.#connections}`;
    const written = this.#options.written();
    if (written > MAX_BACK && random.chance(PAST)) {
      const revision = written - random.between(0, MAX_BACK);
      return { asked: { session: `${session}/past/${this.#reads}` }, range: { revision } };
    }
    if (random.chance(LINEARIZABLE)) return { asked: { session, minRevision: written }, range: {} };
    return { asked: { session }, range: { serializable: true } };
  }
}

/** The header has the current revision, also if an older one was read. */
function endingOf(reply: Reply<Responses['range']>, past: number | undefined): Ending {
  if (reply.type === 'refused') return { type: 'fail', error: 'the history is deleted' };
  if (reply.type !== 'ok') return endingOfWrite(reply);
  const revision = past ?? reply.message.header.revision;
  const [found] = reply.message.kvs;
  if (found === undefined) return { type: 'ok', value: { revision, value: null } };
  return { type: 'ok', value: { revision, value: found.value, keyRevision: found.mod_revision } };
}
