/** Requests to the KV service by chance, on so few keys that they meet often. */
import type { JsonObject } from '../../../../src/client/json.ts';
import { Random } from '../../simulator/random.ts';
import type { Pair } from './pair.ts';
import { ALL, RESULTS, SORT_TARGETS } from './requests.ts';

/** etcd's sort keeps the order of equal items only while they are at most six. */
const KEYS = ['a', 'a\0', 'ab', 'b', 'b\xFF', '\xFF'];
const BOUNDS = [...KEYS, '\0', 'aa', 'c'];
const VALUES = ['', '0', '1', '10', '\xFF'];
const LEASES = [101, 102];
const FILTERS = ['min_mod', 'max_mod', 'min_create', 'max_create'];
const DEPTH = 2;
const RECENT_REVISIONS = 12;

/** What a transaction may contain. */
interface Kind {
  readonly writes: boolean;
  readonly deletes: boolean;
}

/** Stops at the first difference: after it, the stores may hold different keys. */
export async function sendRandomly(pair: Pair, seed: number, count: number): Promise<void> {
  await pair.send('kv/deleterange', ALL);
  const requests = new RandomRequests(new Random(seed), () => pair.revision);
  for (let sent = 0; sent < count && !pair.hasDifferences; sent += 1) {
    await pair.send(...requests.next());
  }
  await pair.send('kv/range', ALL);
}

/** etcd overlooks that a delete without an end holds the key of a put. Synod refuses the two. */
function withEnd(range: JsonObject): JsonObject {
  return range['range_end'] === '\0' ? { ...range, range_end: '\xFF\xFF' } : range;
}

/** If both the key and the lease are missing, etcd names one in a put and the other in a `Txn`. */
function withOneFault(put: JsonObject): JsonObject {
  return put['ignore_value'] === true ? { ...put, lease: 0 } : put;
}

class RandomRequests {
  readonly #random: Random;
  readonly #now: () => number;

  constructor(random: Random, now: () => number) {
    this.#random = random;
    this.#now = now;
  }

  next(): readonly [path: string, request: JsonObject] {
    const random = this.#random;
    const share = random.next();
    if (share < 0.2) return ['kv/put', withOneFault(this.#put())];
    if (share < 0.4) return ['kv/range', this.#range({ mayBeOld: true })];
    if (share < 0.45) return ['kv/deleterange', this.#delete()];
    if (share < 0.47) return ['kv/compaction', { revision: this.#revision() }];
    if (share < 0.5) return ['lease/grant', { ID: random.pick(LEASES), TTL: 3600 }];
    if (share < 0.51) return ['lease/revoke', { ID: random.pick(LEASES) }];
    return ['kv/txn', this.#transaction(DEPTH, { writes: random.chance(0.8), deletes: true })];
  }

  #sometimes(probability: number, fields: JsonObject): JsonObject {
    return this.#random.chance(probability) ? fields : {};
  }

  #revision(): number {
    return Math.max(1, this.#now() + this.#random.between(-RECENT_REVISIONS, 1));
  }

  #keys(): JsonObject {
    const random = this.#random;
    if (random.chance(0.5)) return { key: random.pick(KEYS) };
    return random.chance(0.3) ? ALL : { key: random.pick(BOUNDS), range_end: random.pick(BOUNDS) };
  }

  #put(): JsonObject {
    const random = this.#random;
    return {
      key: random.pick(KEYS),
      ...(random.chance(0.1) ? { ignore_value: true } : { value: random.pick(VALUES) }),
      ...this.#sometimes(
        0.3,
        random.chance(0.3) ? { ignore_lease: true } : { lease: random.pick(LEASES) },
      ),
      ...this.#sometimes(0.5, { prev_kv: true }),
    };
  }

  #delete(): JsonObject {
    return { ...this.#keys(), ...this.#sometimes(0.5, { prev_kv: true }) };
  }

  #range({ mayBeOld }: { readonly mayBeOld: boolean }): JsonObject {
    const random = this.#random;
    const order = {
      sort_target: random.pick(SORT_TARGETS),
      sort_order: random.pick(['ASCEND', 'DESCEND']),
    };
    return {
      ...this.#keys(),
      ...this.#sometimes(0.4, { limit: random.between(1, 4) }),
      ...this.#sometimes(0.4, order),
      ...this.#sometimes(0.25, { [`${random.pick(FILTERS)}_revision`]: this.#revision() }),
      ...this.#sometimes(0.15, { keys_only: true }),
      ...this.#sometimes(0.1, { count_only: true }),
      ...this.#sometimes(mayBeOld ? 0.3 : 0, { revision: this.#revision() }),
    };
  }

  #comparison(): JsonObject {
    const random = this.#random;
    const revision = random.chance(0.3) ? 0 : this.#revision();
    const operand = random.pick([
      { target: 'VERSION', version: random.between(0, 3) },
      { target: 'CREATE', create_revision: revision },
      { target: 'MOD', mod_revision: revision },
      { target: 'VALUE', value: random.pick(VALUES) },
      { target: 'LEASE', lease: random.pick([0, ...LEASES]) },
    ]);
    return { ...this.#keys(), ...operand, result: random.pick(RESULTS) };
  }

  #transaction(depth: number, kind: Kind): JsonObject {
    const some = (most: number, make: (at: number) => JsonObject) =>
      Array.from({ length: this.#random.between(0, most) }, (_, at) => make(at));
    const operation = (at: number) => this.#operation(depth, kind, at === 0);
    return {
      compare: some(2, () => this.#comparison()),
      success: some(3, operation),
      failure: some(3, operation),
    };
  }

  #operation(depth: number, kind: Kind, isFirst: boolean): JsonObject {
    const share = this.#random.next();
    // etcd overlooks that an inner transaction deletes what an earlier one puts.
    const inner = { ...kind, deletes: kind.deletes && isFirst };
    if (share < 0.15 && depth > 0) return { request_txn: this.#transaction(depth - 1, inner) };
    if (share < 0.55 || !kind.writes)
      return { request_range: this.#range({ mayBeOld: !kind.writes }) };
    return share < 0.88 || !kind.deletes
      ? { request_put: this.#put() }
      : { request_delete_range: withEnd(this.#delete()) };
  }
}
