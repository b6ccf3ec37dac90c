/**
 * Watching clients (I23). Each keeps its position and resumes at any replica, whatever happened to
 * the previous one. It must receive every change of the watched keys after that position exactly
 * once and in order, according to the model. Or it learns that the history is compacted, and starts
 * over. Like etcd's clients, some also resume from before the history if nothing is missing.
 */
import { hasPrefix } from '../../../../src/kv/key-range.ts';
import type { Host } from '../../../../src/host/host.ts';
import type { Watched } from '../../../../src/host/watches/watch-index.ts';
import type { WatchResult, Watch } from '../../../../src/host/watches/watches.ts';
import type { ChosenLog } from '../ghost/chosen-log.ts';
import { violate } from '../ghost/invariant.ts';
import type { Probes } from '../probes/probes.ts';
import type { Random } from '../random.ts';
import type { SimulatedReplica } from '../replica/simulated-replica.ts';
import type { VirtualTime } from '../time/virtual-time.ts';
import { appliedCompaction } from './applied-compaction.ts';
import { isSameItem } from './equality.ts';

export interface WatcherOptions {
  readonly number: number;
  readonly replicas: readonly SimulatedReplica[];
  readonly keys: readonly string[];
  readonly thinkMs: number;
  /** Whether it may watch a range, and begin before the oldest revision. */
  readonly isExtended: boolean;
  /** Whether it often gives up its position, and begins again near the last compaction. */
  readonly startsOver: boolean;
  readonly random: Random;
  readonly time: VirtualTime;
  readonly probes: Probes;
  readonly log: ChosenLog;
}

/** How many revisions a new watch reaches back at most. */
const PAST = 20;
/** The pause between two checks of its replica, in pauses of a client. */
const LOOK_THOUGHTS = 4;
/** The chance that it moves to another replica at such a check. */
const LEAVES = 0.1;
const STARTS_OVER = 0.7;

type Changes = Extract<WatchResult, { type: 'changes' }>;

export class Watcher {
  readonly #options: WatcherOptions;
  readonly #watched: Watched;
  readonly #withBefore: boolean;
  /** It has received everything up to this revision. */
  #upTo: number | undefined;
  #host: Host | undefined;
  #watch: Watch | undefined;
  #isPulling = false;
  #isPatient = false;
  #isOver = false;
  /** Whether the watch began with a change below a compaction that its replica had applied. */
  #isBelowCompaction = false;
  /** The oldest revision of its replica when the watch began. */
  #oldestRevision = 0;

  constructor(options: WatcherOptions) {
    const { keys, random } = options;
    this.#options = options;
    const key = random.pick(keys);
    const prefix = random.pick(['', 'k', key]);
    const basic: Watched = random.chance(0.3) ? { type: 'key', key } : { type: 'prefix', prefix };
    this.#watched = options.isExtended && random.chance(0.7) ? drawRange(random, keys) : basic;
    this.#withBefore = random.chance(0.5);
  }

  /** It outlasts the other clients, since the changes at the end count too. */
  start(): void {
    this.#begin();
    this.#lookLater();
  }

  /**
   * From now on, it stays with its replica while that is ready, and takes changes without a pause.
   */
  settle(): void {
    this.#isPatient = true;
  }

  /** Leaves a replica that has ended or is not ready, without waiting for its next check. */
  reconnect(): void {
    if (!this.#isThere || !this.#isServed) this.#begin();
  }

  end(): void {
    this.#isOver = true;
    this.#watch?.close();
    this.#watch = undefined;
  }

  /** Whether it has received everything that its replica has applied. */
  get isUpToDate(): boolean {
    const revision = this.#host?.replica?.store.revision;
    return this.#isThere && this.#watch !== undefined && this.#watch.upTo === revision;
  }

  get progress(): string {
    const { number } = this.#options;
    const revision = this.#host?.replica?.store.revision;
    const where = this.#isThere ? `at ${revision}` : 'nowhere';
    return `watcher ${number} knows ${this.#watch?.upTo ?? 'nothing'}, ${where}, ${this.#isPulling ? 'pulls' : 'thinks'}`;
  }

  get #isThere(): boolean {
    return this.#options.replicas.some(({ host }) => host !== undefined && host === this.#host);
  }

