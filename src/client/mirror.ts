/// <reference lib="esnext.disposable" preserve="true" />
/**
 * A local copy of a prefix. The values of a revision are decoded first and then applied in one
 * synchronous step, so a reader only ever sees a state that the store had.
 */
import { check, checkOptions, FUNCTION, KEY, type Kinds, WHOLE } from './arguments.ts';
import { toBase64 } from './bytes.ts';
import { asError, notify } from './callbacks.ts';
import { Cutoff, pause } from './cutoff.ts';
import { Aborted, HistoryGone, Unavailable } from './errors.ts';
import type { Item } from './item.ts';
import type { KeySpace } from './key-space.ts';
import { MirrorFeed, type Snapshot } from './mirror-feed.ts';
import { type Key, Keyed, keyField } from './names.ts';
import { CALL, FLAG } from './options.ts';
import { readOnly } from './read-only.ts';
import type { CallOptions, Requests } from './requests.ts';
import type { Decoded, InvalidValue } from './schema.ts';
import { idOf } from './watch.ts';

/** The changes of one revision. After a gap, the differences to the previous state. */
export interface MirrorEvent<Value = Item> {
  readonly revision: number;
  /** `value` and `prev` are what `get(key)` returns now, and what it returned before. */
  readonly changes: readonly {
    readonly key: string;
    readonly value: Value | undefined;
    readonly prev: Value | undefined;
  }[];
}

/** `signal` and `timeoutMs` apply to the first read only. */
export interface MirrorOptions<Value = Item> extends CallOptions {
  /**
   * Shows the keys that the token may read, even if it may not read the whole prefix. Otherwise the
   * first read throws `NotAllowed`, and a mirror that loses the right stays at its last state.
   */
  readonly allowPartial?: boolean | undefined;
  /** Called after each revision that changed the prefix, but not for the first read. */
  readonly onChange?: ((event: MirrorEvent<Value>) => void) | undefined;
  /** Called when `isCurrent` changes, except by `close`. `error` says why it is false. */
  readonly onStatus?: ((isCurrent: boolean, error: Error | undefined) => void) | undefined;
}

export interface JsonMirrorOptions<Value> extends MirrorOptions<Value> {
  /**
   * While any value is invalid, the whole mirror stays at the last revision at which all were valid,
   * and is not current. The first read throws `InvalidValue`. With `false`, such a key is left out.
   */
  readonly keepLastValid?: boolean | undefined;
  /** Called for each invalid value. Defaults to `console.warn`. */
  readonly onInvalid?: ((error: InvalidValue) => void) | undefined;
}

interface Source<Value> {
  readonly requests: Requests;
  readonly space: KeySpace;
  readonly prefix: string;
  /** Never throws. */
  readonly decode: (item: Item) => Decoded<Value> | Promise<Decoded<Value>>;
}

type Entry<Value> = { readonly item: Item } & (
  | { readonly read: () => Value; readonly error?: undefined }
  | { readonly read?: undefined; readonly error: InvalidValue }
);
/** A key and its new item, or `undefined` if it was deleted. */
type Write = readonly [Keyed, Item | undefined];

export const MIRROR: Kinds<MirrorOptions> = {
  allowPartial: FLAG,
  onChange: FUNCTION,
  onStatus: FUNCTION,
  ...CALL,
};

/** Long enough to notice a silent stream and to open another. */
const CURRENT_MS = 5_000;
const AGAIN_MS = 100;
const REFUSED_MS = 1_000;
const LONGEST_TIMER_MS = 2 ** 31 - 1;

export class Mirror<Value = Item> implements Iterable<readonly [string, Value]>, AsyncDisposable {
  readonly #source: Source<Value>;
  readonly #options: JsonMirrorOptions<Value>;
  readonly #feed: MirrorFeed;
  readonly #life: Cutoff;
  readonly #entries = new Map<string, Entry<Value>>();
  /** The writes after `revision`. They wait here for as long as `#invalid` has entries. */
  readonly #unshown = new Map<string, readonly [Keyed, Entry<Value> | undefined]>();
  /** With `keepLastValid`: the keys whose newest value is invalid. */
  readonly #invalid = new Map<string, InvalidValue>();
  /** The pending calls of `waitFor`, with their revisions. */
  readonly #waits = new Map<Cutoff, number>();
  #sorted: readonly (readonly [string, () => Value])[] | undefined;
  #hasState = false;
  #isWhole = true;
  #size = 0;
  #revision = 0;
  #currentUntilMs = 0;
  #staleTimer: ReturnType<typeof setTimeout> | undefined;
  #reportedCurrent = true;
  #failure: Error | undefined;

