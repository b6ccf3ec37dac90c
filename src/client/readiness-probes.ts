/**
 * Moves watches and waits for locks away from a replica that cannot serve. Silence is normal for
 * them, and a frozen replica cannot end them, so the client asks for `/readyz` while it has any.
 * All waits at a replica share one probe.
 */
import { Cutoff, pause } from './cutoff.ts';
import type { Endpoints } from './endpoints.ts';
import type { Transport } from './transport.ts';

const EVERY_MS = 2_000;
const TIMEOUT_MS = 2_000;

interface Probed {
  readonly waits: Set<Cutoff>;
  readonly ending: AbortController;
}

export class ReadinessProbes {
  readonly #endpoints: Endpoints;
  readonly #transport: Transport;
  readonly #probed = new Map<string, Probed>();

  constructor(endpoints: Endpoints, transport: Transport) {
    this.#endpoints = endpoints;
    this.#transport = transport;
  }

  /** Aborts `wait` if `endpoint` is not ready while another endpoint is. */
  guard(endpoint: string, wait: Cutoff): void {
    if (this.#endpoints.all.length === 1) return;
    const { ending, waits } = this.#probed.get(endpoint) ?? this.#begin(endpoint);
    waits.add(wait);
    wait.onOver = () => {
      if (!waits.delete(wait) || waits.size > 0) return;
      this.#probed.delete(endpoint);
      ending.abort();
    };
  }

  #begin(endpoint: string): Probed {
    const probed = { waits: new Set<Cutoff>(), ending: new AbortController() };
    this.#probed.set(endpoint, probed);
    void this.#keepProbing(endpoint, probed);
    return probed;
  }

  async #keepProbing(endpoint: string, { ending: { signal }, waits }: Probed): Promise<void> {
    const others = this.#endpoints.all.filter((one) => one !== endpoint);
    while (!signal.aborted) {
      await pause(EVERY_MS, signal);
      if ((await this.#firstReady([endpoint], signal)) !== undefined) continue;
      const ready = await this.#firstReady(others, signal);
      if (ready === undefined) continue;
      this.#endpoints.leave(endpoint, true);
      this.#endpoints.follow(ready);
      for (const wait of waits) wait.end();
    }
  }

  async #firstReady(among: readonly string[], ending: AbortSignal): Promise<string | undefined> {
    const probes = among.map((endpoint) => this.#probe(endpoint, ending));
    return Promise.any(probes).catch(() => undefined);
  }

  async #probe(endpoint: string, ending: AbortSignal): Promise<string> {
    ending.throwIfAborted();
    const cutoff = new Cutoff(ending);
    cutoff.limit(TIMEOUT_MS);
    try {
      const request = { method: 'GET', headers: {}, body: null, signal: cutoff.signal };
      const response = await cutoff.race(this.#transport(`${endpoint}/readyz`, request));
      await cutoff.race(response.arrayBuffer());
      // A proxy that hides this path responds with a 4xx, which says nothing against the replica.
      if (response.status >= 500) throw new Error(`${endpoint} is not ready`);
      return endpoint;
    } finally {
      cutoff.release();
    }
  }
}
