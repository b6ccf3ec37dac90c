/** A state that moves under a seeded load, on a disk whose operations end when the test says so. */
import type { Write } from '../../../../src/kv/apply-context.ts';
import type { Item } from '../../../../src/kv/item.ts';
import type { Pausable } from '../../../../src/kv/pausable.ts';
import { systemKey } from '../../../../src/kv/system-records.ts';
import { MemoryDatabase } from '../../../harness/memory-storage/memory-database.ts';
import {
  type OpeningOptions,
  openStateStore,
} from '../../../../src/storage/state/state-recovery.ts';
import type { RevisionWrites, State, StateChange } from '../../../../src/storage/state/state.ts';
import { seededRandom } from '../../random.ts';
import { IDENTITY, stopAt } from '../../records.ts';

export const CLIENT_KEYS = ['', 'a\0b', '\xff', ...Array.from({ length: 12 }, (_, at) => `k${at}`)];
const KEYS = [...CLIENT_KEYS, systemKey('one'), systemKey('two\0')];
export const ALL = { start: '', end: undefined } as const;
const MUCH = { limit: 1e6, maxBytes: 1e9 };
/** The slot that raises the level. */
export const RAISED_AT = 30;

const OPTIONS: OpeningOptions = {
  cacheBytes: 4096,
  historyRevisions: 12,
  changeListBytes: 150,
  joinedWrites: 4,
  longBytes: () => 100,
  segmentBytes: 32 * 1024,
  checkpointBytes: 2048,
  spanBytes: 256,
  pageEntries: 4,
};

/** Puts, deletions and expiries, with short and long values. */
function* slotsOf(random: () => number): Generator<StateChange, never> {
  const items = new Map<string, Item>();
  const writeOf = (key: string, revision: number): Write => {
    const before = items.get(key);
    if (before !== undefined && random() < 0.3) {
      items.delete(key);
      return { key, item: undefined, isExpired: random() < 0.5 };
    }
    const value = Buffer.from(`${revision}`.padEnd(random() < 0.3 ? 200 : 5));
    const [createRevision, version] = [before?.createRevision ?? revision, before?.version ?? 0];
    const item = { value, contentType: 'a/b', createRevision, revision, version: version + 1 };
    items.set(key, item);
    return { key, item };
  };
  const { command } = stopAt(RAISED_AT);
  for (let slot = 1, revision = 0; ; slot += 1) {
    const revisions: RevisionWrites[] = [];
    for (let left = Math.floor(3 * random()); left > 0; left -= 1) {
      const share = random() < 0.2 ? 0.6 : 0.1;
      const keys = KEYS.filter(() => random() < share);
      if (keys.length === 0) continue;
      revision += 1;
      revisions.push({ revision, writes: keys.map((key) => writeOf(key, revision)) });
    }
    const isRaised = slot === RAISED_AT && command.type === 'stop';
    const raised = isRaised ? { membership: { ...command.membership, level: 4 } } : {};
    yield { slot, timeMs: slot, revisions, ...raised };
  }
}

export class MigrationBench {
  readonly database: MemoryDatabase;
  readonly lines: string[] = [];
  room = { diskBytes: 1e9, memoryBytes: 1e9 };
  /** How many operations have changed the disk. */
  writes = 0;
  state: State;
  /** An old state with the whole history, which has applied every slot that was drawn. */
  readonly #reference: State;
  readonly #options: OpeningOptions;
  readonly #random: () => number;
  readonly #source: Iterator<StateChange, never>;
  readonly #slots: StateChange[] = [];
  #queue: (() => void)[] = [];
  #applying: Pausable<void> | undefined;

  constructor(
    seed: number,
    { stepBytes = 600, ...options }: OpeningOptions & { stepBytes?: number } = {},
  ) {
    this.#random = seededRandom(seed);
    this.#source = slotsOf(seededRandom(-seed));
    const schedule = (complete: () => void): void => void this.#queue.push(complete);
    const fail = (operation: string): undefined =>
      void (this.writes += Number(operation === 'write'));
    this.database = new MemoryDatabase({ schedule, fail });
    const log = (level: string, text: string): void => void this.lines.push(`${level}: ${text}`);
    const migration = { firstLevel: 3, room: () => this.room, log, stepBytes };
    this.#options = { ...OPTIONS, ...options, migration };
    this.#reference = this.#open(new MemoryDatabase({ schedule }), {});
    this.state = this.open();
  }

  get isMoved(): boolean {
    return this.state.hash.length === 16;
  }

  get isDone(): boolean {
    return this.isMoved && this.oldRecords().length === 0;
  }

  open(options: OpeningOptions = {}): State {
    return this.#open(this.database, { ...this.#options, ...options });
  }