  get #isServed(): boolean {
    return this.#host?.status().ready === true;
  }

  #lookLater(): void {
    const { random, startsOver, thinkMs, time } = this.#options;
    time.after((0.5 + random.next()) * LOOK_THOUGHTS * thinkMs, () => {
      if (this.#isOver) return;
      const leaves = random.chance(startsOver ? STARTS_OVER : LEAVES);
      if (startsOver && leaves && !this.#isPatient) this.#upTo = undefined;
      if (!this.#isThere || (this.#isPatient ? !this.#isServed : leaves)) this.#begin();
      this.#lookLater();
    });
  }

  /** Chooses a replica that works. If there is none, it tries again at the next check. */
  #begin(): void {
    const { isExtended, log, probes, random, replicas, startsOver } = this.#options;
    this.#watch?.close();
    this.#watch = undefined;
    const working = replicas.filter(({ host }) =>
      this.#isPatient ? host?.status().ready === true : host?.replica !== undefined,
    );
    const host = working.length === 0 ? undefined : random.pick(working).host;
    const store = host?.replica?.store;
    if (this.#upTo !== undefined && this.#host !== undefined) probes.reached('watchResumed');
    this.#host = host;
    if (host === undefined || store === undefined) return;
    const { oldestRevision, revision } = store;
    const past = startsOver ? revision : Math.floor(random.next() * PAST);
    const tooEarly = isExtended && !this.#isPatient ? random.pick([0, 1, 2, PAST]) : 0;
    this.#upTo ??= Math.max(0, oldestRevision - tooEarly, revision - past);
    if (this.#upTo > revision) probes.reached('watchAhead');
    const after = this.#upTo;
    // The ports open no watch in an old epoch. Here one waits, as if it had been open before.
    const isServed = host.replica?.isInOldEpoch === false;
    this.#isBelowCompaction = isServed && after + 1 < appliedCompaction(log, host);
    this.#oldestRevision = oldestRevision;
    const resumes = isExtended || this.#options.number % 2 === 0 ? 'withAllChanges' : undefined;
    this.#watch = host.watch({
      watched: this.#watched,
      after,
      withBefore: this.#withBefore,
      resumes,
    });
    this.#pull(this.#watch);
  }

  /** `pieces`: what it has of a revision that is reported in pieces. */
  #pull(watch: Watch, pieces: Changes['changes'] = []): void {
    this.#isPulling = true;
    watch.pull((error, result) => {
      this.#isPulling = false;
      if (this.#watch !== watch) return;
      if (error !== undefined) this.#host = undefined;
      else if (result.type === 'compacted') this.#compacted(result.oldestRevision);
      else if (result.isPartial === true) this.#pull(watch, [...pieces, ...result.changes]);
      else this.#take(watch, { ...result, changes: [...pieces, ...result.changes] });
    });
  }

  #compacted(oldestRevision: number): void {
    const { number, probes } = this.#options;
    const text = `watcher ${number} from ${this.#upTo}, oldest ${oldestRevision}`;
    if ((this.#upTo ?? 0) >= oldestRevision) violate('I23: only old history is compacted', text);
    probes.reached(this.#isBelowCompaction ? 'watchBelowCompaction' : 'watchCompacted');
    this.#upTo = undefined;
    this.#host = undefined;
  }

  #take(watch: Watch, { changes }: Changes): void {
    const { probes, random, thinkMs, time } = this.#options;
    const { upTo } = watch;
    this.#check(changes, upTo);
    probes.reached('watchTold');
    if ((this.#upTo ?? 0) + 1 < this.#oldestRevision) probes.reached('watchBridged');
    if (this.#watched.type === 'range' && changes.length > 0) probes.reached('rangeWatchTold');
    this.#upTo = upTo;
    const ms = this.#isPatient ? 0 : random.next() * thinkMs;
    time.after(ms, () => {
      if (this.#watch === watch && this.#isThere && !this.#isPulling) this.#pull(watch);
    });
  }

  #check(changes: Changes['changes'], upTo: number): void {
    const { log, number } = this.#options;
    const after = this.#upTo ?? 0;
    const text = `watcher ${number}, ${after} to ${upTo}`;
    if (this.#isBelowCompaction) violate('I29: no watch begins below a compaction', text);
    if (this.#host?.replica?.isInOldEpoch) violate('I33: no watch is served in an old epoch', text);
    const expected = this.#expected(after, upTo);
    let last = 0;
    for (const { before, isExpired, item, key, revision } of changes) {
      const where = `${text}: ${key} at revision ${revision}`;
      if (revision < last) violate('I23: changes arrive in order', where);
      last = revision;
      if (!expected.delete(`${revision} ${key}`)) {
        violate('I23: each change has happened and arrives once', where);
      }
      const isRight =
        isSameItem(item, log.model.itemAt(key, revision)) &&
        isExpired === log.model.expiredAt(key, revision);
      const was = log.model.itemAt(key, revision - 1);
      if (!isRight || (this.#withBefore && !isSameItem(before, was)))
        violate('I23: changes arrive as they happened', where);
    }
    const [missing] = expected;
    if (missing !== undefined) violate('I23: no change is left out', `${text}: ${missing}`);
  }

  #expected(after: number, upTo: number): Set<string> {
    const expected = new Set<string>();
    for (const change of this.#options.log.changesAfter(after, upTo)) {
      if (this.#isWatched(change.key)) expected.add(`${change.revision} ${change.key}`);
    }
    return expected;
  }

  #isWatched(key: string): boolean {
    const watched = this.#watched;
    if (watched.type === 'range') {
      return key >= watched.start && (watched.end === undefined || key < watched.end);
    }
    return watched.type === 'key' ? key === watched.key : hasPrefix(key, watched.prefix);
  }
}

function drawRange(random: Random, keys: readonly string[]): Watched {
  const start = random.pick(['', ...keys]);
  const end = random.pick(['l', ...keys.filter((key) => key > start)]);
  return { type: 'range', start, end: random.chance(0.2) ? undefined : end };
}
