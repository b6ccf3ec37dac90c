/** Draws transactions with the guards and actions of etcd's clients, as the API would accept them. */
import { type ListOptions, ORDERS } from '../../../../src/kv/list-selection.ts';
import { END_OF_KEYS } from '../../../../src/kv/system-records.ts';
import {
  type Action,
  ALL_ITEMS,
  type Guard,
  type List,
  type PutAction,
  type Transaction,
} from '../../../../src/kv/transactions/transaction.ts';
import type { Random } from '../random.ts';
import { markedContent } from './content.ts';
import { drawAction, drawGuard, type TransactionOptions, writtenBy } from './transactions.ts';
import { identifyingGuard } from './writes.ts';

export interface ExtendedOptions extends TransactionOptions {
  /** The highest revision that the client has seen. */
  readonly revision: number;
  /** Leases that it was granted. Some have ended. */
  readonly leases: readonly number[];
}

const MAX_DEPTH = 3;
const MAX_GUARDS = 2;
const MAX_ACTIONS = 4;
const MAX_BYTES = 12;
/** So many ranges of a few keys exceed the scan budget of a world with a small one. */
const MANY_RANGES = 8;
/** Filters name one of this many recent revisions. */
const RECENT = 12;
/** The share of the transactions that are about the client's newest lease, if it has one. */
const CLAIMS = 0.25;
const KINDS = ['basic', 'put', 'put', 'put', 'delete', 'range', 'list', 'list', 'inner', 'inner'];

export function drawExtendedTransaction(random: Random, options: ExtendedOptions): Transaction {
  const drawn = new Drawing(random, options).transaction(1);
  const guards = [identifyingGuard(options.number), ...drawn.guards];
  const lease = options.leases.at(-1);
  if (lease !== undefined && random.chance(CLAIMS)) return claiming(drawn, lease, options);
  if (!random.chance(0.1)) return { ...drawn, guards };
  const all = { type: 'version', key: 'k', end: 'l', comparison: '!=', operand: 0 } as const;
  const more = Array.from({ length: random.between(1, MANY_RANGES) }, () => all);
  return { ...drawn, guards: [...guards, ...more] };
}

/**
 * Acts only if a key is on the lease, and otherwise puts it there for the next time. A key and a
 * lease that are drawn independently hardly ever match.
 */
function claiming(drawn: Transaction, lease: number, options: ExtendedOptions): Transaction {
  const { keys, number } = options;
  const key = keys[lease % keys.length] ?? '';
  const held = { type: 'lease', key, comparison: '=', operand: lease } as const;
  const lifetime = { type: 'lease', lease } as const;
  const put = { type: 'put', key, ...markedContent(number, 0), lifetime } as const;
  return { ...drawn, guards: [identifyingGuard(number), held], otherwise: [put] };
}

class Drawing {
  readonly #random: Random;
  readonly #options: ExtendedOptions;

  constructor(random: Random, options: ExtendedOptions) {
    this.#random = random;
    this.#options = options;
  }

  transaction(depth: number): Transaction {
    const random = this.#random;
    const guards = Array.from({ length: random.between(0, MAX_GUARDS) }, () => this.#guard());
    const whenMet = this.#actions(random.between(1, MAX_ACTIONS + 1 - depth), depth);
    if (random.chance(0.3)) return { type: 'transaction', guards, whenMet };
    const otherwise = this.#actions(random.between(0, MAX_ACTIONS - depth), depth);
    return { type: 'transaction', guards, whenMet, otherwise };
  }

  #guard(): Guard {
    const random = this.#random;
    const basic = drawGuard(random, this.#options);
    const guard = random.chance(0.4) ? this.#newGuard(basic.key) : basic;
    if (random.chance(0.5)) return guard;
    const { end = END_OF_KEYS, start } = this.#range();
    return { ...guard, key: start, end };
  }

  #newGuard(key: string): Guard {
    const random = this.#random;
    const comparison = random.pick(['=', '=', '!=', '<', '>'] as const);
    if (random.chance(0.5)) {
      const operand = random.pick([0, ...this.#options.leases]);
      return { type: 'lease', key, comparison, operand };
    }
    return { type: 'createRevision', key, comparison, operand: this.#recentOrZero() };
  }

  /** It never ends before it starts. */
  #range(): { readonly start: string; readonly end?: string } {
    const random = this.#random;
    const { keys } = this.#options;
    const start = random.pick(['', 'k', random.pick(keys), random.pick(keys)]);
    if (random.chance(0.2)) return { start };
    return { start, end: random.pick(['l', `${start}\0`, ...keys.filter((key) => key > start)]) };
  }

  /** Only deletions may overlap, since the API refuses other keys that are written twice. */
  #actions(count: number, depth: number): readonly Action[] {
    const { keys } = this.#options;
    const actions: Action[] = [];
    for (let left = count; left > 0; left -= 1) {
      const action = this.#action(depth);
      const written = writtenBy(action, keys);
      const clashes = (other: Action): boolean =>
        !(isDeletion(action) && isDeletion(other)) &&
        writtenBy(other, keys).some((key) => written.includes(key));
      if (!actions.some(clashes)) actions.push(action);
    }
    return actions;
  }

  #action(depth: number): Action {
    const random = this.#random;
    const kind = random.pick(KINDS);
    const key = random.pick(this.#options.keys);
    const prev = random.chance(0.5) ? { prev: true } : {};
    if (kind === 'put') return { ...this.#put(key), ...prev };
    if (kind === 'delete') return { type: 'delete', key, ...prev };
    if (kind === 'range') return { type: 'deleteKeys', ...this.#range(), ...prev };
    if (kind === 'list') return this.#list();
    if (kind === 'inner' && depth < MAX_DEPTH) return this.transaction(depth + 1);
    return drawAction(random, this.#options);
  }

  #put(key: string): PutAction {
    const random = this.#random;
    const { leases, number } = this.#options;
    const lease = random.chance(0.3) ? random.pick([0, ...leases]) : 0;
    return {
      type: 'put',
      key,
      ...markedContent(number, random.between(0, MAX_BYTES), random.chance(0.3)),
      ...(lease === 0 ? {} : { lifetime: { type: 'lease', lease } }),
      ...(random.chance(0.15) ? { keepValue: true } : {}),
      ...(random.chance(0.15) ? { keepLifetime: true } : {}),
    };
  }

  #list(): List {
    const random = this.#random;
    return {
      type: 'list',
      ...this.#range(),
      limit: random.pick([0, 1, 1, 2, 3, ALL_ITEMS]),
      keysOnly: random.chance(0.2),
      ...(random.chance(0.2) ? { withoutValues: true } : {}),
      ...this.#listOptions(),
    };
  }

  #listOptions(): ListOptions {
    const random = this.#random;
    const order = { by: random.pick(ORDERS), descending: random.chance(0.5) };
    const filter = {
      minRevision: this.#recentOrZero(),
      maxRevision: this.#recentOrZero(),
      minCreateRevision: this.#recentOrZero(),
      maxCreateRevision: this.#recentOrZero(),
    };
    return {
      ...(random.chance(0.4) ? { count: true } : {}),
      ...(random.chance(0.5) ? { order } : {}),
      ...(random.chance(0.3) ? { filter } : {}),
    };
  }

  #recentOrZero(): number {
    if (this.#random.chance(0.6)) return 0;
    return Math.max(0, this.#options.revision - this.#random.between(0, RECENT));
  }
}

function isDeletion({ type }: Action): boolean {
  return type === 'delete' || type === 'deletePrefix' || type === 'deleteKeys';
}
