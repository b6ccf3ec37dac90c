/** A model of a cluster behind a lossy network, with the routes that mirrors, registrations and locks use. */
import { fetchOf, type PlainRequest, type PlainResponse } from '../../src/client/transport.ts';
import type { Random } from '../harness/simulator/random.ts';

export interface Stored {
  readonly value: string;
  readonly revision: number;
  readonly createRevision: number;
  readonly version: number;
  readonly lease: string | undefined;
}

interface Version {
  readonly revision: number;
  readonly atMs: number;
  readonly keys: ReadonlyMap<string, Stored>;
  readonly changed: readonly string[];
}

interface Leased {
  readonly ttlMs: number;
  readonly untilMs: number;
  readonly timer: NodeJS.Timeout;
}

interface Stream {
  readonly secret: string;
  /** Cuts the stream off, if a replica would after the latest change of access. */
  check(): void;
  flush(): void;
}

const PAGE_ITEMS = 3;
const ITEM = { contentType: 'text/plain', createRevision: 1, version: 1 };

export class ModelCluster {
  readonly versions: Version[] = [];
  readonly leases = new Map<string, Leased>();
  readonly locks = new Map<string, { readonly fence: number; readonly lease: string }>();
  /** Puts of clients that had no lease, or replaced a key that was created with another first word. */
  readonly overwrites: string[] = [];
  readonly streams = new Set<Stream>();
  /** The valid secrets, oldest first. Without any, access control is off. */
  secrets: readonly string[] = [];
  /** The keys that the token may not read. */
  hidden: readonly string[] = [];
  /** Runs before each request is served. */
  onRequest: ((url: URL, request: PlainRequest) => void) | undefined;
  /** The chance of each fault, for each message. */
  loss = 0;
  /** Until then, nothing arrives in either direction. */
  silentUntilMs = 0;
  now: Version = { revision: 0, atMs: 0, keys: new Map(), changed: [] };
  oldest = 0;
  readonly #random: Random;
  #leaseIds = 0;
  /** The responses to requests for leases and locks, by idempotency key. */
  readonly #granted = new Map<string | undefined, object | 'held'>();

  constructor(random: Random) {
    this.#random = random;
    this.versions.push(this.now);
  }

  at(revision: number): Version {
    return this.versions.findLast((one) => one.revision <= revision) ?? this.now;
  }

  /** `undefined` deletes a key. */
  write(values: readonly (readonly [string, string | undefined])[], lease?: string): void {
    const [keys, revision] = [new Map(this.now.keys), this.now.revision + 1];
    const changed = values.filter(([key, value]) => {
      if (value === undefined) return keys.delete(key);
      const { createRevision = revision, version = 0 } = keys.get(key) ?? {};
      return keys.set(key, { value, revision, createRevision, version: version + 1, lease });
    });
    this.#add({ revision, atMs: performance.now(), keys, changed: changed.map(([key]) => key) });
  }

  changeAccess(change: Partial<Pick<ModelCluster, 'hidden' | 'secrets'>>): void {
    Object.assign(this, change);
    for (const stream of this.streams) stream.check();
    this.write([]);
  }

  /** Takes away every revision that a client has seen. */
  compact(): void {
    this.write([]);
    this.oldest = this.now.revision;
  }

  /** Goes back to an earlier state, under a higher revision and without history. */
  restore(): void {
    const { keys } = this.#random.pick(this.versions);
    for (const { lease } of keys.values()) if (lease !== undefined) this.#renew(lease, 3_000);
    this.oldest = this.now.revision + 1_000;
    this.#add({ revision: this.oldest, atMs: performance.now(), keys, changed: [] });
  }

  revoke(id: string): void {
    clearTimeout(this.leases.get(id)?.timer);
    this.leases.delete(id);
    for (const [name, { lease }] of this.locks) if (lease === id) this.locks.delete(name);
    const keys = [...this.now.keys].filter(([, { lease }]) => lease === id);
    this.write(keys.map(([key]) => [key, undefined]));
  }

