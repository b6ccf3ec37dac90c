/** The JSON side of etcd's API, on any server. */
import { request } from 'node:http';
import { createInterface } from 'node:readline';
import { isObject, type JsonObject } from '../../../../src/client/json.ts';
import { withinMs } from '../../../../src/dev/processes/wait.ts';

const RESPONSE_LIMIT_MS = 30_000;

export interface GatewayResponse {
  readonly status: number;
  /** The text, if it is not JSON. */
  readonly body: unknown;
}

/** A path without a slash at its start is below `/v3/`. */
export function ask(
  url: string,
  path: string,
  body: string,
  method = 'POST',
): Promise<GatewayResponse> {
  return withinMs(RESPONSE_LIMIT_MS, async (signal) => {
    const target = path.startsWith('/') ? url + path : `${url}/v3/${path}`;
    const response = await fetch(target, { method, signal, ...(method === 'POST' && { body }) });
    return { status: response.status, body: parsed(await response.text()) };
  });
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** The field at a path, or `undefined`. */
export function memberAt(json: unknown, ...path: readonly string[]): unknown {
  return path.reduce((parent, name) => (isObject(parent) ? parent[name] : undefined), json);
}

/** A response that continues. */
export class Stream {
  readonly #url: string;
  readonly #lines: Promise<AsyncIterator<string>>;
  readonly #unread: unknown[] = [];
  readonly close: () => void;

  constructor(url: string, path: string, requests: readonly JsonObject[]) {
    this.#url = url;
    const sent = request(`${url}/v3/${path}`, { method: 'POST', agent: false });
    this.#lines = new Promise((resolve, reject) => {
      sent.on('error', reject).on('response', (input) => {
        const lines = createInterface({ input }).on('error', () => undefined);
        resolve(lines[Symbol.asyncIterator]());
      });
    });
    // `next` reports it.
    this.#lines.catch(() => undefined);
    sent.end(requests.map((one) => JSON.stringify(one)).join('\n'));
    this.close = () => void sent.destroy();
  }

  /**
   * The next message. A server may put the events of several revisions into one message, so such
   * a message is split by revision, and each part gets its revision in the header.
   */
  async next(): Promise<unknown> {
    if (this.#unread.length > 0) return this.#unread.shift();
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<never>((_, reject) => {
      timer = setTimeout(
        reject,
        RESPONSE_LIMIT_MS,
        new Error(`not within ${RESPONSE_LIMIT_MS} ms`),
      );
    });
    try {
      const { done, value } = await Promise.race([this.#lines.then((lines) => lines.next()), late]);
      if (done === true) return 'the end of the stream';
      this.#unread.push(...byRevision(parsed(value)));
      return this.#unread.shift();
    } catch (error) {
      this.close();
      // With the URL, so that two silent servers do not count as equal.
      return `no message from ${this.#url}: ${String(error)}`;
    } finally {
      clearTimeout(timer);
    }
  }
}

function byRevision(message: unknown): readonly unknown[] {
  const result = memberAt(message, 'result');
  if (!isObject(result) || !Array.isArray(result['events'])) return [message];
  const { events, header } = result;
  const revisionOf = (event: unknown): unknown => memberAt(event, 'kv', 'mod_revision');
  const told = Number(memberAt(header, 'revision'));
  return [...new Set(events.map(revisionOf))].map((revision) => ({
    result: {
      ...result,
      // A header that is behind its events stays as it is, and so is reported.
      header: isObject(header) && told >= Number(revision) ? { ...header, revision } : header,
      events: events.filter((event) => revisionOf(event) === revision),
    },
  }));
}
