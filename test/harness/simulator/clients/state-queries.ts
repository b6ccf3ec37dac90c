/**
 * Asks the states of the replicas what the other clients do not: counts, keys, sizes, the history of
 * a key, and authors. Each answer must be the model's (I15), whatever the state does in the meantime.
 */
import type { KeyRange } from '../../../../src/kv/key-range.ts';
import type { KeyHistoryEntry, State } from '../../../../src/storage/state/state.ts';
import type { ChosenLog } from '../ghost/chosen-log.ts';
import { check } from '../ghost/invariant.ts';
import { creationOf, type ModelAccess } from '../ghost/model/access-model.ts';
import type { Random } from '../random.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import type { VirtualTime } from '../time/virtual-time.ts';
import { isSameItem } from './equality.ts';

const MANY = 1_000;
const ASKED_REVISIONS = 40;

export interface StateQueriesOptions {
  readonly replicas: readonly SimulatedReplica[];
  readonly keys: readonly string[];
  readonly everyMs: number;
  readonly random: Random;
  readonly time: VirtualTime;
  readonly log: ChosenLog;
}

/** A query that fails is not checked: the state reports damage to its replica by itself. */
export class StateQueries {
  readonly #options: StateQueriesOptions;
  #isStopped = false;

  constructor(options: StateQueriesOptions) {
    this.#options = options;
  }

  think(): void {
    const { everyMs, random, replicas, time } = this.#options;
    time.after(2 * random.next() * everyMs, () => {
      if (this.#isStopped) return;
      const replica = random.pick(replicas);
      const query = random.pick(['count', 'keys', 'history', 'history'] as const);
      replica.withState((store) => {
        const where = `replica ${replica.id}`;
        if (query === 'count') this.#count(store, where);
        else if (query === 'keys') this.#keys(store, where);
        else this.#history(store, where);
        if (query === 'keys') this.#authors(store, where);
      });
      this.think();
    });
  }

  stop(): void {
    this.#isStopped = true;
  }

  #range(): KeyRange {
    const { keys, random } = this.#options;
    const start = random.pick(['k', ...keys]);
    return { start, end: random.pick(['l', ...keys.filter((key) => key > start)]) };
  }

  #count(store: State, where: string): void {
    const { log, random } = this.#options;
    const range = this.#range();
    const revision = random.between(Math.max(0, store.oldestRevision - 1), store.revision);
    store.count(range, revision, (error, count) => {
      if (error !== undefined) return;
      const isRight =
        count === 'compacted'
          ? revision < store.oldestRevision
          : count === log.model.keysAt(revision, range.start, range.end).length;
      check(isRight, 'I15: a count is that of its revision', `${count} at ${revision}, ${where}`);
    });
  }

  #keys(store: State, where: string): void {
    const { log, random } = this.#options;
    const query = { ...this.#range(), limit: random.pick([1, 3, MANY]) };
    const { revision, size } = store;
    const all = log.model.keysAt(revision, '', undefined);
    const text = `revision ${revision}, ${where}`;
    check((size?.keys ?? all.length) === all.length, 'I12: a state knows its size', text);
    const expected = log.model.keysAt(revision, query.start, query.end).slice(0, query.limit);
    store.keys(query, (error, keys) => {
      if (error !== undefined) return;
      check(keys.join() === expected.join(), 'I15: a state lists its current keys', text);
    });
  }

  /** It may end anywhere below the oldest revision, but not above it. */
  #history(store: State, where: string): void {
    const { keys, random } = this.#options;
    const key = random.pick(keys);
    const all = this.#changesOf(key, store.revision);
    const cursors = all.map(({ revision }) => revision).filter((one) => one > store.oldestRevision);
    const below = random.pick([Number.POSITIVE_INFINITY, ...cursors]);
    const limit = random.pick([1, 3, MANY]);
    const expected = all.filter(({ revision }) => revision < below);
    store.keyHistory({ key, below, limit, maxBytes: MANY * MANY }, (error, { entries, more }) => {
      if (error !== undefined) return;
      const found = entries.map(({ revision }) => revision).join();
      const text = `${key} below ${below}: [${found}], oldest ${store.oldestRevision}, ${where}`;
      const isRight = entries.every(({ item, revision }, at) => {
        return revision === expected[at]?.revision && isSameItem(item, expected[at].item);
      });
      check(isRight && entries.length <= limit, 'I15: the history of a key is what happened', text);
      const isWhole = more || (expected[entries.length]?.revision ?? 0) <= store.oldestRevision;
      check(isWhole, 'I15: the history of a key reaches back to the oldest revision', text);
    });
  }

  /** Asks for some of the last revisions, as a caller who may not read one key. */
  #authors(store: State, where: string): void {
    const { log } = this.#options;
    const { oldestRevision, revision: upTo } = store;
    const after = Math.max(0, oldestRevision - 2, upTo - ASKED_REVISIONS);
    const changes = log.changesAfter(after, upTo);
    const asked = log.madeIn(after, upTo).filter(({ revision }) => (revision + upTo) % 3 > 0);
    if (asked.every(({ author }) => author === undefined)) return;
    const accessThen = log.resultOf(store.appliedUpTo)?.access ?? log.model.access.state;
    const hidden = changes[upTo % changes.length]?.key;
    const revisions = asked.map(({ revision }) => revision);
    store.authors({ revisions, mayRead: (key) => key !== hidden }, (error, authors) => {
      if (error !== undefined) return;
      for (const { author, revision, senderCreated } of asked) {
        const keys = changes.filter((change) => change.revision === revision).map(({ key }) => key);
        const isKept = keys.length > 0 && revision >= oldestRevision;
        const { by, note, operation } = (isKept ? author : undefined) ?? {};
        const shown = keys.some((key) => key === hidden) ? undefined : note;
        const expected = [operation?.type === 'expire', by?.name, by?.subject, shown].join();
        const found = authors.get(revision);
        const actual = [found?.isExpiry === true, found?.name, found?.subject, found?.note].join();
        const mayLack = revision <= Math.max(store.oldestRevision, log.authorlessUpTo);
        check(
          actual === expected || (found === undefined && mayLack),
          'I15: the history names the author of a revision',
          `${actual} instead of ${expected} at revision ${revision}, ${where}`,
        );
        if (found?.name === undefined) continue;
        const isGoneIn = (access: ModelAccess): boolean =>
          senderCreated !== undefined && creationOf(access, found.name) !== senderCreated;
        // The removal may have come while the query ran.
        const isRight = found.isRemoved ? isGoneIn(log.model.access.state) : !isGoneIn(accessThen);
        check(
          found.createdRevision === senderCreated && isRight,
          'I15: the history tells apart the authors of one name',
          `${JSON.stringify(found)}, created at ${senderCreated}, at revision ${revision}, ${where}`,
        );
      }
    });
  }

  /** The newest comes first. */
  #changesOf(key: string, upTo: number): readonly KeyHistoryEntry[] {
    const { log } = this.#options;
    const changes = log.changesAfter(0, upTo).filter((change) => change.key === key);
    return changes
      .map(({ revision }) => ({ revision, item: log.model.itemAt(key, revision) }))
      .toReversed();
  }
}
