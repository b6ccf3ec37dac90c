/**
 * I15: a linearizable read sees everything that any client knew before it began. A local read never
 * goes back during one life of a replica, and is no older than it says. And every read returns what
 * the model holds at the granted revision.
 */
import type { Item } from '../../../../src/kv/item.ts';
import type { ReplicaId } from '../../../../src/paxos/ballot.ts';
import type { Slot } from '../../../../src/paxos/command.ts';
import type { Granted, WriteOutcome } from '../../../../src/replica/outcomes.ts';
import type { Detail, Page, PageQuery, StoreReader } from '../../../../src/storage/state/state.ts';
import type { Ghost } from '../ghost/ghost.ts';
import { violate } from '../ghost/invariant.ts';
import type { Plan } from '../plan/plan.ts';
import { isSameItem } from './equality.ts';

/** How far the clients' knowledge reached at some moment. */
export interface Acknowledged {
  readonly slot: Slot;
  readonly revision: number;
}

export class Reads {
  readonly #ghost: Pick<Ghost, 'log'>;
  readonly #ages: AgeCheck;
  #acknowledged: Acknowledged = { slot: 0, revision: 0 };
  /** For each life of a replica, the last revision that was read there. */
  readonly #local = new WeakMap<object, number>();

  constructor(ghost: Pick<Ghost, 'log'>, ages: AgeCheck) {
    this.#ghost = ghost;
    this.#ages = ages;
  }

  get acknowledged(): Acknowledged {
    return this.#acknowledged;
  }

  acknowledge(outcome: WriteOutcome): void {
    if (outcome.type === 'applied') this.#raise(outcome.slot, outcome.answer.revision);
  }

  #raise(slot: Slot, revision: number): void {
    this.#ages.learnt(revision);
    const known = this.#acknowledged;
    if (slot <= known.slot && revision <= known.revision) return;
    this.#acknowledged = {
      slot: Math.max(slot, known.slot),
      revision: Math.max(revision, known.revision),
    };
  }

  /** `before`: what was acknowledged when the read began. */
  granted(at: ReplicaId, grant: Granted, before: Acknowledged): void {
    if (grant.readIndex < before.slot || grant.revision < before.revision) {
      const read = `slot ${grant.readIndex}, revision ${grant.revision} at replica ${at}`;
      const known = `slot ${before.slot}, revision ${before.revision}`;
      violate('I15: a read sees everything that was acknowledged', `${read}; known: ${known}`);
    }
    this.#raise(grant.readIndex, grant.revision);
  }

  /** `life` is the same object for as long as a process runs, even if its state is replaced. */
  grantedLocally(at: ReplicaId, grant: Granted, life: object): void {
    const last = this.#local.get(life) ?? 0;
    const text = `revision ${grant.revision} after ${last} at replica ${at}`;
    if (grant.revision < last) violate('I15: local reads never go back', text);
    this.#local.set(life, grant.revision);
    this.#ages.granted(at, grant);
  }

  /** Call while the grant is valid: the store must be at exactly this revision. */
  item(at: ReplicaId, store: StoreReader, key: string, revision: number): Item | undefined {
    if (store.revision !== revision) {
      const text = `replica ${at} at ${store.revision}, granted ${revision}`;
      violate('I15: a store is at the granted revision', text);
    }
    const item = store.item(key);
    if (isSameItem(item, this.#ghost.log.model.itemAt(key, revision))) return item;
    return violate('I15: a read returns what was written', `${key} at revision ${revision}`);
  }

  /** A page shows its revision, whenever it arrives. */
  page(at: ReplicaId, query: PageQuery, page: Page): void {
    const text = `revision ${query.revision} at replica ${at}`;
    if (page.type === 'ahead') violate('I15: a granted revision exists', text);
    if (page.type === 'compacted') {
      if (query.revision < page.oldestRevision) return;
      violate('I15: only old history is compacted', `${text}, oldest ${page.oldestRevision}`);
    }
    const { model } = this.#ghost.log;
    const keys = model.keysAt(query.revision, query.start, query.end);
    let bytes = 0;
    let count = 0;
    for (const key of keys) {
      const item = shownOf(model.itemAt(key, query.revision), query.detailOf?.(key));
      bytes += key.length + (item?.value.length ?? 0);
      if (count >= query.limit || (bytes > query.maxBytes && count > 0)) break;
      const entry = page.entries[count];
      const isRight = entry?.key === key && isSameItem(entry.item, item);
      if (!isRight) violate('I15: a page shows the state at its revision', `${text}, ${key}`);
      count += 1;
    }
    if (page.entries.length === count && page.next === keys[count]) return;
    violate('I15: a page shows the state at its revision', `${text}, ${count} items`);
  }
}

function shownOf(item: Item | undefined, detail: Detail = 'item'): Item | undefined {
  if (item === undefined || detail === 'item') return item;
  const empty = { value: new Uint8Array(), contentType: '' };
  if (detail === 'facts') return { ...item, ...empty };
  return { createRevision: 0, revision: 0, version: 0, ...empty };
}

/** When clients first learnt of a revision. */
interface Learnt {
  readonly atMs: number;
  readonly revision: number;
}

/**
 * I15: a local read is no older than it says: it shows everything that any client already knew that
 * long ago, by true time. Clocks that run too fast or slow are allowed for. A replica on a machine
 * that was frozen cannot know its age.
 */
export class AgeCheck {
  readonly #nowMs: () => number;
  /** How much true time may pass while a clock advances by one ms. */
  readonly #most: number;
  readonly #isTrue: boolean;
  /** Ascending in both fields. */
  readonly #learnt: Learnt[] = [];

  constructor(
    time: { readonly nowMs: () => number },
    plan: Pick<Plan, 'clockDrift' | 'standstillEveryMs'>,
  ) {
    this.#nowMs = () => time.nowMs();
    this.#most = 1 / (1 - plan.clockDrift);
    this.#isTrue = plan.standstillEveryMs === 0;
  }

  learnt(revision: number): void {
    if (revision <= (this.#learnt.at(-1)?.revision ?? 0)) return;
    this.#learnt.push({ atMs: this.#nowMs(), revision });
  }

  granted(at: ReplicaId, { revision, stalenessMs }: Granted): void {
    if (!this.#isTrue) return;
    const sinceMs = this.#nowMs() - stalenessMs * this.#most;
    const known = this.#learnt.findLast(({ atMs }) => atMs < sinceMs)?.revision ?? 0;
    if (revision >= known) return;
    const text = `revision ${revision} at replica ${at}, a client knew ${known} more than ${stalenessMs} ms before`;
    violate('I15: a local read is no older than it says', text);
  }
}
