/// <reference lib="esnext.disposable" preserve="true" />
/**
 * A key that exists while its process lives. One loop reads the key, writes it if it is free,
 * overwritten or outdated, and otherwise waits for a change. The key's lease tells whose it is, so the
 * next read settles a write with an unknown outcome. Only this loop writes: always with the lease,
 * and conditional on what was read.
 */
import { checkOptions, FUNCTION, type Kinds, NUMBER, TEXT } from './arguments.ts';
import type { NoteOptions } from './authorship.ts';
import { asError, notify } from './callbacks.ts';
import { Cutoff, pause } from './cutoff.ts';
import { RELEASE_MS } from './debts.ts';
import { durationMs } from './duration.ts';
import {
  ConditionFailed,
  HistoryGone,
  LeaseLost,
  NotAllowed,
  SynodError,
  Unavailable,
} from './errors.ts';
import type { Item } from './item.ts';
import { type KeyRead, readKey } from './key-read.ts';
import { KeySpace } from './key-space.ts';
import { CHECKED_NOTE, grantLease, Lease, type LeaseOptions, releaseNote } from './lease.ts';
import { type Key, Keyed, keyField } from './names.ts';
import { CALL, FLAG, TIME } from './options.ts';
import { type Content, hasBody, RegisteredValue } from './registered-value.ts';
import { type CallOptions, type Requests, throwIfEnded } from './requests.ts';
import { KV } from './routes/kv.ts';
import { LEASES } from './routes/leases.ts';
import { idOf, Watch } from './watch.ts';

/** `signal`, `timeoutMs` and `waitMs` apply until the key is first registered. */
export interface RegisterOptions extends LeaseOptions {
  /**
   * How long to wait while the key exists, before throwing `ConditionFailed`. Defaults to twice
   * `ttlMs`, which outlasts the lease of a crashed predecessor.
   */
  readonly waitMs?: number | undefined;
  readonly contentType?: string | undefined;
  /**
   * Takes over a key that has the same value, without a gap, once its lease has missed a renewal.
   * For a value that names this process, such as its address.
   */
  readonly takeOver?: boolean | undefined;
  /** Called when the lease is lost, or somebody else has deleted or overwritten the key. */
  readonly onLost?: ((error: Error) => void) | undefined;
  /** Called when the key is registered again after a loss. */
  readonly onRestored?: (() => void) | undefined;
}

interface Entry<Value> {
  /** The whole key, including the namespace. */
  readonly key: Key;
  readonly value: Value;
  /** Throws if the value is invalid. `call` starts the message. */
  encode(call: string, value: Value): Content['body'] | Promise<Content['body']>;
}

/** A write whose result has not been read yet. */
interface Sent {
  readonly lease: string;
  readonly content: Content;
}

/** Which key was last known to be under our lease, and since when. */
type Claim = Pick<Item, 'createRevision' | 'revision' | 'lease'>;

interface Found extends KeyRead {
  /** How long until `takeOver` applies to the key, unless its lease is renewed. */
  readonly takeOverInMs?: number | undefined;
}

export const REGISTER: Kinds<RegisterOptions> = {
  ttlMs: NUMBER,
  waitMs: TIME,
  contentType: TEXT,
  note: CHECKED_NOTE,
  takeOver: FLAG,
  onLost: FUNCTION,
  onRestored: FUNCTION,
  ...CALL,
};

const REFUSED = { outcome: 'not_applied', retryable: false } as const;
const TTL_MS = 10_000;
const AGAIN_MS = 100;
const FAILED_MS = 1_000;
const SHORTEST_CALL_MS = 500;
/** A lease is renewed with two thirds of its TTL left. At this share, a renewal was missed. */
const ABANDONED = 1 / 3;
/** The key is read at least this often, in case a watch misses that the cluster was replaced. */
const REREAD_MS = 60_000;
const REMEMBERED_WRITES = 16;

/** Each client's registrations by key: the open ones, and ended ones that may have left the key. */
const registrationsOf = new WeakMap<Requests, Map<string, Registration>>();

