/**
 * The client library as one more client of the workloads, so that the checkers judge what it
 * repeats, where it moves on to, and what it says about the outcome.
 */
import { type Client, connect, SynodError } from '../../../src/client/client.ts';
import { type Outcome, REFUSED, type Request, type Respondent, WrongResponse } from './client.ts';
import type { WorkloadContext } from './workload.ts';

const TIMEOUT_MS = 8_000;

export class LibraryClient implements Respondent {
  readonly #context: Pick<WorkloadContext, 'clients'>;
  readonly #stores = new Map<string, Client>();

  constructor(context: Pick<WorkloadContext, 'clients'>) {
    this.#context = context;
  }

  /** A client of all current members. */
  get store(): Client {
    const clients = this.#context.clients();
    const urls = clients.map(({ url }) => url);
    const name = urls.join();
    const store =
      this.#stores.get(name) ??
      connect(urls, { timeoutMs: TIMEOUT_MS, ...clients[0]?.credentials });
    this.#stores.set(name, store);
    return store;
  }

  async ask({ body, headers = {}, limitMs, method, path }: Request): Promise<Outcome> {
    const { 'idempotency-key': idempotencyKey, ...others } = headers;
    const options = { body, headers: others, idempotencyKey, attemptMs: limitMs };
    try {
      const response = await this.store.request(method, path, options);
      const { status, text } = response;
      return { type: 'ok', status, headers: Object.fromEntries(response.headers), body: text };
    } catch (error) {
      if (error instanceof SynodError) return outcomeOf(error);
      throw error;
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#stores.values()].map((store) => store.close()));
  }
}

export function outcomeOf(error: SynodError): Exclude<Outcome, { type: 'ok' }> {
  const { code, outcome, problem, retryable, status } = error;
  const why = `${status ?? 'no response'}: ${error.message}`;
  if (outcome === 'unknown') return { type: 'unknown', why };
  if (status !== undefined && REFUSED.has(status)) {
    return { type: 'refused', code, status, headers: {}, body: JSON.stringify(problem) };
  }
  if (retryable || status === 507) return { type: 'fail', why };
  throw new WrongResponse(`the client library failed: ${why}`, { cause: error });
}