  #open(database: MemoryDatabase, options: OpeningOptions): State {
    const state = this.call<State | undefined>((done) =>
      openStateStore(database, IDENTITY, options, done),
    );
    if (state === undefined) throw new Error('no state');
    return state;
  }

  /** Runs the disk until the call has ended. Throws its error. */
  call<Result>(start: (done: (error: Error | undefined, result: Result) => void) => void): Result {
    const results: Result[] = [];
    start((error, result) => {
      if (error !== undefined) throw error;
      results.push(result);
    });
    while (results.length === 0 && this.#queue.length > 0) this.#queue.shift()?.();
    for (const result of results) return result;
    throw new Error('the call never ends');
  }

  /** As a replica does when it starts. */
  scrub(): void {
    const pass = this.state.openScrub();
    if (pass === undefined) return;
    while (!this.call<{ isLast: boolean }>((done) => pass.read(1e6, done)).isLast);
    pass.close();
  }

  flush(): void {
    this.runUntil(() => !this.state.flushing, 0);
    this.call((done) => this.state.flush((error) => done(error, undefined)));
  }

  /** Applies and flushes the slots up to this one. */
  applyUpTo(slot: number): this {
    while (this.state.appliedUpTo < slot) {
      this.#applyStep();
      if (this.#random() < 0.3 || this.state.appliedUpTo === slot) this.flush();
    }
    return this;
  }

  #applyStep(): void {
    const slot = this.state.appliedUpTo + 1;
    if (slot > this.#slots.length) {
      const { value } = this.#source.next();
      this.#slots.push(value);
      this.#reference.apply(value);
    }
    const change = this.#slots[slot - 1];
    if (change !== undefined) this.#applying ??= this.state.applySteps(change);
    if (this.#applying?.next().done === true) this.#applying = undefined;
  }

  /** Flushes without a pause. `load`: the share of the turns that apply something. */
  runUntil(isReached: () => boolean, load = 0.2): void {
    for (let turns = 0; !isReached(); turns += 1) {
      if (turns > 100_000) throw new Error(`not reached; ${this.lines.join('\n')}`);
      if (this.#random() < load) this.#applyStep();
      else if (!this.state.flushing && this.#queue.length === 0) this.state.flush(rethrow);
      else this.#queue.shift()?.();
    }
  }

  /** Cuts the power, which keeps any part of what was not synced, and starts again. */
  crash(options: OpeningOptions = {}): void {
    const choose = (below: number): number => Math.floor(this.#random() * below);
    this.database.crash({ survives: () => this.#random() < 0.5, choose });
    this.#queue = [];
    this.#applying = undefined;
    this.state = this.open(options);
  }

  oldRecords(): readonly Uint8Array[] {
    const records = this.database.durableCopy().range(Buffer.from('g'), Buffer.from('z'), false);
    return Array.from(records, ([key]) => key);
  }

  fileNames(): readonly string[] {
    const files = this.call<ReadonlyMap<string, number>>((done) => this.database.files.list(done));
    return [...files.keys()];
  }

  /** The items at revisions from `from` on, and the changes after it. */
  contents(state = this.state, from = state.oldestRevision, upTo = state.revision) {
    const pages = [];
    for (let revision = from; revision <= upTo; revision += 1 + ((upTo - revision) >> 4)) {
      pages.push(this.call((done) => state.page({ ...ALL, ...MUCH, revision }, done)));
    }
    const changes = [];
    for (let after = from; after < upTo;) {
      const query = { after, range: ALL, withBefore: true, ...MUCH };
      const read = this.call<Parameters<Parameters<State['changes']>[1]>[1]>((done) =>
        state.changes(query, done),
      );
      if (read.type !== 'changes') throw new Error(`the changes after ${after} are gone`);
      changes.push(...read.changes.filter(({ revision }) => revision <= upTo));
      after = read.upTo;
    }
    return plain({ pages, changes });
  }

  histories(): unknown {
    const historyOf = (key: string): unknown =>
      this.call((done) => this.state.keyHistory({ key, below: Infinity, ...MUCH }, done));
    return plain(CLIENT_KEYS.map(historyOf));
  }

  /** Applies every slot that was drawn, and returns all that the state offers then. */
  held(): unknown {
    this.runUntil(
      () => this.#applying === undefined && this.state.appliedUpTo === this.#slots.length,
      1,
    );
    this.flush();
    return [this.contents(), itemsOf(this.state)];
  }

  /** What `held` must have returned. */
  expected(): unknown {
    return [this.contents(this.#reference, this.state.oldestRevision), itemsOf(this.#reference)];
  }

  /** The hash of an engine that has applied the same slots from the first one on. */
  hashOfNewEngine(): string {
    const migration = { firstLevel: 4, room: () => this.room, log: () => undefined };
    const engine = this.#open(new MemoryDatabase({ schedule: (run) => this.#queue.push(run) }), {
      migration,
    });
    for (const change of this.#slots.slice(0, this.state.appliedUpTo)) engine.apply(change);
    return engine.hash;
  }
}

function itemsOf(state: State): unknown {
  return plain(KEYS.map((key) => state.item(key) ?? null));
}

function rethrow(error: Error | undefined): void {
  if (error !== undefined) throw error;
}

/** Without the differences between kinds of byte arrays, and between absent and undefined fields. */
export function plain(value: unknown): unknown {
  return JSON.parse(JSON.stringify(value, withByteStrings));
}

function withByteStrings(this: Record<string, unknown>, name: string, json: unknown): unknown {
  const raw = this[name];
  return raw instanceof Uint8Array ? Buffer.from(raw).toString('latin1') : json;
}
