/** Buffered and streamed HTTP responses. */
import { textOf } from './bytes.ts';
import type { Cutoff } from './cutoff.ts';
import { wrongResponse } from './json.ts';
import { headersOf, type PlainResponse } from './transport.ts';

class ResponseHead {
  readonly #fields: PlainResponse['headers'];
  #headers: Headers | undefined;

  constructor(fields: PlainResponse['headers']) {
    this.#fields = fields;
  }

  get headers(): Headers {
    this.#headers ??= headersOf({ headers: this.#fields });
    return this.#headers;
  }

  /**
   * Returns a response header. `name` must be lower case.
   *
   * @example
   * await store.put('greeting', 'hello');
   * const response = await store.kv.value('greeting');
   * console.log(response.header('synod-version')); // 1
   */
  header(name: string): string | null {
    return this.#fields.get(name);
  }
}

export class BufferedResponse extends ResponseHead {
  readonly status: number;
  readonly body: Uint8Array;
  /** Send time of the attempt that got this response, from `performance.now()`. */
  readonly sentAtMs: number;
  /** Whether the runtime may have sent the request twice in this attempt. */
  readonly mayBeResent: boolean;

  constructor(
    { headers, mayBeResent = false, status }: PlainResponse,
    body: Uint8Array,
    sentAtMs: number,
  ) {
    super(headers);
    this.status = status;
    this.body = body;
    this.sentAtMs = sentAtMs;
    this.mayBeResent = mayBeResent;
  }

  get text(): string {
    return textOf(this.body);
  }

  /** The revision of the store that the response reflects. */
  get revision(): number {
    return Number(this.header('synod-revision') ?? Number.NaN);
  }

  /**
   * @example
   * const limits = (await store.request('GET', '/v1/limits')).json();
   */
  json(): unknown {
    try {
      return JSON.parse(this.text);
    } catch {
      throw wrongResponse(`expected JSON, but found ${JSON.stringify(this.text.slice(0, 100))}`);
    }
  }
}

/** A streamed response. It closes when the body ends or the caller stops iterating. */
export class StreamedResponse extends ResponseHead implements AsyncIterable<Uint8Array> {
  readonly endpoint: string;
  readonly #body: ReadableStream<Uint8Array> | null;
  readonly #cutoff: Cutoff;

  constructor(endpoint: string, { body, headers }: PlainResponse, cutoff: Cutoff) {
    super(headers);
    this.endpoint = endpoint;
    this.#body = body;
    this.#cutoff = cutoff;
  }

  /** Iterates over the body. Throws if the connection breaks before the end. */
  [Symbol.asyncIterator](): AsyncGenerator<Uint8Array, void, undefined> {
    return this.pieces();
  }

  /**
   * Yields body chunks. Throws if the connection breaks or a read waits over `silenceMs`.
   *
   * @example
   * const backup = await store.maintenance.snapshot();
   * await writeFile('synod.backup', backup.pieces(30_000));
   */
  async *pieces(silenceMs?: number): AsyncGenerator<Uint8Array, void, undefined> {
    const reader = this.#body?.getReader();
    try {
      if (reader === undefined) return;
      for (;;) {
        this.#cutoff.limit(silenceMs);
        const { done, value } = await this.#cutoff.race(reader.read());
        this.#cutoff.limit(undefined);
        if (done) return;
        yield value;
      }
    } finally {
      this.#cutoff.end();
      // `cancel` rejects if the stream has already failed.
      reader?.cancel().catch(() => undefined);
    }
  }
}
