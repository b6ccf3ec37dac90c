/**
 * What the client needs of `fetch`, without its classes. To load `Headers` and `Response` takes Node
 * longer than all the rest of a command of the CLI.
 */

/** What is needed of the platform's `fetch`. */
export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

export interface PlainRequest {
  readonly method: string;
  /** Their names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Uint8Array<ArrayBuffer> | null;
  readonly signal: AbortSignal | null;
}

/** A `Response` is one. Its body is read in one of the two ways, once. */
export interface PlainResponse {
  readonly status: number;
  readonly headers: {
    get(name: string): string | null;
    forEach(each: (value: string, name: string) => void): void;
  };
  readonly body: ReadableStream<Uint8Array> | null;
  arrayBuffer(): Promise<ArrayBuffer>;
}

export type Transport = (url: string, request: PlainRequest) => Promise<PlainResponse>;

/** A redirect could turn a write into a read, and a cache knows nothing of other clients. */
const FETCH_OPTIONS = { redirect: 'error', cache: 'no-store' } as const;
const transports = new WeakMap<Fetch, Transport>();

export function fetchOf(transport: Transport): Fetch {
  const fetch: Fetch = async (url, { body, headers, method = 'GET', signal = null }) => {
    const response = await transport(url, {
      method,
      headers: Object.fromEntries(new Headers(headers)),
      body: typeof body === 'string' ? body : body instanceof Uint8Array ? body.slice() : null,
      signal,
    });
    return new Response(response.body, { status: response.status, headers: headersOf(response) });
  };
  transports.set(fetch, transport);
  return fetch;
}

/** For the result of `fetchOf`, that is the transport behind it. */
export function transportOf(fetch: Fetch): Transport {
  const whole: Transport = (url, request) =>
    fetch(url, { ...request, headers: new Headers(request.headers), ...FETCH_OPTIONS });
  return transports.get(fetch) ?? whole;
}

export function headersOf(response: Pick<PlainResponse, 'headers'>): Headers {
  const headers = new Headers();
  response.headers.forEach((value, name) => headers.append(name, value));
  return headers;
}
