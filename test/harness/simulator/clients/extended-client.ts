/**
 * A client that does what etcd's clients do: whole transactions, leases
 * with ids of its choice, and compactions. It also reads pages on both sides of its last compaction.
 */
import type { CommandAnswer } from '../../../../src/kv/answer.ts';
import { HASH_BYTES, type IdempotencyKey } from '../../../../src/kv/idempotency.ts';
import { MAX_LEASE_TTL_MS } from '../../../../src/kv/lifetime.ts';
import type { Operation } from '../../../../src/kv/operation.ts';
import { Random } from '../random.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import type { Call } from './calls.ts';
import { drawExtendedTransaction } from './extended-transactions.ts';
import type { LeaseClientOptions } from './lease-client.ts';

export type ExtendedClientOptions = Omit<LeaseClientOptions, 'holders'>;

const KINDS = [
  ...Array.from({ length: 8 }, () => 'transaction' as const),
  'grant',
  'namedGrant',
  'namedGrant',
  'revoke',
  'compact',
  'compact',
  'page',
  'page',
  'firstRevision',
] as const;

type Kind = (typeof KINDS)[number];

/** How many leases it remembers. */
const MAX_KNOWN = 3;
/** How far a compaction is below the latest revision that the client knows, at most. */
const MAX_BEHIND = 8;
const MANY = 1_000;
const HASH = new Uint8Array(HASH_BYTES);

export class ExtendedClient {
  readonly #options: ExtendedClientOptions;
  readonly #leases: number[] = [];
  /** All ids of leases that it was ever granted. */
  readonly #granted = new Set<number>();
  /** The last id that the store chose for this client. */
  #counted = 0;
  #revision = 0;
  #compacted = 0;
  #requests = 0;
  #isStopped = false;

  constructor(options: ExtendedClientOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Each request has a stream of its own, so that leaving one out does not change the others. */
  think(): void {
    const { choices, replicas, thinkMs, time } = this.#options;
    const random = new Random(this.#options.random.integer(32));
    time.after(random.next() * thinkMs, () => {
      if (this.#isStopped) return;
      const up = replicas.filter(({ isUp }) => isUp);
      if (up.length > 0 && choices.makes('operation')) this.#act(random, random.pick(up));
      else this.think();
    });
  }

  #act(random: Random, at: SimulatedReplica): void {
    const { calls, number } = this.#options;
    const deadlineMs = Math.max(1, Math.round(random.next() * this.#options.deadlineMs));
    const call = { client: number, at, deadlineMs };
    const isFirst = this.#revision === 0 && random.chance(0.3);
    const kind = isFirst ? 'firstRevision' : random.pick(KINDS);
    if (kind === 'page') return this.#page(random, call);
    const idempotency = this.#idempotencyOf(random, kind);
    const make = (write: number): Operation => this.#operation(random, kind, write);
    calls.write({ ...call, idempotency }, make, (outcome) => {
      if (outcome.type === 'applied') this.#learn(kind, outcome.answer);
      this.think();
    });
  }

  /** Sometimes it uses the key of its last request again, and gets that answer. */
  #idempotencyOf(random: Random, kind: Kind): IdempotencyKey | undefined {
    if (kind === 'grant' || kind === 'namedGrant' || random.chance(0.6)) return undefined;
    if (random.chance(0.8)) this.#requests += 1;
    return { key: `c${this.#options.number}-${this.#requests}`, hash: HASH };
  }

  #operation(random: Random, kind: Exclude<Kind, 'page'>, number: number): Operation {
    const { keys, ttlsMs } = this.#options;
    const stray = this.#options.strays?.chance(0.3) ? [Math.max(1, this.#counted - 1)] : [];
    const [revision, leases] = [this.#revision, [...this.#leases, ...stray]];
    const ttlMs = random.chance(0.1) ? MAX_LEASE_TTL_MS : random.pick(ttlsMs);
    switch (kind) {
      case 'grant':
        return { type: 'leaseGrant', ttlMs };
      case 'namedGrant':
        return { type: 'leaseGrant', ttlMs, lease: this.#requestedId(random) };
      case 'revoke':
        return { type: 'leaseRevoke', lease: random.pick([1, ...leases]) };
      case 'compact': {
        if (random.chance(0.2))
          return {
            type: 'compact',
            revision: revision + random.pick([0, 1, 2, 10, MANY, MANY ** 3]),
            raises: true,
          };
        const upTo = random.chance(0.1)
          ? revision + MANY
          : revision - random.between(0, MAX_BEHIND);
        return { type: 'compact', revision: Math.max(0, upTo) };
      }
      case 'firstRevision':
        return revision % 2 === 0 ? { type: kind } : backupReport(number);
      default: {
        const seen = (): number => Math.max(0, revision - random.between(0, MAX_BEHIND));
        return drawExtendedTransaction(random, { number, keys, seen, revision, leases });
      }
    }
  }

  /** An id that it had before, one that the store will soon reach, or the highest. */
  #requestedId(random: Random): number {
    const soon = [1, 2, 3].map((ahead) => this.#counted + ahead);
    return random.pick([...this.#leases, ...soon, Number.MAX_SAFE_INTEGER]);
  }

  #learn(kind: Kind, answer: CommandAnswer): void {
    this.#revision = Math.max(this.#revision, answer.revision);
    if (answer.type === 'compacted' || answer.type === 'alreadyCompacted') {
      this.#compacted = answer.compacted;
    }
    if (answer.type !== 'leaseGranted') return;
    if (kind === 'grant') this.#counted = answer.lease;
    else if (this.#granted.has(answer.lease)) this.#options.probes.reached('leaseNamedAgain');
    this.#granted.add(answer.lease);
    this.#leases.push(answer.lease);
    if (this.#leases.length > MAX_KNOWN) this.#leases.shift();
  }

  /** A local read, so the replica may not have applied the compaction yet. */
  #page(random: Random, call: Call): void {
    const { calls, keys } = this.#options;
    const requested = Math.max(0, this.#compacted - random.between(0, 1));
    calls.read(
      { ...call, consistency: 'local', key: random.pick(keys), minRevision: 0 },
      (seen) => {
        if (seen !== undefined) {
          const revision = Math.min(requested, seen.revision);
          const query = { start: '', end: undefined, revision, limit: MANY, maxBytes: MANY * MANY };
          calls.page(call.at, seen, query);
        }
        this.think();
      },
    );
  }
}

function backupReport(number: number): Operation {
  const event = (['expected', 'good', 'retired', 'retired'] as const)[number % 5];
  const named = event && { destination: { name: `place ${number % 2}`, event } };
  return { type: 'recordBackup', wallMs: number, everyMs: 1, ...named };
}
