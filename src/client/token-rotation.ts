/**
 * Moves watches to a new secret. A stream sends its token only once, so the client keeps calling the
 * `token` function while it has any. All streams share these calls.
 */
import { Cutoff, pause } from './cutoff.ts';
import type { Transport } from './transport.ts';

const EVERY_MS = 2_000;
const TIMEOUT_MS = 10_000;

interface Opened {
  readonly endpoint: string;
  readonly authorization: string | undefined;
}

export class TokenRotation {
  readonly #token: () => string | Promise<string>;
  readonly #transport: Transport;
  readonly #streams = new Map<Cutoff, Opened>();
  #polling: AbortController | undefined;

  constructor(token: () => string | Promise<string>, transport: Transport) {
    this.#token = token;
    this.#transport = transport;
  }

  /** Aborts `stream` once there is another token with which it can be reopened. */
  guard(stream: Cutoff, opened: Opened): void {
    if (stream.signal.aborted) return;
    this.#streams.set(stream, opened);
    stream.signal.addEventListener('abort', () => {
      this.#streams.delete(stream);
      if (this.#streams.size === 0) this.#polling?.abort();
    });
    if (this.#streams.size > 1) return;
    this.#polling = new AbortController();
    void this.#poll(this.#polling.signal);
  }

  async #poll(ending: AbortSignal): Promise<void> {
    for (;;) {
      await pause(EVERY_MS, ending);
      if (ending.aborted) return;
      const cutoff = new Cutoff(ending);
      cutoff.limit(TIMEOUT_MS);
      // Without a new token that works, the streams are better off with the old one.
      await cutoff.race(this.#moveStreams(cutoff.signal)).catch(() => undefined);
      cutoff.release();
    }
  }

  async #moveStreams(signal: AbortSignal): Promise<void> {
    const authorization = `Bearer ${(await this.#token()).trim()}`;
    const outdated = [...this.#streams].filter(([, one]) => one.authorization !== authorization);
    const endpoint = outdated[0]?.[1].endpoint;
    if (endpoint === undefined || signal.aborted) return;
    // The token's file may be half written, and a refused token would end a watch for good.
    const request = { method: 'GET', headers: { authorization }, body: null, signal };
    const response = await this.#transport(`${endpoint}/v1/access/self`, request);
    await response.arrayBuffer();
    if (response.status === 401 || response.status >= 500) return;
    for (const [stream] of outdated) stream.end();
  }
}