  readonly fetch = fetchOf(async (url, request) => {
    await this.#travel();
    this.onRequest?.(new URL(url), request);
    const response = this.#serve(new URL(url), request);
    await this.#travel().catch(async (error: unknown) => {
      await response.body?.cancel();
      throw error;
    });
    return response;
  });

  #add(version: Version): void {
    this.versions.push((this.now = version));
    for (const stream of this.streams) stream.flush();
  }

  async #travel(): Promise<void> {
    const delayMs = this.#random.between(1, this.#fails() ? 4_000 : 20);
    await new Promise((resolve) => setTimeout(resolve, delayMs));
    if (performance.now() < this.silentUntilMs) await new Promise(() => undefined);
    if (this.#fails()) throw new Error('other side closed');
  }

  #fails(): boolean {
    return this.#random.chance(this.loss);
  }

  #serve({ pathname, searchParams: query }: URL, request: PlainRequest): PlainResponse {
    const [, , route, name] = pathname.split('/').map(decodeURIComponent);
    if (route !== undefined && !this.#accepts(secretIn(request.headers)))
      return this.#problem(401, 'unauthorized');
    if (route === 'access') return this.#json({ rules: [{ keys: this.hidden.join() }] });
    if (route === 'watch') return this.#watch(query, request);
    const granted = this.#granted.get(request.headers['idempotency-key']);
    if (granted === 'held') return this.#problem(409, 'lock_held');
    if (granted !== undefined) return this.#replayed(granted);
    if (route === 'locks') return this.#lock(name ?? '', request);
    if (route === 'leases') return this.#lease(name, request);
    if (route !== 'kv') return this.#json({});
    const isLagging = query.get('consistency') !== 'linearizable';
    const version = isLagging ? this.#random.pick(this.versions) : this.now;
    if (name === undefined) return this.#list(query, version);
    if (request.method === 'PUT') return this.#put(name, query.get('lease') ?? '', request);
    if (request.method === 'DELETE') return this.#delete(name, request);
    const item = version.keys.get(name);
    if (item === undefined) return this.#problem(404, 'key_not_found');
    return this.#json({ key: name, ...ITEM, ...item });
  }

  #accepts(secret: string): boolean {
    return this.secrets.length === 0 || this.secrets.includes(secret);
  }

  #shows(query: URLSearchParams, key: string): boolean {
    const prefix = query.get('prefix');
    if (this.hidden.includes(key)) return false;
    return prefix === null ? key === query.get('key') : key.startsWith(prefix);
  }

  #list(query: URLSearchParams, first: Version): PlainResponse {
    const [revision = first.revision, from = 0] = query.get('cursor')?.split('.').map(Number) ?? [];
    if (revision < this.oldest) return this.#problem(410, 'compacted');
    const all = [...this.at(revision).keys].filter(([key]) => this.#shows(query, key));
    const to = from + PAGE_ITEMS;
    const items = all.slice(from, to).map(([key, item]) => ({ key, ...ITEM, ...item }));
    return this.#json({ revision, items, next: to < all.length ? `${revision}.${to}` : null });
  }

  #put(key: string, lease: string, { body, headers }: PlainRequest): PlainResponse {
    const [before, value] = [this.now.keys.get(key), Buffer.from(body ?? '').toString()];
    const { 'if-match': match = `"${before?.revision}"`, 'if-none-match': none } = headers;
    if (match !== `"${before?.revision}"` || (none && before))
      return this.#problem(412, 'condition_failed');
    if (lease === '') this.overwrites.push(`${value} without a lease`);
    if (!this.leases.has(lease)) return this.#problem(404, 'lease_expired');
    const first = before && this.at(before.createRevision).keys.get(key)?.value;
    if (first !== undefined && first.split(' ')[0] !== value.split(' ')[0])
      this.overwrites.push(`${value} over ${first}`);
    this.write([[key, value]], lease);
    return this.#json({});
  }

  #delete(key: string, { headers }: PlainRequest): PlainResponse {
    if (headers['if-match'] !== `"${this.now.keys.get(key)?.revision}"`)
      return this.#problem(412, 'condition_failed');
    this.write([[key, undefined]]);
    return this.#json({});
  }

  /** There is no queue: a client that waits asks again. */
  #lock(name: string, request: PlainRequest): PlainResponse {
    const [lock, { fence }] = [this.locks.get(name), request.headers];
    if (fence === undefined) {
      if (lock !== undefined) {
        this.#granted.set(request.headers['idempotency-key'] ?? 'none', 'held');
        return this.#problem(409, 'lock_held');
      }
      this.write([]);
      const taken = { fence: this.now.revision, lease: `${this.#leaseIds + 1}` };
      this.locks.set(name, taken);
      return this.#grant(request, taken);
    }
    if (fence !== `${name}=${lock?.fence}`) return this.#problem(412, 'stale_fence');
    return this.#lease(lock?.lease, request);
  }

  #grant({ body, headers }: PlainRequest, fields = {}): PlainResponse {
    const json = { id: `${++this.#leaseIds}`, ...fields };
    this.#renew(json.id, Number.parseInt(JSON.parse(String(body)).ttl, 10));
    this.#granted.set(headers['idempotency-key'] ?? 'none', json);
    return this.#json(json);
  }

  #replayed(json: object): PlainResponse {
    const response = this.#json(json);
    const headers = new Headers({
      'synod-revision': `${this.now.revision}`,
      'idempotency-replayed': 'true',
    });
    return { ...response, headers };
  }

  #lease(id: string | undefined, request: PlainRequest): PlainResponse {
    if (id === undefined) return this.#grant(request);
    const { method } = request;
    const lease = this.leases.get(id);
    if (lease === undefined) return this.#problem(404, 'lease_expired');
    const remaining = `${Math.ceil(lease.untilMs - performance.now())}ms`;
    if (method === 'GET') return this.#json({ id, ttl: `${lease.ttlMs}ms`, remaining });
    if (method === 'DELETE') this.revoke(id);
    else this.#renew(id, lease.ttlMs);
    return this.#json({});
  }

  /** Nothing arrives for so long, and the time of the leases stands still. */
  halt(ms: number): void {
    this.silentUntilMs = performance.now() + ms;
    for (const [id, { ttlMs, untilMs }] of this.leases)
      this.#renew(id, ttlMs, untilMs - performance.now() + ms);
  }

  #renew(id: string, ttlMs: number, leftMs = ttlMs * (this.#fails() ? 3 : 1)): void {
    clearTimeout(this.leases.get(id)?.timer);
    // Time without a leader does not count, so a lease can outlive its owner's trust in it.
    const timer = setTimeout(() => this.revoke(id), leftMs);
    this.leases.set(id, { ttlMs, untilMs: performance.now() + leftMs, timer });
  }

  #watch(query: URLSearchParams, { headers, signal }: PlainRequest): PlainResponse {
    let upTo = Number(query.get('since'));
    if (upTo < this.oldest || signal?.aborted) return this.#problem(410, 'compacted');
    const hasProgress = headers['prefer']?.includes('progress') === true;
    let heartbeat: NodeJS.Timeout | undefined;
    let to: ReadableStreamDefaultController<Uint8Array> | undefined;
    const end = (): void => {
      to = undefined;
      clearTimeout(heartbeat);
      this.streams.delete(stream);
    };
    const send = (text: string): void => {
      if (performance.now() < this.silentUntilMs) return end();
      const isCut = this.#fails();
      to?.enqueue(Buffer.from(isCut ? text.slice(0, this.#random.between(0, text.length)) : text));
      if (isCut && this.#random.chance(0.7)) to?.close();
      if (isCut) end();
    };
    const bookmark = (revision: number): string => {
      const json = JSON.stringify(hasProgress ? { latest: this.now.revision } : {});
      return `event: bookmark\ndata: ${json}\nid: ${revision}\n\n`;
    };
    const flush = (): void => {
      if (upTo < this.oldest) return send('event: reset\ndata: {}\n\n');
      for (const version of this.versions.filter(({ revision }) => revision > upTo)) {
        send(this.#eventsOf(version, query).join(this.#fails() ? bookmark(upTo) : ''));
        upTo = version.revision;
      }
    };
    const beat = (): void => {
      heartbeat = setTimeout(beat, hasProgress ? 1_000 : 15_000);
      send(bookmark(upTo));
    };
    const [secret, hidden] = [secretIn(headers), this.hidden];
    const check = (): void => {
      const isCut = hasProgress
        ? this.hidden.join() !== hidden.join()
        : this.hidden.some((key) => !hidden.includes(key));
      if (!isCut && this.#accepts(secret)) return;
      to?.close();
      end();
    };
    const stream = { secret, check, flush };
    const body = new ReadableStream<Uint8Array>({ start: (one) => void (to = one), cancel: end });
    signal?.addEventListener('abort', end);
    this.streams.add(stream);
    beat();
    flush();
    return { ...this.#json({}), body };
  }

  /** The order differs between replicas, and a large revision may end without an id. */
  #eventsOf({ changed, keys, revision }: Version, query: URLSearchParams): readonly string[] {
    const asked = this.#random.shuffle(changed.filter((key) => this.#shows(query, key)));
    return asked.map((key, at) => {
      const json = JSON.stringify({ key, revision, ...ITEM, ...keys.get(key) });
      const id = at === asked.length - 1 && !this.#fails() ? `id: ${revision}\n` : '';
      return `event: ${keys.has(key) ? 'put' : 'delete'}\ndata: ${json}\n${id}\n`;
    });
  }

  #problem(status: number, code: string): PlainResponse {
    return this.#respond(status, JSON.stringify({ code, outcome: 'not_applied' }));
  }

  #json(json: object): PlainResponse {
    return this.#respond(200, JSON.stringify(json));
  }

  #respond(status: number, text: string): PlainResponse {
    const headers = new Headers({ 'synod-revision': `${this.now.revision}` });
    headers.set('synod-readable', this.hidden.join() || 'all');
    const arrayBuffer = async () => new TextEncoder().encode(text).buffer;
    return { status, headers, body: null, arrayBuffer };
  }
}

function secretIn(headers: PlainRequest['headers']): string {
  return headers['authorization']?.replace('Bearer ', '') ?? '';
}