export class Registration<Value = unknown> implements AsyncDisposable {
  readonly #requests: Requests;
  readonly #entry: Omit<Entry<Value>, 'value'>;
  readonly #value: RegisteredValue;
  readonly #options: RegisterOptions;
  readonly #life: Cutoff;
  #lease: Lease | undefined;
  /** The key as it was last seen under this registration's lease. */
  #own: Item | undefined;
  #claimed: Claim | undefined;
  /** The other lease from which the key was last taken back. */
  #rival: string | undefined;
  #sent: readonly Sent[] = [];
  /** Aborts when `set` has work for the loop. */
  #idle = new AbortController();
  /** Keeps the calls of `set` in order, however long a schema takes for each. */
  #encoded: Promise<unknown> = Promise.resolve();
  #isRegistered = false;
  #error: Error | undefined;
  #kept: Promise<void> | undefined;
  #released: Promise<void> | undefined;
  #isOwed = false;

  static async open<Value>(
    requests: Requests,
    entry: Entry<Value>,
    options: RegisterOptions,
  ): Promise<Registration<Value>> {
    const body = await entry.encode('register', entry.value);
    const registration = new Registration(requests, entry, body, options);
    const known = registrationsOf.get(requests) ?? new Map<string, Registration>();
    registrationsOf.set(requests, known);
    const id = keyId(entry.key);
    const earlier = known.get(id);
    if (earlier !== undefined && earlier.#life.signal.aborted) {
      // The key that it has left is now ours to take over, or to remove.
      [registration.#sent, earlier.#sent] = [earlier.#sent, []];
      [registration.#own, earlier.#own] = [earlier.#own, undefined];
      [registration.#claimed, earlier.#claimed] = [earlier.#claimed, undefined];
      known.delete(id);
    }
    try {
      registration.#kept = registration.#keep(await registration.#claim());
      known.set(id, registration);
      registration.#endWithClient();
      return registration;
    } catch (error) {
      // Not awaited: without a cluster, that would add to the call's timeout.
      void registration[Symbol.asyncDispose]();
      if (!known.has(id)) known.set(id, registration);
      throw error;
    }
  }

  /** Throws if the client has registered this key, which without a lease would stay for ever. */
  static refuseOrphan(requests: Requests, key: Key): void {
    const registration = registrationsOf.get(requests)?.get(keyId(key));
    if (registration === undefined || registration.#life.signal.aborted) return;
    const detail =
      'this registered key is lost, and `update` would write it without a lease: call `set` on the registration';
    throw new LeaseLost({ code: 'key_deleted', detail, ...REFUSED });
  }

  private constructor(
    requests: Requests,
    entry: Entry<Value>,
    body: Content['body'],
    options: RegisterOptions,
  ) {
    this.#requests = requests;
    this.#entry = entry;
    const { contentType, note } = options;
    this.#value = new RegisteredValue({ body, contentType, note, serial: 0 });
    this.#options = options;
    this.#life = new Cutoff(requests.closing);
  }

  /** False from `onLost` until `onRestored`, and after `release`. */
  get isRegistered(): boolean {
    return this.#isRegistered && !this.#life.signal.aborted;
  }

  /** Why a lost key is not back yet. */
  get error(): Error | undefined {
    return this.#error;
  }

  /**
   * Changes the value, and resolves once it or a later one is stored under the lease. If this throws
   * because of an outage or another owner, the value is written as soon as that is possible.
   *
   * @example
   * await using me = await store.register('api/7', 'up');
   * await me.set('draining');
   * console.log((await store.get('api/7'))?.text); // draining
   */
  async set(value: Value, options: CallOptions & NoteOptions = {}): Promise<void> {
    checkOptions('set', options, { note: CHECKED_NOTE, ...CALL });
    const { note, signal, timeoutMs = this.#requests.timeoutMs } = options;
    const encoded = Promise.all([this.#entry.encode('set', value), this.#encoded]);
    this.#encoded = Promise.allSettled([encoded, this.#encoded]).then(() => undefined);
    const [body] = await encoded;
    if (this.#life.signal.aborted) {
      const code = this.#requests.isClosed ? 'client_closed' : 'released';
      throw new LeaseLost({
        code,
        detail: 'the registration has ended: register the key again',
        ...REFUSED,
      });
    }
    throwIfEnded([signal], 'not_applied');
    this.#idle.abort();
    const { contentType } = this.#options;
    await this.#value.set({ body, contentType, note }, timeoutMs, signal, this.#life.signal);
  }

  /**
   * Deletes the key if it is still ours. Throws if that is not confirmed within 2.5 s. The client
   * then keeps trying, and you may call this again.
   *
   * @example
   * const me = await store.register('api/7', '10.0.0.7:80');
   * await me.release();
   * console.log(await store.get('api/7')); // undefined
   */
  async release(options: NoteOptions = {}): Promise<void> {
    const note = releaseNote(options);
    await (this.#released ??= this.#requests.debts.during(this.#release(note)));
  }

  /** Releases for `await using`. If that fails, it returns, and the client keeps trying. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.release().catch(() => undefined);
  }

  #endWithClient(): void {
    this.#life.signal.addEventListener('abort', () => {
      if (this.#requests.isClosed) void this[Symbol.asyncDispose]();
    });
  }

  async #release(note: string | undefined): Promise<void> {
    this.#life.end();
    const stopRenewing = () => this.#lease && Lease.holdingOf(this.#lease).abandon();
    // The loop may still get a lease while it ends.
    await Promise.all([stopRenewing(), this.#kept?.then(stopRenewing)]);
    try {
      await this.#remove(note, RELEASE_MS);
    } catch (error) {
      this.#released = undefined;
      if (!this.#isOwed) this.#requests.debts.payLater((ms) => this.#remove(note, ms));
      this.#isOwed = true;
      throw error;
    }
  }

  /** Revokes the lease. The key may also be under one that we have lost, or overwritten. */
  async #remove(note: string | undefined, limitMs: number): Promise<void> {
    const [requests, { key }] = [this.#requests, this.#entry];
    const untilMs = performance.now() + limitMs;
    const call = (): CallOptions => ({ timeoutMs: Math.max(1, untilMs - performance.now()) });
    const revoke = (lease: string) =>
      requests.ask(LEASES.revoke(lease, { note, ...call() })).catch((error: unknown) => {
        if (!(error instanceof LeaseLost)) throw error;
      });
    if (this.#lease !== undefined) await revoke(this.#lease.id);
    this.#lease = undefined;
    while (this.#sent.length > 0 || this.#claimed !== undefined) {
      const { item } = await readKey(requests, key, call());
      if (item?.lease !== undefined && this.#isLeftByUs(item)) await revoke(item.lease);
      if (item === undefined || !this.#isOverwritten(item)) break;
      await requests
        .ask(KV.delete(key, { ifRevision: item.revision, note, ...call() }))
        .catch((error: unknown) => {
          if (!(error instanceof ConditionFailed)) throw error;
        });
    }
    const known = registrationsOf.get(requests);
    if (known?.get(keyId(key)) === this) known.delete(keyId(key));
  }

  async #claim(): Promise<Found> {
    const { signal, timeoutMs, ttlMs = TTL_MS, waitMs = 2 * ttlMs } = this.#options;
    const untilMs = performance.now() + waitMs;
    let lastTryMs: number | undefined;
    for (;;) {
      const found = await this.#reconcile({ signal, timeoutMs });
      if (this.#isRegistered) return found;
      if (this.#needsWrite(found)) {
        // Nobody else has the key, so `waitMs` does not apply: our lease was lost on the way.
        lastTryMs ??= performance.now() + (timeoutMs ?? this.#requests.timeoutMs);
        if (performance.now() >= lastTryMs) throw neverHeld(this.#error);
        await pause(AGAIN_MS, signal);
        continue;
      }
      lastTryMs = undefined;
      const leftMs = untilMs - performance.now();
      if (leftMs <= 0) throw notOurs(found.item);
      await this.#untilChange(found, leftMs, signal);
    }
  }

  async #keep(first: Found): Promise<void> {
    const { signal } = this.#life;
    let found: Found | undefined = first;
    while (!signal.aborted) {
      try {
        if (found !== undefined) await this.#untilChange(found, REREAD_MS, this.#idle.signal);
        this.#idle = new AbortController();
        found = await this.#reconcile({ signal, timeoutMs: this.#hurriedMs });
        await pause(AGAIN_MS, signal, this.#idle.signal);
      } catch (error) {
        found = undefined;
        if (!this.#isRegistered && !signal.aborted) this.#error = asError(error);
        const isUrgent = this.#hurriedMs !== undefined && isPassing(error);
        await pause(isUrgent ? AGAIN_MS : FAILED_MS, signal, this.#idle.signal);
      }
    }
  }

  /**
   * The timeout of a request while the key may still be under a lease that we have lost. After an
   * outage, that lease has about two thirds of its TTL left, and the key must move in that time.
   */
  get #hurriedMs(): number | undefined {
    if (this.#own === undefined || this.#isRegistered) return undefined;
    const { ttlMs = TTL_MS } = this.#options;
    return Math.min(this.#requests.timeoutMs, Math.max(SHORTEST_CALL_MS, ttlMs / 4));
  }

  /** Reads the key, after writing it if that is needed. */
  async #reconcile(call: CallOptions): Promise<Found> {
    let content = this.#value.latest;
    try {
      let found = await this.#read(call);
      if (this.#needsWrite(found)) {
        const lease = this.#lease ?? (await this.#grant(call));
        content = this.#value.latest;
        await this.#write(content, lease, found.item, call);
        found = await this.#read(call);
      }
      if (found.item !== undefined && this.#own === undefined && !this.#needsWrite(found))
        this.#value.refused(content, notOurs(found.item));
      return found;
    } catch (error) {
      if (isPassing(error)) this.#value.obstacle = asError(error);
      else this.#value.refused(content, asError(error));
      throw error;
    }
  }

  /** A lease that we have lost may outlive an outage. Its key is taken over without a gap. */
  #needsWrite({ item, takeOverInMs }: Found): boolean {
    if (item === undefined || takeOverInMs === 0 || this.#isOverwritten(item)) return true;
    return this.#own !== undefined && !(this.#isRegistered && this.#value.isIn(item));
  }

  async #read(call: CallOptions): Promise<Found> {
    const ending = new Cutoff(call.signal, this.#requests.closing);
    const found = await readKey(this.#requests, this.#entry.key, {
      ...call,
      signal: ending.signal,
    }).finally(() => ending.release());
    const { item, revision } = found;
    this.#see(item);
    const mayTakeOver = String(this.#options.takeOver) === 'true' && this.#own === undefined;
    if (!mayTakeOver || item?.lease === undefined || !hasBody(item, this.#value.latest))
      return found;
    return { item, revision, takeOverInMs: await untilAbandoned(this.#requests, item.lease, call) };
  }

  #see(item: Item | undefined): void {
    const isHeld = item?.lease !== undefined && item.lease === this.#lease?.id;
    this.#own = item !== undefined && (isHeld || this.#isLeftByUs(item)) ? item : undefined;
    if (this.#own === undefined)
      return this.#lose(item && this.#isOverwritten(item) ? overwritten(item) : notOurs(item));
    this.#claimed = this.#own;
    this.#value.adopt(this.#own);
    if (!isHeld) return;
    this.#sent = [];
    this.#regain();
  }

  /**
   * Whether our key has lost our lease to a put. Another lease may be that of a successor who has
   * taken over. So it is contested only once, and only while ours has lasted.
   */
  #isOverwritten({ createRevision, lease, revision }: Item): boolean {
    const claimed = this.#claimed;
    if (createRevision !== claimed?.createRevision || revision <= claimed.revision) return false;
    if (lease === undefined) return true;
    return lease !== claimed.lease && lease !== this.#rival && claimed.lease === this.#lease?.id;
  }

  /** The lease alone does not tell: a new cluster at the same addresses issues the same ids again. */
  #isLeftByUs(item: Item): boolean {
    if (this.#sent.some(({ content, lease }) => lease === item.lease && hasBody(item, content)))
      return true;
    const own = this.#own;
    if (item.createRevision !== own?.createRevision || item.lease !== own.lease) return false;
    return item.version > own.version || (item.revision === own.revision && item.text === own.text);
  }

  async #write(
    content: Content,
    lease: Lease,
    over: Item | undefined,
    call: CallOptions,
  ): Promise<void> {
    const { body, contentType, note } = content;
    this.#sent = [...this.#sent, { content, lease: lease.id }].slice(-REMEMBERED_WRITES);
    try {
      const options = {
        contentType,
        lease: lease.id,
        note,
        ifRevision: over?.revision ?? 0,
        ...call,
      };
      const { revision } = await this.#requests.ask(KV.put(this.#entry.key, body, options));
      if (over?.lease !== undefined && this.#isOverwritten(over)) this.#rival = over.lease;
      this.#claimed = {
        createRevision: over?.createRevision ?? revision,
        revision,
        lease: lease.id,
      };
      this.#value.written(content, revision);
    } catch (error) {
      if (error instanceof LeaseLost) this.#drop(lease, error);
      else if (!(error instanceof ConditionFailed)) throw error;
    }
  }

  async #grant(call: CallOptions): Promise<Lease> {
    const lease = await grantLease(this.#requests, {
      ttlMs: this.#options.ttlMs ?? TTL_MS,
      ...call,
    });
    const ended = lease.signal;
    ended.addEventListener('abort', () => this.#drop(lease, asError(ended.reason)));
    this.#lease = lease;
    return lease;
  }

  #drop(lease: Lease, error: Error): void {
    if (this.#lease !== lease || this.#life.signal.aborted) return;
    this.#lease = undefined;
    // It is not revoked: if it has outlived an outage, the key moves to the next lease without a gap.
    void Lease.holdingOf(lease).abandon();
    this.#lose(error);
  }

  /** Waits until the key changes, the lease is lost, or the time is over. */
  async #untilChange(found: Found, limitMs: number, signal?: AbortSignal): Promise<void> {
    if (this.#needsWrite(found)) return;
    const wait = new Cutoff(this.#life.signal, this.#lease?.signal, signal);
    wait.limit(Math.min(limitMs, found.takeOverInMs ?? Infinity, REREAD_MS));
    const options = { key: this.#entry.key, since: found.revision, signal: wait.signal };
    try {
      for await (const { item } of new Watch(this.#requests, options, new KeySpace())) {
        if (item === undefined || !this.#isRegistered || item.lease !== this.#lease?.id) return;
        // A read could come too late for a value that is set just before the key is lost.
        this.#see(item);
        if (!this.#value.isIn(item)) return;
      }
    } catch (error) {
      if (!wait.signal.aborted && !(error instanceof HistoryGone)) throw error;
    } finally {
      wait.end();
    }
  }

  #lose(error: Error): void {
    if (this.#life.signal.aborted) return;
    this.#error = error;
    if (!this.#isRegistered) return;
    this.#isRegistered = false;
    notify(this.#options.onLost, error);
  }

  #regain(): void {
    if (this.#isRegistered || this.#life.signal.aborted) return;
    this.#isRegistered = true;
    this.#error = undefined;
    if (this.#kept !== undefined) notify(this.#options.onRestored);
  }
}

/** `undefined` if the lease has ended, or is another token's. Then its key is left to expire. */
async function untilAbandoned(
  requests: Requests,
  lease: string,
  call: CallOptions,
): Promise<number | undefined> {
  try {
    const request = LEASES.get(lease, call);
    const { remaining, ttl } = request.parse(await requests.ask({ endsFirst: true, ...request }));
    return Math.max(0, durationMs(remaining) - ABANDONED * durationMs(ttl));
  } catch (error) {
    if (error instanceof NotAllowed || error instanceof LeaseLost) return undefined;
    throw error;
  }
}

function isPassing(error: unknown): boolean {
  return error instanceof LeaseLost || (error instanceof SynodError && error.retryable);
}

function keyId(key: Key): string {
  return idOf(new Keyed(keyField(key)));
}

function neverHeld(cause: unknown): Unavailable {
  const detail = 'each lease was lost before the key was registered: choose a longer `ttlMs`';
  return new Unavailable({
    code: 'not_renewed',
    detail,
    outcome: 'not_applied',
    retryable: true,
    cause,
  });
}

function overwritten({ key, revision }: Item): ConditionFailed {
  const detail = `"${key}" was overwritten at revision ${revision}, and is being restored`;
  return new ConditionFailed({
    code: 'key_taken',
    detail,
    problem: { current: revision },
    ...REFUSED,
  });
}

function notOurs(item: Item | undefined): ConditionFailed {
  if (item === undefined) {
    const detail = 'the registered key was deleted, or has expired';
    return new ConditionFailed({ code: 'key_deleted', detail, ...REFUSED });
  }
  const detail =
    item.lease === undefined
      ? `"${item.key}" exists and has no lease: delete it, or register another key`
      : `"${item.key}" has another live owner (lease ${item.lease}): give each process its own key`;
  const problem = { current: item.revision };
  return new ConditionFailed({ code: 'key_taken', detail, problem, ...REFUSED });
}
