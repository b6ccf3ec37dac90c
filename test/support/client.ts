/** Key-value calls on top of the harness's HTTP client, which never retries. */
import { ReplicaClient, type Request, WrongResponse } from '../harness/torture/client.ts';

export type Outcome =
  | {
      readonly type: 'ok';
      readonly status: number;
      readonly revision: number;
      readonly body: string;
    }
  /** The condition did not hold, or the key does not exist. */
  | { readonly type: 'refused'; readonly status: 404 | 412; readonly body: string }
  /** The request had no effect, and never will. */
  | { readonly type: 'fail'; readonly why: string }
  | { readonly type: 'unknown'; readonly why: string };

export interface Conditions {
  readonly ifMatch?: number;
  readonly ifNoneMatch?: '*';
}

/** For a cluster with TLS and access control. */
export interface Access {
  readonly ca: string;
  readonly token: string;
}

const CONNECTIONS = 64;
const REQUEST_LIMIT_MS = 1_500;
/** A client that gives up must connect again, and handshakes would swamp a slow replica. */
const TLS_REQUEST_LIMIT_MS = 30_000;

export class KvClient extends ReplicaClient {
  readonly #headers: Request['headers'];

  constructor(replica: number, url: string, access?: Access) {
    const limitMs = access ? TLS_REQUEST_LIMIT_MS : REQUEST_LIMIT_MS;
    super(replica, url, { limitMs, connections: CONNECTIONS, credentials: { ca: access?.ca } });
    this.#headers = access && { authorization: `Bearer ${access.token}` };
  }

  put(key: string, value: string, conditions: Conditions = {}): Promise<Outcome> {
    const headers = { 'content-type': 'text/plain', ...conditionHeaders(conditions) };
    return this.#request({ method: 'PUT', path: pathOf(key), headers, body: value });
  }

  /** A put that takes effect once, however often it is repeated with this key and value. */
  putOnce(key: string, value: string): Promise<Outcome> {
    const id = encodeURIComponent(`${key}=${value}`);
    const headers = { 'content-type': 'text/plain', 'idempotency-key': id };
    return this.#request({ method: 'PUT', path: pathOf(key), headers, body: value });
  }

  get(key: string, query = '', limit: Pick<Request, 'limitMs'> = {}): Promise<Outcome> {
    return this.#request({ method: 'GET', path: pathOf(key) + query, ...limit });
  }

  delete(key: string, conditions: Conditions = {}): Promise<Outcome> {
    return this.#request({
      method: 'DELETE',
      path: pathOf(key),
      headers: conditionHeaders(conditions),
    });
  }

  /** Stricter than torture: these tests expect no error status but 404, 412 and 503. */
  async #request(request: Request): Promise<Outcome> {
    const outcome = await this.ask({
      ...request,
      headers: { ...this.#headers, ...request.headers },
    });
    if (outcome.type === 'ok') {
      const { status, headers, body } = outcome;
      const revision = Number(/^"([0-9]+)"$/.exec(headers['etag'] ?? '')?.[1]);
      return { type: 'ok', status, revision, body };
    }
    if (outcome.type === 'refused') {
      const { status, body } = outcome;
      if (status === 404 || status === 412) return { type: 'refused', status, body };
    } else if (outcome.type === 'unknown' || !/^(?!503)\d{3} /.test(outcome.why)) return outcome;
    throw new WrongResponse(`${request.method} ${request.path}: ${JSON.stringify(outcome)}`);
  }
}

function pathOf(key: string): string {
  return `/v1/kv/${encodeURIComponent(key)}`;
}

function conditionHeaders({ ifMatch, ifNoneMatch }: Conditions): Record<string, string> {
  if (ifMatch !== undefined) return { 'if-match': `"${ifMatch}"` };
  return ifNoneMatch === undefined ? {} : { 'if-none-match': ifNoneMatch };
}