  static async open<Value>(
    source: Source<Value>,
    options: JsonMirrorOptions<Value>,
  ): Promise<Mirror<Value>> {
    const { signal, timeoutMs } = options;
    const allowPartial = String(options.allowPartial) === 'true';
    const feed = new MirrorFeed(source.requests, source.space, source.prefix, allowPartial);
    const snapshot = await feed.snapshot({ signal, timeoutMs });
    const mirror = new Mirror(source, feed, options);
    await mirror.#load(snapshot, undefined);
    const [invalid] = mirror.#invalid.values();
    if (invalid !== undefined) {
      mirror.close();
      throw invalid;
    }
    void mirror.#follow();
    return mirror;
  }

  private constructor(source: Source<Value>, feed: MirrorFeed, options: JsonMirrorOptions<Value>) {
    this.#source = source;
    this.#feed = feed;
    this.#options = options;
    this.#life = new Cutoff(source.requests.closing);
    this.#life.onOver = () => clearTimeout(this.#staleTimer);
  }

  /** The revision of the store that the mirror shows. */
  get revision(): number {
    return this.#revision;
  }

  /** Whether the mirror has everything that a working replica had five seconds ago. */
  get isCurrent(): boolean {
    if (this.#life.signal.aborted || this.#invalid.size > 0) return false;
    return performance.now() < this.#currentUntilMs;
  }

  /** Why the mirror is not current; `undefined` while it is. */
  get error(): Error | undefined {
    if (this.isCurrent) return undefined;
    if (this.#life.signal.aborted) return aborted('the mirror was closed');
    const [invalid] = this.#invalid.values();
    return (
      invalid ?? this.#failure ?? behind('no replica has confirmed that the mirror is current')
    );
  }

  /** With `allowPartial`: false if the token may read only a part of the prefix, so that keys may be missing. */
  get isWhole(): boolean {
    return this.#isWhole;
  }

  get size(): number {
    return this.#size;
  }

  /**
   * Takes the whole key, including the prefix. The value is frozen, because all readers share it.
   *
   * @example
   * await using config = await store.mirror('config/');
   * const theme = config.get('config/theme')?.text ?? 'light';
   */
  get(key: Key): Value | undefined {
    check('mirror.get: the key', key, KEY);
    const keyed = new Keyed(keyField(key));
    const { prefix } = this.#source;
    if (keyed.key.startsWith(prefix)) return this.#entries.get(idOf(keyed))?.read?.();
    throw new TypeError(
      `"${keyed.key}" is outside the mirror of "${prefix}": did you mean "${prefix}${keyed.key}"?`,
    );
  }

  /**
   * @example
   * await using banned = await store.mirror('banned/');
   * console.log(banned.has('banned/anna')); // false
   */
  has(key: Key): boolean {
    return this.get(key) !== undefined;
  }

  /**
   * @example
   * await store.put('api/7', '10.0.0.7:80');
   * await using servers = await store.mirror('api/');
   * console.log(servers.keys()); // [ 'api/7' ]
   */
  keys(): string[] {
    return Array.from(this, ([key]) => key);
  }

  /**
   * @example
   * await store.put('api/7', '10.0.0.7:80');
   * await using servers = await store.mirror('api/');
   * console.log(servers.values().map(({ text }) => text)); // [ '10.0.0.7:80' ]
   */
  values(): Value[] {
    return Array.from(this, ([, value]) => value);
  }

  /** Yields `[key, value]`, sorted by key. A loop sees one revision, even if it awaits. */
  [Symbol.iterator](): Iterator<readonly [string, Value]> {
    this.#sorted ??= [...this.#entries.values()]
      .flatMap((one) => (one.error === undefined ? [[one.item.key, one.read] as const] : []))
      .toSorted(([a], [b]) => (a < b ? -1 : Number(a > b)));
    return valuesOf(this.#sorted);
  }

  /**
   * Resolves once the mirror shows this revision or a later one, whichever keys it changed. Throws
   * `Unavailable` after `timeoutMs`.
   *
   * @example
   * await using config = await store.mirror('config/');
   * const { revision } = await store.put('config/theme', 'dark');
   * await config.waitFor(revision);
   * console.log(config.get('config/theme')?.text); // dark
   */
  async waitFor(revision: number, options: CallOptions = {}): Promise<void> {
    check('mirror.waitFor: the revision', revision, WHOLE);
    checkOptions('mirror.waitFor', options, CALL);
    if (this.#revision >= revision) return;
    const { signal, timeoutMs = this.#source.requests.timeoutMs } = options;
    const wait = new Cutoff();
    this.#waits.set(wait, revision);
    await pause(Math.min(timeoutMs, LONGEST_TIMER_MS), wait.signal, signal, this.#life.signal);
    this.#waits.delete(wait);
    if (wait.signal.aborted) return;
    if (signal?.aborted === true) throw aborted('the call was aborted', signal.reason);
    if (this.#life.signal.aborted) throw aborted('the mirror was closed');
    const detail = `the mirror did not reach revision ${revision} in time: it is at ${this.#revision}`;
    const [invalid] = this.#invalid.values();
    throw behind(invalid ? `${detail}, because ${invalid.message}` : detail, this.error);
  }

  /**
   * Stops following the store. The last state stays readable.
   *
   * @example
   * const config = await store.mirror('config/');
   * config.close();
   * console.log(config.isCurrent); // false
   */
  close(): void {
    this.#life.end();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }

  async #follow(): Promise<void> {
    const { signal } = this.#life;
    const { onChange } = this.#options;
    while (!signal.aborted) {
      let pauseMs = AGAIN_MS;
      try {
        if (this.#feed.needsSnapshot)
          await this.#load(await this.#feed.snapshot({ signal }), onChange);
        for await (const step of this.#feed.steps(signal)) {
          if (step.type === 'current') this.#confirm(step.atMs);
          else
            await this.#apply(
              step.revision,
              step.events.map((one) => [one, one.item]),
              onChange,
            );
        }
      } catch (error) {
        this.#failure = asError(error);
        const isPassing =
          error instanceof HistoryGone || (error instanceof Unavailable && error.status !== 429);
        if (!isPassing) pauseMs = REFUSED_MS;
      }
      await pause(pauseMs, signal);
    }
  }

  async #load(snapshot: Snapshot, onChange: MirrorOptions<Value>['onChange']): Promise<void> {
    const gone = new Map(this.#entries);
    for (const [id, [, entry]] of this.#unshown) {
      if (entry === undefined) gone.delete(id);
      else gone.set(id, entry);
    }
    const writes: Write[] = [];
    for (const item of snapshot.items) {
      const before = gone.get(idOf(item))?.item;
      gone.delete(idOf(item));
      // A restored store may have another value at the same revision.
      const isSame =
        before?.revision === item.revision && toBase64(before.bytes) === toBase64(item.bytes);
      if (!isSame) writes.push([item, item]);
    }
    for (const { item } of gone.values()) writes.push([item, undefined]);
    this.#isWhole &&= snapshot.isWhole;
    await this.#apply(snapshot.revision, writes, onChange);
    this.#isWhole = snapshot.isWhole;
    if (this.#hasState && this.#invalid.size > 0) await this.#dropUnreadable(onChange);
    this.#confirm(snapshot.atMs);
  }

  /** A key that a snapshot lacks was deleted, which waits, or became unreadable, which must not. */
  async #dropUnreadable(onChange: MirrorOptions<Value>['onChange']): Promise<void> {
    const { signal } = this.#life;
    const absent = [...this.#unshown.values()].flatMap(([keyed, entry]) => (entry ? [] : [keyed]));
    const lost = absent.length === 0 ? [] : await this.#feed.unreadable(absent, { signal });
    if (lost.length === 0 || signal.aborted) return;
    for (const keyed of lost) this.#unshown.delete(idOf(keyed));
    const changes = lost.map((keyed) => this.#set(keyed, undefined));
    notify(onChange, { revision: this.#revision, changes });
  }

  async #apply(
    revision: number,
    writes: readonly Write[],
    onChange: MirrorOptions<Value>['onChange'],
  ): Promise<void> {
    const entries: (Entry<Value> | undefined)[] = [];
    for (const [, item] of writes)
      entries.push(item && entryOf(item, await this.#source.decode(item)));
    if (this.#life.signal.aborted) return;
    for (const [at, [keyed]] of writes.entries()) this.#stage(keyed, entries[at]);
    const changes = this.#invalid.size === 0 ? this.#show(revision) : [];
    if (!this.#hasState) return;
    for (const entry of entries) if (entry?.error) notify(this.#options.onInvalid, entry.error);
    if (changes.length > 0) notify(onChange, { revision, changes });
    if (this.#staleTimer !== undefined && this.isCurrent !== this.#reportedCurrent)
      this.#reportStatus();
  }

  #stage(keyed: Keyed, entry: Entry<Value> | undefined): void {
    const id = idOf(keyed);
    if (entry === undefined && !this.#entries.has(id)) this.#unshown.delete(id);
    else this.#unshown.set(id, [keyed, entry]);
    if (entry?.error && this.#options.keepLastValid === true) this.#invalid.set(id, entry.error);
    else this.#invalid.delete(id);
  }

  #show(revision: number): MirrorEvent<Value>['changes'] {
    const changes = Array.from(this.#unshown.values(), (write) => this.#set(...write));
    this.#unshown.clear();
    this.#revision = revision;
    this.#hasState = true;
    for (const [wait, wanted] of this.#waits) if (wanted <= revision) wait.end();
    return changes;
  }

  #set(keyed: Keyed, entry: Entry<Value> | undefined): MirrorEvent<Value>['changes'][number] {
    const id = idOf(keyed);
    const before = this.#entries.get(id);
    if (entry === undefined) this.#entries.delete(id);
    else this.#entries.set(id, entry);
    if (before !== undefined && before.error === undefined) this.#size -= 1;
    if (entry !== undefined && entry.error === undefined) this.#size += 1;
    this.#sorted = undefined;
    return { key: keyed.key, value: entry?.read?.(), prev: before?.read?.() };
  }

  #confirm(atMs: number): void {
    this.#currentUntilMs = atMs + CURRENT_MS;
    this.#failure = undefined;
    // The first report waits until the caller has the mirror.
    if (this.#staleTimer === undefined) this.#staleTimer = setTimeout(() => this.#reportStatus());
    else this.#reportStatus();
  }

  #reportStatus(): void {
    clearTimeout(this.#staleTimer);
    if (this.#life.signal.aborted) return;
    const { isCurrent } = this;
    const leftMs = Math.max(1, this.#currentUntilMs - performance.now());
    if (isCurrent) this.#staleTimer = setTimeout(() => this.#reportStatus(), leftMs);
    if (isCurrent === this.#reportedCurrent) return;
    this.#reportedCurrent = isCurrent;
    notify(this.#options.onStatus, isCurrent, this.error);
  }
}

function entryOf<Value>(item: Item, decoded: Decoded<Value>): Entry<Value> {
  if (decoded.error !== undefined) return { item, error: decoded.error };
  return { item, read: readOnly(decoded.value) };
}

function* valuesOf<Value>(
  readers: readonly (readonly [string, () => Value])[],
): Generator<readonly [string, Value]> {
  for (const [key, read] of readers) yield [key, read()];
}

function behind(detail: string, cause?: unknown): Unavailable {
  const outcome = 'not_applied';
  return new Unavailable({ code: 'mirror_behind', detail, outcome, retryable: true, cause });
}

function aborted(detail: string, cause?: unknown): Aborted {
  return new Aborted({ code: 'aborted', detail, outcome: 'not_applied', retryable: false, cause });
}
