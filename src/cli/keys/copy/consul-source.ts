/** Reads a running Consul's KV store in a single request, because Consul has no pagination. */
import { z } from 'zod';
import { nodeFetch } from '../../../client/tls.ts';
import { compareKeys, type Key } from '../../../kv/key.ts';
import { CommandError, EXIT } from '../../../process/exit-status.ts';
import { printable } from '../../../process/terminal-text.ts';
import { amount } from '../../progress.ts';
import { connectionFailure, noResponse } from './source-failure.ts';
import type { Source, SourceKey, SourcePlace, SourceView } from './source.ts';

/** Maximum response size, kept below Node's maximum string length. */
const RESPONSE_BYTES = 500_000_000;
const PAGE_KEYS = 1000;

const entriesSchema = z.array(
  z.object({
    Key: z.string(),
    Value: z.string().nullable(),
    Flags: z.string(),
    Session: z.string().optional(),
  }),
);
type Entry = z.infer<typeof entriesSchema>[number];
/** Consul's datacenter list, which starts with the agent's own datacenter. */
const datacentersSchema = z.tuple([z.string()], z.string());

interface ConsulResponse {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
}

interface ConsulRules {
  /** What to do with the keys that a session holds. */
  readonly leased: 'skip' | 'keep' | undefined;
  /** Whether to believe a list without keys, which a token without rights gets too. */
  readonly allowsEmpty: boolean;
}

export class ConsulSource implements Source {
  readonly #place: SourcePlace;
  readonly #token: string | undefined;
  readonly #rules: ConsulRules;
  readonly #node;

  constructor(place: SourcePlace, token: string | undefined, rules: ConsulRules) {
    this.#place = place;
    this.#token = token;
    this.#rules = rules;
    this.#node = nodeFetch(place.tls);
  }

  async view(prefix: Key): Promise<SourceView> {
    const [datacenter] = this.#parsed(
      await this.#get('/v1/catalog/datacenters'),
      datacentersSchema,
    );
    const { entries, headers } = await this.#entries(prefix);
    const wanted = entries.filter((entry) => keyOf(entry).startsWith(prefix));
    const { allowsEmpty, leased } = this.#rules;
    const held = wanted.filter(isHeld);
    if (held[0] !== undefined && leased === undefined) throw heldKeys(held[0], held.length);
    const keys = wanted
      .filter((entry) => leased === 'keep' || !isHeld(entry))
      .map(sourceKeyOf)
      .toSorted((a, b) => compareKeys(a.key, b.key));
    const isPartial = headers.get('x-consul-results-filtered-by-acls') === 'true';
    const isDoubted = entries.length === 0 && !allowsEmpty;
    return {
      origin: `consul-${datacenter}`,
      moment: `index ${headers.get('x-consul-index')}`,
      count: keys.length,
      notes: notesOn(entries, wanted.length - keys.length, isPartial),
      isPartial,
      hides: async (key) => isPartial || isDoubted || this.#denies(key),
      ...(isDoubted &&
        !isPartial && {
          ifHidden: 'or, if Consul really has none, delete the copies:  --allow-empty',
        }),
      *pages() {
        for (let at = 0; at < keys.length; at += PAGE_KEYS) yield keys.slice(at, at + PAGE_KEYS);
      },
    };
  }

  /** Consul sessions are not copied, because no Consul client could renew them in Synod. */
  leases(): Promise<readonly string[]> {
    return Promise.resolve([]);
  }

  leaseTtlMs(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  close(): void {
    this.#node?.close();
  }

  async #entries(prefix: Key): Promise<{ entries: readonly Entry[]; headers: Headers }> {
    // Consul redirects paths with `//` or a dot segment, so truncate the prefix before those.
    const plain = /^(?:(?!\.\.?(?:\/|$))[^/]+(?:\/|$))*/.exec(prefix)?.[0] ?? '';
    const response = await this.#get(`${pathOf(plain)}?recurse&consistent`);
    const { headers, status } = response;
    if (status === 404 && headers.has('x-consul-index')) return { entries: [], headers };
    // Quote the 64-bit flags, which a JavaScript number would round.
    const text = response.text.replaceAll(/"Flags":\s*(\d+)/g, '"Flags":"$1"');
    return { entries: this.#parsed({ ...response, text }, entriesSchema), headers };
  }

  /** A list does not tell an anonymous caller that keys are hidden, but reading one is refused. */
  async #denies(key: Key): Promise<boolean> {
    const { headers, status } = await this.#get(pathOf(key));
    // A 404 without an index comes from a proxy.
    return status !== 200 && !(status === 404 && headers.has('x-consul-index'));
  }

  #parsed<T>({ status, text }: ConsulResponse, schema: z.ZodType<T>): T {
    const { origin } = this.#place.url;
    const says = `Consul at ${origin} responded with ${status}: ${JSON.stringify(text.trim().slice(0, 200))}`;
    if (status === 401 || status === 403) {
      const hint = 'name a token that may read the keys:  --from-token-file FILE';
      throw new CommandError(EXIT.notAllowed, says, [hint]);
    }
    if (status !== 200) throw new CommandError(status >= 500 ? EXIT.notDone : EXIT.failed, says);
    try {
      return schema.parse(JSON.parse(text));
    } catch (error) {
      throw new CommandError(EXIT.failed, `${origin} is not a Consul HTTP API`, [], error);
    }
  }

  /** Sends a GET with an idle timeout, rather than a deadline for the whole response. */
  async #get(path: string): Promise<ConsulResponse> {
    const { timeoutMs, url } = this.#place;
    const silence = new AbortController();
    const timer = setTimeout(() => silence.abort(), timeoutMs);
    try {
      const headers = this.#token === undefined ? {} : { 'x-consul-token': this.#token };
      const init = { headers, signal: silence.signal };
      const response = await (this.#node?.fetch ?? fetch)(url.origin + path, init);
      const text = await textOf(response, () => timer.refresh());
      return { status: response.status, headers: response.headers, text };
    } catch (error) {
      if (error instanceof CommandError) throw error;
      if (silence.signal.aborted) throw noResponse('Consul', url, timeoutMs);
      throw connectionFailure('Consul', url, error);
    } finally {
      clearTimeout(timer);
    }
  }
}

