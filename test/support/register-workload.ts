/**
 * Clients that read, write and compare-and-set a few registers, each time at a random replica.
 * After some calls they move on to new registers, so that the history of each one stays short
 * enough to check, and has many overlapping calls.
 */
import { unreachable } from '../../src/runtime/assert.ts';
import type { KvClient, Outcome } from './client.ts';
import type { Ending, History } from './history.ts';
import { think } from './think-time.ts';

export interface RegisterWorkloadOptions {
  readonly clients: readonly KvClient[];
  readonly history: History;
  /** The prefix of the keys. A second workload on the same cluster needs another one. */
  readonly prefix: string;
}

interface Seen {
  readonly value: number;
  readonly revision: number;
}

const REGISTERS_AT_ONCE = 8;
const CALLS_EACH = 150;
const READS = 0.4;
const WRITES = 0.3;

export class RegisterWorkload {
  readonly #options: RegisterWorkloadOptions;
  readonly #lastSeen = new Map<string, Seen>();
  #calls = 0;
  #values = 0;
  #acknowledged = 0;

  constructor(options: RegisterWorkloadOptions) {
    this.#options = options;
  }

  /** The number of successful calls. */
  get acknowledged(): number {
    return this.#acknowledged;
  }

  /**
   * Runs one client until `isOver`. In a history, a process whose last call has an unknown outcome
   * cannot make another call, so the client continues as a new process.
   */
  async run(isOver: () => boolean): Promise<void> {
    let process = this.#options.history.newProcess();
    for (; !isOver(); await think()) {
      const outcome = await this.#call(process);
      if (outcome.type === 'ok') this.#acknowledged += 1;
      if (outcome.type === 'unknown') process = this.#options.history.newProcess();
    }
  }

  #call(process: number): Promise<Outcome> {
    const { clients, prefix } = this.#options;
    const client = clients[Math.floor(Math.random() * clients.length)];
    if (client === undefined) throw new Error('no clients');
    const generation = Math.floor(this.#calls++ / (REGISTERS_AT_ONCE * CALLS_EACH));
    const key = `${prefix}${generation}/${Math.floor(Math.random() * REGISTERS_AT_ONCE)}`;
    const choice = Math.random();
    const last = this.#lastSeen.get(key);
    if (choice < READS) return this.#read(process, client, key);
    if (choice < READS + WRITES || last === undefined) return this.#write(process, client, key);
    return this.#cas(process, client, key, last);
  }

  async #read(process: number, client: KvClient, key: string): Promise<Outcome> {
    const end = this.#options.history.invoke(process, key, { f: 'read', value: null });
    const outcome = await client.get(key);
    if (outcome.type === 'ok') {
      const seen = { value: Number(outcome.body), revision: outcome.revision };
      this.#lastSeen.set(key, seen);
      end({ type: 'ok', value: seen.value });
    } else if (outcome.type === 'refused') {
      end({ type: 'ok', value: null });
    } else {
      end({ type: 'info' });
    }
    return outcome.type === 'fail' ? { ...outcome, type: 'unknown' } : outcome;
  }

  async #write(process: number, client: KvClient, key: string): Promise<Outcome> {
    const value = ++this.#values;
    const end = this.#options.history.invoke(process, key, { f: 'write', value });
    const outcome = await client.put(key, String(value));
    if (outcome.type === 'refused') throw new Error(`a put without a condition: ${outcome.body}`);
    end(endingOf(outcome, value));
    return outcome;
  }

  /** Each value is written only once, so an unchanged revision means an unchanged value. */
  async #cas(process: number, client: KvClient, key: string, from: Seen): Promise<Outcome> {
    const to = ++this.#values;
    const value = [from.value, to] as const;
    const end = this.#options.history.invoke(process, key, { f: 'cas', value });
    const outcome = await client.put(key, String(to), { ifMatch: from.revision });
    end(endingOf(outcome, value));
    if (outcome.type === 'ok') this.#lastSeen.set(key, { value: to, revision: outcome.revision });
    return outcome;
  }
}

function endingOf(outcome: Outcome, value: unknown): Ending {
  switch (outcome.type) {
    case 'ok':
      return { type: 'ok', value };
    case 'refused':
      return { type: 'fail' };
    case 'fail':
      return { type: 'fail', error: outcome.why };
    case 'unknown':
      return { type: 'info' };
    default:
      return unreachable(outcome);
  }
}
