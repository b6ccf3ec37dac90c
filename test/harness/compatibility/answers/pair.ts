/**
 * Sends each request to an etcd and to Synod, and collects how the responses differ. Requests have
 * etcd's revisions, and their keys, values and names are text with one character for each byte.
 */
import { isObject, type JsonObject } from '../../../../src/client/json.ts';
import { type Allowed, type Comparing, differencesOf, REVISION } from './differences.ts';
import { type GatewayResponse, ask, memberAt, Stream } from './gateway.ts';
import { RevisionMap } from './revision-map.ts';

const BYTES = new Set(['key', 'range_end', 'rangeEnd', 'value', 'name']);
const LINE_CHARS = 1500;

export interface Streams {
  /** Compares so many further messages. Those of different watches may come in any order. */
  compare(messages: number, free?: Comparing['free']): Promise<void>;
}

export class Pair {
  /** How often each allowed difference was seen. */
  readonly allowed = new Map<Allowed, number>();
  readonly #etcd: string;
  readonly #replicas: readonly string[];
  readonly #revisions = new RevisionMap();
  #streams: Stream[] = [];
  #differences: string[] = [];
  #compared = 0;
  #turn = 0;

  constructor(etcd: string, replicas: readonly string[]) {
    this.#etcd = etcd;
    this.#replicas = replicas;
  }

  /** etcd's. */
  get revision(): number {
    return this.#revisions.etcd;
  }

  get hasDifferences(): boolean {
    return this.#differences.length > 0;
  }

  /** Resolves with the body of etcd's response. */
  send(path: string, request: JsonObject, free?: Comparing['free']): Promise<unknown> {
    return this.begin(path, request, free)();
  }

  /** For a request that waits. The result waits for both responses, and compares them. */
  begin(path: string, request: JsonObject, free?: Comparing['free']): () => Promise<unknown> {
    const [forEtcd, forSynod] = this.#forBoth(request).map((one) => JSON.stringify(one));
    const responses = Promise.all([
      ask(this.#etcd, path, forEtcd ?? ''),
      ask(this.#synod, path, forSynod ?? ''),
    ]);
    // The result reports it.
    responses.catch(() => undefined);
    return async () => {
      const [etcd, synod] = await responses;
      const mayGain = path.includes('lease/') || free?.['revision'] === 'lockAgain';
      await this.settle({ mayGain });
      this.#compare(`${path} ${JSON.stringify(request)}`, etcd, synod, free);
      return etcd.body;
    };
  }

  /** Sends a body as it is. It must not name a revision. */
  async sendText(
    method: string,
    path: string,
    body: string,
    free?: Comparing['free'],
  ): Promise<void> {
    const etcd = await ask(this.#etcd, path, body, method);
    const synod = await ask(this.#synod, path, body, method);
    await this.settle();
    this.#compare(`${method} ${path} ${body}`, etcd, synod, free);
  }

  /** For what Synod is known to answer differently. etcd is not asked. */
  askSynod(path: string, request: JsonObject): Promise<GatewayResponse> {
    return ask(this.#synod, path, JSON.stringify(this.#forBoth(request)[1]));
  }

  open(path: string, ...requests: readonly JsonObject[]): Streams {
    const both = requests.map((request) => this.#forBoth(request));
    const etcd = new Stream(
      this.#etcd,
      path,
      both.map(([one]) => one),
    );
    const synod = new Stream(
      this.#synod,
      path,
      both.map(([, one]) => one),
    );
    this.#streams.push(etcd, synod);
    return {
      compare: async (count, free) => {
        const [ofEtcd, ofSynod] = await Promise.all([take(etcd, count), take(synod, count)]);
        await this.settle({ mayGain: path.includes('lease/') });
        for (const [at, message] of ofEtcd.entries()) {
          this.#compare(`${path} ${JSON.stringify(requests)}`, message, ofSynod[at], free);
        }
      },
    };
  }

  /** Whether both have so many keys with this prefix. It compares nothing. */
  async bothHave(range: JsonObject, count: number): Promise<boolean> {
    const body = JSON.stringify(this.#forBoth({ ...range, count_only: true })[0]);
    const responses = await Promise.all(
      [this.#etcd, this.#synod].map((url) => ask(url, 'kv/range', body)),
    );
    return responses.every((response) => Number(memberAt(response.body, 'count') ?? 0) === count);
  }

  /**
   * Learns the revisions of both, which must have risen alike unless `mayGain` is set. The next
   * replica takes its turn, and has caught up after this read.
   */
  async settle({ mayGain = false } = {}): Promise<void> {
    this.#turn += 1;
    const [etcd, synod] = await Promise.all([revisionAt(this.#etcd), revisionAt(this.#synod)]);
    const gain = this.#revisions.advance(synod, etcd);
    if (gain < 0 || (gain > 0 && !mayGain)) {
      this.#differences.push(
        `Synod has made ${gain} revisions more than etcd, which is at ${etcd}`,
      );
    }
  }

  /** Ends a part of the script. Throws if there were differences. */
  conclude(): string {
    const [differences, compared] = [this.#differences, this.#compared];
    for (const stream of this.#streams) stream.close();
    this.#streams = [];
    this.#differences = [];
    this.#compared = 0;
    if (differences.length > 0) throw new Error(differences.join('\n'));
    return `${compared} responses`;
  }

  get #synod(): string {
    return this.#replicas[this.#turn % this.#replicas.length] ?? '';
  }

  #forBoth(request: JsonObject): readonly [JsonObject, JsonObject] {
    const toSynod = (revision: number): number => this.#revisions.toSynod(revision);
    return [encoded(request, (revision) => revision), encoded(request, toSynod)];
  }

  #compare(what: string, etcd: unknown, synod: unknown, free?: Comparing['free']): void {
    const allow = (why: Allowed): void =>
      void this.allowed.set(why, (this.allowed.get(why) ?? 0) + 1);
    const lines = differencesOf(etcd, synod, { revisions: this.#revisions, free, allow });
    this.#compared += 1;
    if (lines.length === 0) return;
    this.#differences.push([what, ...lines].map((line) => line.slice(0, LINE_CHARS)).join('\n  '));
  }
}

function encoded(request: JsonObject, translate: (revision: number) => number): JsonObject {
  const field = (name: string, value: unknown): unknown => {
    if (Array.isArray(value)) return value.map((one) => field(name, one));
    if (isObject(value)) return encoded(value, translate);
    if (typeof value === 'number' && REVISION.test(name)) return translate(value);
    if (typeof value !== 'string' || !BYTES.has(name)) return value;
    return Buffer.from(value, 'latin1').toString('base64');
  };
  return Object.fromEntries(Object.entries(request).map(([name, one]) => [name, field(name, one)]));
}

async function revisionAt(url: string): Promise<number> {
  const { body } = await ask(url, 'kv/range', '{"key":"AA==","count_only":true}');
  const revision = Number(memberAt(body, 'header', 'revision'));
  if (Number.isNaN(revision)) throw new Error(`${url} names no revision: ${JSON.stringify(body)}`);
  return revision;
}

async function take(stream: Stream, count: number): Promise<readonly unknown[]> {
  const messages: unknown[] = [];
  while (messages.length < count) messages.push(await stream.next());
  return messages.toSorted((a, b) => watchOf(a) - watchOf(b));
}

function watchOf(message: unknown): number {
  return Number(memberAt(message, 'result', 'watch_id') ?? 0);
}