function pathOf(key: Key): string {
  const parts = Buffer.from(key, 'latin1').toString().split('/');
  return `/v1/kv/${parts.map(encodeURIComponent).join('/')}`;
}

async function textOf({ body }: Response, onChunk: () => void): Promise<string> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body ?? []) {
    onChunk();
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes <= RESPONSE_BYTES) continue;
    const message = `Consul's response exceeds ${amount(RESPONSE_BYTES, 'bytes')}`;
    throw new CommandError(EXIT.failed, message, ['copy a part at a time:  --prefix P']);
  }
  return Buffer.concat(chunks).toString();
}

function keyOf(entry: Entry): Key {
  return Buffer.from(entry.Key).toString('latin1');
}

function isHeld({ Session = '' }: Entry): boolean {
  return Session !== '';
}

/** Nothing would end the copy of such a key, so a leader that it names would stay for ever. */
function heldKeys(first: Entry, count: number): CommandError {
  const more = count > 1 ? ` and ${count - 1} more` : '';
  const problem = `a session holds "${printable(first.Key)}"${more}, and sessions cannot be copied`;
  return new CommandError(EXIT.failed, problem, [
    'leave such keys out:  --leased skip',
    'or copy them as plain keys, which are not locked and never expire:  --leased keep',
  ]);
}

function sourceKeyOf(entry: Entry): SourceKey {
  return {
    key: keyOf(entry),
    value: Buffer.from(entry.Value ?? '', 'base64'),
    ...(entry.Flags !== '0' && { flags: entry.Flags }),
  };
}

function notesOn(
  entries: readonly Entry[],
  skipped: number,
  isPartial: boolean,
): readonly string[] {
  const notes: string[] = [];
  if (skipped > 0) notes.push(`keys left out, because a session holds them: ${skipped}`);
  if (isPartial) {
    notes.push('incomplete: Consul left out keys that the token may not read');
  } else if (entries.length === 0) {
    notes.push('Consul shows no keys; it hides those that the token may not read');
  }
  return notes;
}
