/** Requests with JSON to a fixture, and their responses, parsed. */
import type { HttpFixture } from './http-fixture.ts';
import { call } from './raw-client.ts';

type HeaderValues = Readonly<Record<string, string>>;

export class JsonCalls {
  readonly #port: number;
  readonly #headers: HeaderValues;

  /** `headers` go with every request. */
  constructor({ port }: HttpFixture, headers: HeaderValues = {}) {
    this.#port = port;
    this.#headers = headers;
  }

  /** The fields of the response, and its `status`. */
  async ask(method: string, target: string, json?: object) {
    const headers = { ...this.#headers, ...(json && { 'Content-Type': 'application/json' }) };
    const options = { headers, ...(json && { body: JSON.stringify(json) }) };
    const { body, status } = await call(this.#port, method, target, options);
    return { ...JSON.parse(body), status };
  }

  get(target: string) {
    return this.ask('GET', target);
  }

  transact(json: object) {
    return this.ask('POST', '/v1/txn', json);
  }

  /** One revision for each. A key may be followed by a query. */
  async put(...entries: readonly (readonly [key: string, value: string])[]): Promise<void> {
    for (const [key, body] of entries) {
      const { status } = await call(this.#port, 'PUT', `/v1/kv/${key}`, {
        body,
        headers: this.#headers,
      });
      if (status >= 300) throw new Error(`the put of ${key} was answered with ${status}`);
    }
  }

  async keys(query = ''): Promise<readonly string[]> {
    return (await this.get(`/v1/kv?keys${query}`)).items;
  }

  /** All commands of the log. */
  async commands(): Promise<readonly object[]> {
    const { items } = await this.get('/v1/log');
    return items.flatMap(({ command }: never) => command['commands']);
  }
}
